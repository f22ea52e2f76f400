/** Sends a change of the configuration: checks it, names its risks, gets the approvals, and waits until it is in force. */

import { KeyRefused, Overtaken } from "../../../client/operator.ts";
import { tlsPathsIn } from "../../../cluster/tls/member-tls.ts";
import { because } from "../../../config/files/because.ts";
import { commandLine } from "../../../config/juno-command.ts";
import { namesEnded } from "../../../hopper/json/member-names.ts";
import { checksFor } from "../../../pools/change-checks.ts";
import { listOf } from "../../../sdk/list-of.ts";
import { namedMembersOf } from "../../../sdk/named-members.ts";
import { versionOf } from "../../../wire/application-version.ts";
import { type Change, encodeChange, type Step } from "../../../wire/change.ts";
import { changerIdOf, type InForce } from "../../../wire/configuration.ts";
import { approvalsNeeded } from "../../../wire/next-configuration.ts";
import type { Checked, Configuration } from "../../../wire/types.ts";
import { type Context, fail } from "../../context.ts";
import { holderOf, reportOpenGrants } from "../../contract/open-grants.ts";
import { exitCodes } from "../../exit-codes.ts";
import { type OutputForm, renderItems, visible } from "../../print-data.ts";
import { reclaimStolen, stolenIn } from "../reclaim.ts";
import { type Approver, approve, approvedBy, writeChange } from "./change-file.ts";
import { confirmChange } from "./confirm-change.ts";
import { describeChange, showIndex } from "./describe.ts";
import { approversIn, type Needs, type Opened, type OperatorFlags, withOperator } from "./open-operator.ts";
import { risksOf, unusableAddresses } from "./risks.ts";
import { changeOf, checkSteps } from "./steps.ts";
import { confirmVersion } from "./try-version.ts";

export type ChangeFlags = OperatorFlags & {
  readonly force: boolean;
  /** Where to write a change that needs more approvals. */
  readonly file?: string;
  readonly timeout: number;
  readonly output: OutputForm;
};

/**
 * Returns the new configuration, or the present one if there are no steps. Otherwise it has reported why there is none, and set the exit
 * code: only with `pending` may the change still take effect.
 */
export async function runChange(
  context: Context,
  flags: ChangeFlags & Needs,
  build: (opened: Opened) => Checked<readonly Step[]> | Promise<Checked<readonly Step[]>>,
): Promise<InForce | undefined> {
  const done = await withOperator(context, flags, async (opened) => {
    const current = opened.survey.inForce.configuration;
    const steps = await build(opened);
    if (!steps.ok) return refuse(context, steps.reason);
    if (steps.value.length === 0) return opened.survey.inForce;
    const next = checkSteps(checksFor(opened.folders.clusterId), current, steps.value);
    if (!next.ok) return refuse(context, next.reason);
    const change = changeOf(current, steps.value);
    for (const line of describeChange(current, change)) context.process.stderr.write(`${line}\n`);
    if (!isSafe(context, flags, opened, next.value)) return undefined;
    return approveAndSend(context, flags, opened, change);
  });
  if (done.ok) return done.value;
  fail(context, exitCodes.failed, done.reason);
  return undefined;
}

function refuse(context: Context, reason: string): undefined {
  fail(context, exitCodes.usage, reason);
  return undefined;
}

export function isSafe(
  context: Context,
  { force }: ChangeFlags,
  { survey, folders }: Opened,
  next: Configuration,
): boolean {
  const { configuration } = survey.inForce;
  const nodes = [...survey.nodes];
  const answering = new Set(nodes.flatMap(([id, { report }]) => (report === undefined ? [] : [id])));
  const risks = [
    ...unusableAddresses(configuration, next, tlsPathsIn(folders).length > 0),
    ...risksOf(configuration, next, answering),
  ];
  for (const line of namesEnded(namedMembersOf(configuration), namedMembersOf(next)))
    context.process.stderr.write(`warning: ${visible(line)}\n`);
  for (const risk of risks) context.process.stderr.write(`${risk}\n`);
  if (risks.length > 0 && !force) fail(context, exitCodes.usage, "To make this change anyway, add --force");
  return risks.length === 0 || force;
}

