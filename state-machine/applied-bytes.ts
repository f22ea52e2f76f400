/** The bytes and the gas of what a contract command has led to. */
import type { Contracts } from "./contracts.ts";
import { encodeOutcomeInPlace } from "./outcome-bytes.ts";
import { type Applied, outcomeOf } from "./show-outcome.ts";
import { typedOutcome } from "./typed-outcome.ts";
import { writeSuccess } from "./write-success.ts";

export function gasOf(applied: Applied): number {
  return "text" in applied ? (typedOutcome({ ok: applied.ok, text: applied.text }).gas ?? 0) : applied.gasUsed;
}

/** Valid until the next outcome is written. */
export function bytesOf({ machine }: Contracts, applied: Applied): Uint8Array {
  const written = "text" in applied ? undefined : writeSuccess(machine, applied);
  return written ?? encodeOutcomeInPlace(outcomeOf(machine, applied));
}
