/** Changes who signs for a principal. */

import { equal, weight } from "./compare.ts";
import { consortium } from "./consortium.ts";
import type { Circumstances, Execution } from "./execution.ts";
import { fault } from "./fault.ts";
import { isEmptyQuorum, restsOn } from "./has-signed.ts";
import { attempt, type Machine, type Outcome } from "./machine.ts";
import { policyBytesPerGas, policyGasMax, policyOf, policyRow, policyWeightMax } from "./policies.ts";
import { type Data, type List, principal } from "./value.ts";

/**
 * From now on `policy` signs for `who`. The current signer of a key may change it, and for a role its organisation. A key that is its own
 * policy signs for itself again. Faults: NotSigned; BadArgument if `who` is neither key nor role, or if the policy refers back to it;
 * TooLarge; OutOfGas. From rules 3 on, a role that is its own policy has none again, and only changes of the admins set that of the consortium.
 * The consortium then also sets the policy of a `retired` key, whatever a thief has made of it. From rules 4 on it also revokes the roles
 * that such keys could grant, and an empty quorum ends a role too.
 */
export function setPolicy(
  machine: Machine,
  who: Data,
  policy: Data,
  circumstances: Circumstances,
  retired: ReadonlySet<string> = new Set(),
): Outcome {
  const outcome = attempt(machine, circumstances, true, (execution) => {
    const [tag, organisation] = who;
    const isRole = tag === principal.role;
    if (tag !== principal.key && !isRole) fault("BadArgument", "NeitherKeyNorRole");
    const isFrom3 = machine.rules.number >= 3;
    if (isFrom3 && equal(who, consortium(machine.sha256))) fault("BadArgument", "PolicyOfAdmins");
    const isFrom4 = machine.rules.number >= 4;
    const isOfAdmins = isRole && equal(organisation as Data, consortium(machine.sha256));
    // A long role cannot be its own policy, which would be too large. The admins' roles differ: everybody has one without a policy.
    const isEmptied = isFrom4 && isRole && !isOfAdmins && isEmptyQuorum(policy);
    const isEnded = isEmptied || ((isFrom3 || !isRole) && equal(policy, who));
    const haveAdminsSigned = (): boolean => execution.hasSigned(consortium(machine.sha256));
    const isReclaimed = isRole
      ? isFrom4 && isEnded && haveAdminsSigned() && restsOn(who, retired)
      : isFrom3 && restsOn(who, retired) && haveAdminsSigned();
    if (!isReclaimed && !execution.hasSigned(isRole ? (organisation as Data) : who)) fault("NotSigned");
    // The admins must be able to raise a quota through a client that has reached it.
    machine.usage.isExempt = isReclaimed || isOfAdmins;
    const size = weight(policy);
    if (size > policyWeightMax) fault("TooLarge");
    const row = execution.journal.find(machine.own.policies, who);
    execution.spend(execution.costs.write + Math.ceil((row.bytes.length + size) / execution.costs.writeBytesPerGas));
    if (isEnded) {
      execution.journal.set(row, who, undefined, 0);
    } else {
      if (isFrom4) refuseCircle(machine, who, policy, execution);
      else refuseCircleBefore4(machine, who, policy, execution, 0);
      execution.journal.set(row, who, policy, size);
    }
    return [0];
  });
  machine.usage.quotas.clear();
  return outcome;
}

/**
 * A principal whose signature requires its own could never sign again. The policies of others must not stop this command, so the search
 * gives up after `policyGasMax`. For a role it reads only those of the same organisation, which can always repair a circle.
 */
function refuseCircle(machine: Machine, who: Data, policy: Data, execution: Execution): void {
  const isFollowed = ([tag, organisation]: Data): boolean =>
    who[0] === principal.key || (tag === principal.role && equal(organisation as Data, who[1] as Data));
  const end = execution.gasLeft - policyGasMax;
  const open = [policy];
  for (const one of open) {
    if (execution.gasLeft < end) return;
    execution.spend(execution.costs.signer);
    if (equal(one, who)) fault("BadArgument", "PolicyOfItself");
    const row = isFollowed(one) ? policyRow(machine.own.policies, one) : undefined;
    if (row !== undefined) {
      execution.spend(Math.floor(row.weight / policyBytesPerGas));
      open.push(row.value as Data);
    } else if (one[0] === principal.atLeast) open.push(...((one[2] as List).items as readonly Data[]));
  }
}

function refuseCircleBefore4(machine: Machine, who: Data, policy: Data, execution: Execution, deep: number): void {
  execution.spend(execution.costs.signer);
  if (deep > 16) fault("DepthExceeded");
  if (equal(policy, who)) fault("BadArgument", "PolicyOfItself");
  const further = policyOf(machine.own.policies, policy);
  if (further !== undefined) refuseCircleBefore4(machine, who, further, execution, deep + 1);
  else if (policy[0] === principal.atLeast) {
    for (const one of (policy[2] as List).items) refuseCircleBefore4(machine, who, one as Data, execution, deep + 1);
  }
}
