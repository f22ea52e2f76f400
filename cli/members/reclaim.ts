/** `juno keys reclaim` and `keys revoke`: the admins set the policies of retired keys, whatever a thief has made of them. */

import { bytesToHex } from "@noble/hashes/utils.js";
import { commandLine } from "../../config/juno-command.ts";
import { bytesOfText } from "../../hopper/run/codec/canonical.ts";
import { type Bytes, type Data, principal } from "../../hopper/run/value.ts";
import { keyPrincipal } from "../../state-machine/change-members.ts";
import type { Change } from "../../wire/change.ts";
import type { Checked, Configuration } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import {
  askPolicies,
  findHolder,
  holderOf,
  type KeyHolder,
  mayRevoke,
  openGrants,
  type Policy,
  reportOpenGrants,
} from "../contract/open-grants.ts";
import type { Quiet } from "../contract/send.ts";
import { exitCodes } from "../exit-codes.ts";
import { withOperator } from "./change/open-operator.ts";
import { type Grant, type RoleFlags, setPolicies } from "./cluster-roles.ts";

export async function keysReclaim(this: Context, flags: RoleFlags & Quiet, given: string): Promise<void> {
  await setPolicies(this, flags, (configuration) => {
    const holder = findHolder(configuration, given);
    return holder.ok ? grantsToReclaim(configuration, holder.value) : holder;
  });
  await reportWhatStays(this, flags, given);
}

/** Covers all former keys: a thief of the last one could also sign for those that it had replaced. */
export function grantsToReclaim({ index }: Configuration, holder: KeyHolder): Checked<readonly Grant[]> {
  const { argument, present, former } = holder;
  if (present === undefined)
    return {
      ok: false,
      reason: `that member was removed. To end its policies: ${commandLine("keys", "revoke", argument)}`,
    };
  if (former.size === 0)
    return {
      ok: false,
      reason: `${argument} has no former key. First: ${commandLine("keys", "rotate", argument, "--stolen")}`,
    };
  const policy = keyPrincipal(present);
  const grants = [...former].map(
    (bytes, i): Grant => ({ who: keyPrincipal(bytes), policy, name: `reclaim-${index}-${i + 1}` }),
  );
  return { ok: true, value: grants };
}

/** The clients and admins whose keys this change has replaced without their consent. */
export function stolenIn(next: Configuration, { steps }: Change): readonly KeyHolder[] {
  const puts = steps.flatMap(({ step }) =>
    step?.$case === "put" && step.value.consent.length === 0 ? step.value : [],
  );
  return next.retired
    .filter(({ lastIndex }) => lastIndex === next.index)
    .filter(({ role, id }) => puts.some((put) => put.role === role && put.member?.id === id))
    .map(({ role, id }) => holderOf(next, role, id));
}

/** Follows each change that has replaced a key without its consent. Until it succeeds, the exit code is `pending`. */
export async function reclaimStolen(context: Context, flags: RoleFlags, holder: KeyHolder): Promise<void> {
  const { argument: name } = holder;
  // By a key, since a client and an admin of an older cluster may share a name.
  const [former = ""] = holder.former;
  await keysReclaim.call(context, { ...flags, isQuiet: true }, bytesToHex(bytesOfText(former)));
  const { exitCode, stderr } = context.process;
  if (!exitCode)
    stderr.write(`The new key of ${name} now signs for its former keys, and their policies are replaced\n`);
  else if (exitCode === exitCodes.pending)
    stderr.write(
      `${untilReclaimed(name)}. An admin sees the new key by name after: ${commandLine("member", "list")}\n`,
    );
  else failUnreclaimed(context, name);
}

/** For a verb that finds the replacement in force already. */
export async function checkReclaimed(context: Context, flags: RoleFlags, holder: KeyHolder): Promise<void> {
  const asked = await withOperator(context, flags, (cluster) => askPolicies(cluster, flags.timeout));
  const policies = asked.ok ? asked.value : asked;
  if (!policies.ok || !isReclaimed(policies.value, holder)) failUnreclaimed(context, holder.argument);
}

function isReclaimed(policies: readonly Policy[], { present, former }: KeyHolder): boolean {
  const keyOf = (who: Data): string => (who[0] === principal.key ? (who[1] as Bytes).bytes : "");
  return (
    policies.filter(({ who, policy }) => former.has(keyOf(who)) && keyOf(policy) === present).length === former.size
  );
}

function failUnreclaimed(context: Context, name: string): void {
  const next = commandLine("keys", "reclaim", name);
  fail(context, exitCodes.pending, `${untilReclaimed(name)}. Next, as the admins: ${next}`);
}

function untilReclaimed(name: string): string {
  return `Until its former keys are reclaimed, ${name} cannot use their accounts, and a thief's policies on them hold`;
}

/** Ends the policies that a member's former keys may have set for themselves and for their roles. The member may have been removed. */
export async function keysRevoke(this: Context, flags: RoleFlags, given: string): Promise<void> {
  await setPolicies(this, flags, async (configuration, cluster) => {
    const holder = findHolder(configuration, given);
    if (!holder.ok) return holder;
    const policies = await askPolicies(cluster, flags.timeout);
    if (!policies.ok) return policies;
    const open = openGrants(policies.value, holder.value).filter((one) => mayRevoke(configuration, holder.value, one));
    if (open.length === 0) this.process.stderr.write("no policy of its retired keys is left for the admins to end\n");
    const { present } = holder.value;
    const grants = open.map(({ who }, i): Grant => {
      const ofKey: Data = present === undefined ? who : keyPrincipal(present);
      const policy: Data = who[0] === principal.key ? ofKey : [principal.atLeast, 1, { items: [] }];
      return { who, policy, name: `revoke-${i + 1}` };
    });
    return { ok: true, value: grants };
  });
  await reportWhatStays(this, flags, given);
}

/** Also while the commands wait for further signatures, since nobody would list the policies afterwards. */
async function reportWhatStays(context: Context, flags: RoleFlags, given: string): Promise<void> {
  if (context.process.exitCode && context.process.exitCode !== exitCodes.pending) return;
  const reported = await withOperator(context, flags, async (cluster) => {
    const { configuration } = cluster.survey.inForce;
    const holder = findHolder(configuration, given);
    await reportOpenGrants(context, cluster, configuration, holder.ok ? [holder.value] : [], flags.timeout);
  });
  if (!reported.ok)
    context.process.stderr.write(`warning: the policies that still hold are not known: ${reported.reason}\n`);
  context.process.stderr.write(
    `A thief may also have upgraded modules, or given away keys that it signed for: review the log with ${commandLine("entries")}\n`,
  );
}
