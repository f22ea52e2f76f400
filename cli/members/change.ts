/** `juno change`: shows, signs and submits a change that several members approve. */

import { readMemberFolders } from "../../config/files/member-folders.ts";
import { commandLine } from "../../config/juno-command.ts";
import { checksFor } from "../../pools/change-checks.ts";
import { listOf } from "../../sdk/list-of.ts";
import { versionOf } from "../../wire/application-version.ts";
import type { Change, Step } from "../../wire/change.ts";
import { approvalsNeeded } from "../../wire/next-configuration.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { type OutputForm, renderItems } from "../print-data.ts";
import { approve, approvedBy, readChange, writeChange } from "./change/change-file.ts";
import { describeChange, showIndex } from "./change/describe.ts";
import { approversIn, type Opened, type OperatorFlags, withOperator } from "./change/open-operator.ts";
import { approveAndSend, type ChangeFlags, isSafe } from "./change/run-change.ts";
import { checkSteps } from "./change/steps.ts";
import { passesTrial } from "./change/try-version.ts";

export type ShowFlags = OperatorFlags & { readonly output: OutputForm };

export async function changeShow(this: Context, flags: ShowFlags, file: string): Promise<void> {
  await withChange(this, flags, file, async ({ survey }, change) => {
    const { configuration } = survey.inForce;
    const item = {
      base: change.base,
      steps: describeChange(configuration, change),
      approvals: approvedBy(configuration, change),
      needed: approvalsNeeded(configuration, change),
    };
    const { steps, approvals, needed } = item;
    const by = approvals.length === 0 ? "" : `: ${listOf(approvals)}`;
    const text = [...steps, `${approvals.length} of ${needed} approvals${by}`].join("\n");
    this.process.stdout.write(renderItems(flags.output, [item], () => text));
  });
}

export async function changeSign(this: Context, flags: OperatorFlags, file: string): Promise<void> {
  await withChange(this, flags, file, async ({ survey, folders }, change) => {
    const { configuration } = survey.inForce;
    const approvers = approversIn(configuration, folders);
    if (approvers.length === 0) {
      const whose = configuration.admins.length > 0 ? "an admin" : "a validator";
      return fail(this, exitCodes.usage, `${folders.dir}: no key of ${whose} is here; give its folder with --dir`);
    }
    const signed = approve(folders.clusterId, change, approvers);
    for (const line of describeChange(configuration, signed)) this.process.stderr.write(`${line}\n`);
    const written = writeChange(file, folders.clusterId, signed, "w");
    if (!written.ok) return fail(this, exitCodes.failed, written.reason);
    const needed = approvalsNeeded(configuration, signed);
    const isComplete = signed.approvals.length >= needed;
    const next = commandLine("change", isComplete ? "submit" : "sign", file);
    const given = `signed by ${listOf(approvedBy(configuration, signed))}: ${signed.approvals.length} of ${needed} approvals`;
    this.process.stderr.write(`${given}. Next${isComplete ? "" : ", on another admin's machine"}: ${next}\n`);
  });
}

export async function changeSubmit(this: Context, flags: ChangeFlags, file: string): Promise<void> {
  await withChange(this, { ...flags, mustPassTrial: !flags.force }, file, async (opened, change) => {
    const { configuration } = opened.survey.inForce;
    const steps = change.steps.flatMap(({ step }): Step[] => (step === undefined ? [] : [step]));
    const next = checkSteps(checksFor(opened.folders.clusterId), configuration, steps);
    if (!next.ok) return fail(this, exitCodes.failed, next.reason);
    for (const line of describeChange(configuration, change)) this.process.stderr.write(`${line}\n`);
    const version = versionOf(change);
    if (version !== undefined && !(await passesTrial(this, flags, opened, version))) return;
    if (isSafe(this, flags, opened, next.value)) await approveAndSend(this, flags, opened, change, file);
  });
}

/** Reads the file before any node is asked. */
async function withChange(
  context: Context,
  flags: OperatorFlags & { readonly mustPassTrial?: boolean },
  file: string,
  act: (opened: Opened, change: Change) => Promise<void>,
): Promise<void> {
  const folders = readMemberFolders(flags.dir, context.process.env);
  const change = folders.ok ? readChange(file, folders.value.clusterId) : folders;
  if (!change.ok) {
    fail(context, exitCodes.usage, change.reason);
    return;
  }
  const needsAllNodes = flags.mustPassTrial === true && versionOf(change.value) !== undefined;
  const done = await withOperator(context, { ...flags, needsAllNodes }, async (opened) => {
    const { index } = opened.survey.inForce.configuration;
    const { base } = change.value;
    if (base === index) return act(opened, change.value);
    const reason = `this change is for configuration ${showIndex(base)}, but ${showIndex(index)} is in force: create it again`;
    return fail(context, exitCodes.failed, reason);
  });
  if (!done.ok) fail(context, exitCodes.failed, done.reason);
}
