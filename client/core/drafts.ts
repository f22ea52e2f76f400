/**
 * Commands between their numbers and their signatures. The core signs a few commands itself, and asks the host's threads for many.
 * Threads finish in any order, but commands are recorded and sent in the order of their numbers.
 *
 * Gain: with signing threads, the client's own thread needs a quarter of the time in `many test` (16 cores imitated).
 * Test: test/client/drafts.test.ts
 */
import { applySeal } from "../../wire/seal-drafts.ts";
import type { Job, SignedCommand } from "./command.ts";
import type { Pump, Signing } from "./pump.ts";

/** Commands that got their numbers together. */
export type Draft = { readonly job: Job; readonly commands: readonly SignedCommand[]; isSigned: boolean };

/** The limits for a host that signs on threads. */
export type Signers = {
  /** The core signs a smaller draft itself. */
  readonly commandsMin: number;
  /** While this many drafts wait, no further command is numbered. */
  readonly draftsMax: number;
};

/** `commandsMin` is a guess at where a thread repays the way there and back. Each thread has one draft in work, and one that waits. */
export function signersWith(threads: number): Signers {
  return { commandsMin: 16, draftsMax: 2 * threads };
}

export function isSignerBusy({ drafts, signing }: Pump): boolean {
  return signing?.signers !== undefined && drafts.length >= signing.signers.draftsMax;
}

export function addDraft(
  pump: Pump,
  { identity, signers }: Signing,
  job: Job,
  commands: readonly SignedCommand[],
): void {
  const isLarge = signers !== undefined && commands.length >= signers.commandsMin;
  if (!isLarge) for (const { envelope } of commands) identity.sign(envelope);
  const draft: Draft = { job, commands, isSigned: !isLarge };
  pump.drafts.push(draft);
  if (isLarge) pump.emit({ kind: "sign", draft });
  else releaseSigned(pump);
}

export function addSeals(pump: Pump, draft: Draft, seals: Uint8Array): void {
  // Its job may have been cancelled meanwhile.
  if (!pump.drafts.includes(draft)) return;
  for (const [at, { request, envelope }] of draft.commands.entries()) {
    const leaf = applySeal(envelope, seals, at);
    const known = pump.pending.requests.get(request);
    if (known !== undefined) known.leaf = leaf;
  }
  draft.isSigned = true;
  releaseSigned(pump);
}

/** Passes on the first drafts, as far as they are signed. */
export function releaseSigned({ drafts, chunks, numbered, pending, emit }: Pump): void {
  for (let draft = drafts[0]; draft?.isSigned; draft = drafts[0]) {
    drafts.shift();
    const { job, commands } = draft;
    for (const { request, envelope } of commands) {
      const command = numbered.get(request);
      const known = pending.requests.get(request);
      if (command === undefined || known === undefined)
        throw new Error(`request ${request} ended before its signature`);
      command.state = { kind: "signed", request, envelope };
      known.isDraft = false;
    }
    chunks.push({ job, commands, isReady: !job.isRecorded });
    if (job.isRecorded) emit({ kind: "record", job, commands });
  }
}
