/** Changes who signs for a principal. */

import { equal, weight } from "./compare.ts";
import { consortium } from "./consortium.ts";
import type { Circumstances, Execution } from "./execution.ts";
import { fault } from "./fault.ts";
import { attempt, type Machine, type Outcome } from "./machine.ts";
import { policyOf, policyWeightMax } from "./policies.ts";
import { type Data, type List, principal } from "./value.ts";

/**
 * From now on `policy` signs for `who`. The current signer of a key may change it, and for a role its organisation. A key that is its own
 * policy signs for itself again. Faults: NotSigned; BadArgument if `who` is neither key nor role, or if the policy refers back to it;
 * TooLarge; OutOfGas. From rules 3 on, a role that is its own policy has none again, and only changes of the admins set that of the consortium.
 * The consortium then also sets the policy of a key that `isRetired`, whatever a thief has made of it.
 */
export function setPolicy(
  machine: Machine,
  who: Data,
  policy: Data,
  circumstances: Circumstances,
  isRetired = false,
): Outcome {
  return attempt(machine, circumstances, true, (execution) => {
    const [tag, organisation] = who;
    const isRole = tag === principal.role;
    if (tag !== principal.key && !isRole) fault("BadArgument", "NeitherKeyNorRole");
    const isFrom3 = machine.rules.number >= 3;
    if (isFrom3 && equal(who, consortium(machine.sha256))) fault("BadArgument", "PolicyOfAdmins");
    const isReclaimed = isFrom3 && isRetired && execution.hasSigned(consortium(machine.sha256));
    if (!isReclaimed && !execution.hasSigned(isRole ? (organisation as Data) : who)) fault("NotSigned");
    const size = weight(policy);
    if (size > policyWeightMax) fault("TooLarge");
    const row = execution.journal.find(machine.own.policies, who);
    execution.spend(execution.costs.write + Math.ceil((row.bytes.length + size) / execution.costs.writeBytesPerGas));
    if ((isFrom3 || !isRole) && equal(policy, who)) {
      execution.journal.set(row, who, undefined, 0);
    } else {
      refuseCircle(machine, who, policy, execution, 0);
      execution.journal.set(row, who, policy, size);
    }
    return [0];
  });
}

/** A principal whose signature requires its own could never sign again. */
function refuseCircle(machine: Machine, who: Data, policy: Data, execution: Execution, deep: number): void {
  execution.spend(execution.costs.signer);
  if (deep > 16) fault("DepthExceeded");
  if (equal(policy, who)) fault("BadArgument", "PolicyOfItself");
  const further = policyOf(machine.own.policies, policy);
  if (further !== undefined) refuseCircle(machine, who, further, execution, deep + 1);
  else if (policy[0] === principal.atLeast) {
    for (const one of (policy[2] as List).items) refuseCircle(machine, who, one as Data, execution, deep + 1);
  }
}
