/** Decides who may send the demo's commands. Its accounts have no owners, so from rules 3 on the admins can turn it off. */
import { clusterRole, hasClusterRole } from "../hopper/run/consortium.ts";
import { attempt, type Machine } from "../hopper/run/machine.ts";
import { principal } from "../hopper/run/value.ts";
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
  if (ran.value === true) return null;
  if (machine.rules.number < 7) return failed("Error: the admins have turned the demo's commands off for this client");
  return failed("Error: the demo's commands are off for this client; the admins allow them with `juno demo on`");
}

/** Gives the role a policy that nobody can sign for. */
export function turnDemoOff({ own, sha256 }: Machine): void {
  own.policies.set(clusterRole(sha256, "demo"), [principal.atLeast, 1, { items: [] }]);
}
