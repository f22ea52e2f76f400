/** Unwraps a checked value that a benchmark cannot do without. */
import type { Checked } from "../../wire/types.ts";

export function mustHave<Value>(outcome: Checked<Value>): Value {
  if (!outcome.ok) throw new Error(outcome.reason);
  return outcome.value;
}