/** Signs with the keys in the folder. If more approvals are needed, writes the change to a file, which may be `signedFile`. */
export async function approveAndSend(
  context: Context,
  flags: ChangeFlags,
  opened: Opened,
  unsigned: Change,
  signedFile?: string,
): Promise<InForce | undefined> {
  const { configuration } = opened.survey.inForce;
  const { clusterId } = opened.folders;
  const approvers = approversIn(configuration, opened.folders);
  const change = approve(clusterId, unsigned, approvers);
  const needed = approvalsNeeded(configuration, change);
  const [signer] = approvers;
  if (signer !== undefined && change.approvals.length >= needed) return send(context, flags, opened, change, signer);
  const path = signedFile ?? flags.file ?? `change-${configuration.index}.json`;
  const written = writeChange(path, clusterId, change, signedFile === undefined ? "wx" : "w");
  if (!written.ok) return refuse(context, written.reason);
  const next = commandLine("change", "sign", path);
  const given = approvedBy(configuration, change);
  const other = given.length === 0 ? "a" : "another";
  const who =
    configuration.admins.length > 0
      ? `${given.length === 0 ? "an" : other} admin`
      : `the machine of ${other} validator`;
  const by = given.length === 0 ? "" : ` (${listOf(given)})`;
  fail(
    context,
    exitCodes.pending,
    `${given.length} of ${needed} approvals${by}: send ${path} to ${who}. Next: ${next}`,
  );
  return undefined;
}

/** The policies that a removed member has set go on, since it may have handed its rights to a successor. */
async function reportRemoved(
  context: Context,
  opened: Opened,
  next: Configuration,
  { steps }: Change,
  seconds: number,
): Promise<void> {
  const removed = steps.flatMap(({ step }) => (step?.$case === "remove" ? step.value : []));
  const holders = removed.flatMap(({ role, id }) =>
    role === "client" || role === "admin" ? holderOf(next, role, id) : [],
  );
  if (holders.length === 0 || opened.folders.genesis.application !== undefined) return;
  // The key that has asked the nodes so far may be the removed one.
  const reported = await withOperator(context, { ...opened.folders, timeout: seconds }, (cluster) =>
    reportOpenGrants(context, cluster, next, holders, seconds),
  );
  if (reported.ok) return;
  for (const { argument } of holders)
    context.process.stderr.write(
      `warning: policies that it has set may still hold. Next: ${commandLine("keys", "revoke", argument)}\n`,
    );
}

async function send(
  context: Context,
  flags: ChangeFlags,
  opened: Opened,
  change: Change,
  signer: Approver,
): Promise<InForce | undefined> {
  const { timeout, output } = flags;
  const { operator, survey } = opened;
  const approvals = change.approvals.filter(({ node }) => node !== signer.id);
  const signal = timeout > 0 ? AbortSignal.timeout(Math.ceil(timeout * 1000)) : new AbortController().signal;
  try {
    const payload = encodeChange({ ...change, approvals });
    const next = await operator
      .submit({ client: changerIdOf(signer.id), key: signer.key }, payload, signal)
      .catch((error: unknown) =>
        error instanceof KeyRefused ? confirmChange(context, opened, change, signal) : Promise.reject(error),
      );
    if (next === undefined) {
      context.process.stderr.write(
        "in force: validators refuse the key that this change retires, and no other one is here\n",
      );
      return undefined;
    }
    const steps = describeChange(survey.inForce.configuration, change);
    const item = { index: next.configuration.index, steps };
    const hash = versionOf(change);
    if (hash !== undefined && !(await confirmVersion(context, opened, { hash, index: item.index }, timeout)))
      return undefined;
    context.process.stdout.write(renderItems(output, [item], () => `in force from ${showIndex(item.index)} on`));
    await reportRemoved(context, opened, next.configuration, change, timeout);
    const stolen = opened.folders.genesis.application === undefined ? stolenIn(next.configuration, change) : [];
    // `--file` names the file of the change.
    const { file: _, ...forPolicies } = flags;
    for (const holder of stolen) await reclaimStolen(context, forPolicies, holder);
    return next;
  } catch (error) {
    if (error instanceof Overtaken) fail(context, exitCodes.failed, `${error.message}: run the command again`);
    else {
      const why = signal.aborted ? `not in force within ${timeout} s` : because(error);
      const next = commandLine("member", "list");
      fail(context, exitCodes.pending, `${why}: the change may still take effect. Next: ${next}`);
    }
    return undefined;
  }
}
