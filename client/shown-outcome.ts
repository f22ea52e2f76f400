/** Decodes the outcomes in receipts, for people and programs. */
import type { Change, Outcome } from "../state-machine/outcome.ts";
import { decodeOutcome } from "../state-machine/outcome-bytes.ts";
import type { AgreedResult } from "./job.ts";

export type ShownOutcome = {
  readonly request: number;
  readonly index: number;
  readonly ok: boolean;
  readonly text: string;
  readonly diff: readonly Change[];
};

/** An outcome that this client cannot decode comes from another version: the text says so, and `ok` is false. */
export function showOutcome(outcome: Uint8Array): Outcome {
  const decoded = decodeOutcome(outcome);
  if (decoded.ok) return decoded.outcome;
  const text = `The outcome cannot be read (${decoded.reason}); use the version of Juno that the nodes run`;
  return { ok: false, text, diff: [] };
}

export function showReceipt({ request, index, outcome }: AgreedResult): ShownOutcome {
  return { request, index, ...showOutcome(outcome) };
}
