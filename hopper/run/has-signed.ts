/**
 * Decides from rules 4 on whether enough keys have signed for a principal.
 *
 * Policies belong to others, who may make them expensive. So each policy gets a share of gas that no other policy can reduce, and one
 * that needs more has not signed. The shares start small and grow only while the answer is no, so signers who suffice pay about as much
 * for each other member of their quorum as for themselves.
 */
import { encodePrincipal } from "./codec/canonical.ts";
import { weight } from "./compare.ts";
import type { Execution } from "./execution.ts";
import { policyBytesPerGas, policyGasMax, policyRow, policyWithin, type WeighedPolicy } from "./policies.ts";
import { type Bytes, type Data, type List, principal } from "./value.ts";

/** The gas for one policy, with all that it leads to, in each round. */
const rounds = [policyGasMax / 100, policyGasMax / 10, policyGasMax];
/** A principal may name this many others that all get the whole gas of a round. Further ones share it. */
const wholeShares = 64;
/** Enough for a key that was replaced once. */
const shareMin = 40;
const quorumDepthMax = 16;

/** `isCut` is set when a policy has needed more than its share. */
type Round = { readonly execution: Execution; readonly gas: number; isCut: boolean };

export function hasSigned(execution: Execution, who: Data): boolean {
  if (who[0] === principal.key && policyRow(execution.ground.policies, who) === undefined) {
    execution.spend(execution.costs.signer);
    return isSigner(execution, who);
  }
  for (const gas of rounds) {
    const round = { execution, gas, isCut: false };
    if (namedHasSigned(round, who, 0, wholeShares * gas)) return true;
    if (!round.isCut) break;
  }
  return false;
}

/** For a part of the principal that the contract names. The command pays for these in full, like for its other values. */
function namedHasSigned(round: Round, who: Data, depth: number, share: number): boolean {
  const { execution } = round;
  execution.spend(execution.costs.signer);
  if (depth > quorumDepthMax) return false;
  if (who[0] === principal.role) execution.spendPrincipal(who);
  const gas = Math.min(round.gas, Math.max(shareMin, share));
  const policy = policyWithin(execution.ground.policies, who, gas);
  if (policy !== undefined) return policyHasSigned(round, policy, 0, gas);
  if (who[0] !== principal.atLeast) return isSigner(execution, who);
  const { items } = who[2] as List;
  for (const one of items as readonly Data[]) if (one[0] !== principal.key) execution.spendPrincipal(one);
  const members = membersOf(who);
  execution.spend(execution.costs.signer * (items.length - members.length));
  const each = Math.floor(share / items.length);
  return isQuorum(
    who,
    members.filter((one) => namedHasSigned(round, one, depth + 1, each)),
  );
}

/** For a policy, or a part of one. It spends at most `share`. */
function policyHasSigned(round: Round, first: WeighedPolicy, depth: number, share: number): boolean {
  const { execution } = round;
  let left = share;
  let who = first.value as Data;
  for (
    let next: typeof first | undefined = first;
    next !== undefined;
    next = policyWithin(execution.ground.policies, who, left)
  ) {
    const gas = execution.costs.signer + Math.floor(next.weight / policyBytesPerGas);
    execution.spend(Math.min(gas, left));
    left -= gas;
    if (left < 0) {
      round.isCut = true;
      return false;
    }
    who = next.value as Data;
  }
  if (who[0] !== principal.atLeast) return isSigner(execution, who);
  if (depth >= quorumDepthMax) return false;
  const members = membersOf(who);
  const each = Math.floor(left / members.length);
  return isQuorum(
    who,
    members.filter((value) => policyHasSigned(round, { value, weight: weight(value) }, depth + 1, each)),
  );
}

function isSigner({ circumstances }: Execution, [tag, key]: Data): boolean {
  return tag === principal.key && circumstances.signers.has((key as Bytes).bytes);
}

/** The principals of an `atLeast`. One that is listed twice counts once. */
export function membersOf(quorum: Data): Data[] {
  const items = (quorum[2] as List).items as readonly Data[];
  return [...new Map(items.map((one) => [encodePrincipal(one), one])).values()];
}

/** Whether these members of an `atLeast` are enough. */
export function isQuorum([, count]: Data, members: readonly Data[]): boolean {
  return typeof count === "number" && count > 0 && members.length >= count;
}

/** Nobody signs for such a principal. */
export function isEmptyQuorum([tag, , members]: Data): boolean {
  return tag === principal.atLeast && (members as List).items.length === 0;
}

/** Whether these keys alone suffice for a principal, if no key has a policy, and each organisation may grant its roles to itself. */
export function restsOn(who: Data, keys: Pick<ReadonlySet<string>, "has">): boolean {
  if (who[0] === principal.key) return keys.has((who[1] as Bytes).bytes);
  if (who[0] === principal.role) return restsOn(who[1] as Data, keys);
  if (who[0] !== principal.atLeast) return false;
  return isQuorum(
    who,
    membersOf(who).filter((one) => restsOn(one, keys)),
  );
}
