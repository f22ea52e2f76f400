/**
 * A command and its job. A command goes through these states, and a refusal ends only that command:
 *
 *   unsigned -> drafted -> signed -> sent -> agreed, old or readOnly
 *       ^                              |
 *       +------------ void ------------+     after too many lost numbers, or without the key, `void` is an end too
 */
import type { RequestId } from "../../wire/types.ts";

export type Command = {
  readonly job: Job;
  /** The position of its payload in the job, from 0. */
  readonly position: number;
  /** Numbers that it has lost to other processes. */
  lost: number;
  state:
    | { readonly kind: "unsigned"; readonly payload: Uint8Array }
    /**
     * `drafted` has its number, and waits for its signature or an earlier command's. `signed` waits until its record is durable, or until
     * no other command under way has its number.
     */
    | { readonly kind: "drafted" | "signed" | "sent"; readonly request: RequestId; readonly envelope: Uint8Array };
};

/** A command that has its number and signature. */
export type SignedCommand = {
  /** The position of its payload, from 0. */
  readonly position: number;
  readonly request: RequestId;
  /** The bytes that are sent. */
  readonly envelope: Uint8Array;
};

/** Commands that are begun and cancelled together. */
export type Job = {
  readonly payloads: Iterator<Uint8Array>;
  /** A flood, which may never end. Each payload counts as given when it is read, so later jobs get turns. */
  readonly isStream: boolean;
  /** Many commands share a message; otherwise each has its own. */
  readonly batched: boolean;
  /** Each signed command is sent only after the host has recorded it. */
  readonly isRecorded: boolean;
  /** Its results come without rows and events. */
  readonly isShort: boolean;
  /** Number of payloads that were read. */
  count: number;
  /** Its commands that have not ended. */
  readonly open: Set<Command>;
  /** Those that need a number, in their order: the ones that have lost theirs, and then the next payload. */
  readonly unsigned: Command[];
};

export function createJob(
  payloads: Iterable<Uint8Array>,
  batched: boolean,
  isRecorded: boolean,
  isShort = false,
  isStream = false,
): Job {
  return {
    payloads: payloads[Symbol.iterator](),
    isStream,
    batched,
    isRecorded,
    isShort,
    count: 0,
    open: new Set(),
    unsigned: [],
  };
}

/** Reads the job's next payload, if it has one. Throws what the caller's iterator throws. */
export function readPayload(job: Job): void {
  const next = job.payloads.next();
  if (next.done === true) return;
  const command: Command = { job, position: job.count++, lost: 0, state: { kind: "unsigned", payload: next.value } };
  job.open.add(command);
  job.unsigned.push(command);
}
