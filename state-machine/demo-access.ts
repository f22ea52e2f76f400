/** Decides who may send the demo's commands. Its accounts have no owners, so from rules 3 on the admins can turn it off. */
import { hasClusterRole } from "../hopper/run/consortium.ts";
import { attempt, type Machine } from "../hopper/run/machine.ts";
import { failed, type Outcome } from "./outcome.ts";

/** Far more than the largest policy takes. */
const checkGas = 1_000_000;

/** The outcome of every demo command of this sender; null if it may send them. */
export function demoRefusal(machine: Machine, signers: ReadonlySet<string>, isValidator: boolean): Outcome | null {
  if (machine.rules.number < 3) return null;
  if (isValidator) return failed("Error: a validator's key cannot send the demo's commands");
  const ran = attempt(machine, { signers, now: 0, gasLimit: checkGas }, false, (execution) =>
    hasClusterRole(execution, "demo"),
  );
  return ran.value === true ? null : failed("Error: the admins have turned the demo's commands off for this client");
}
