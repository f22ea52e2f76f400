/** Reads a command's outcome from the bytes that validators sign. Source: docs/reference/outcomes.md. */
import { createSource } from "../state-machine/canonical-bytes.ts";
import { takeOutcome } from "../state-machine/outcome-bytes.ts";
import type { Change } from "./types.ts";

export type Outcome = { readonly ok: boolean; readonly text: string; readonly changes: readonly Change[] };

/** Throws if the bytes do not begin with an outcome. */
export function readOutcome(bytes: Uint8Array): Outcome {
  const source = createSource(bytes);
  const { ok, text, diff } = takeOutcome(source);
  if (source.fault !== null) throw new Error(`the outcome is cut off or damaged: ${source.fault}`);
  return { ok, text, changes: diff };
}
