/** `juno contract call` and `policy`. */

import { type ContractCall, mayNameMembers } from "../../client/contracts/encode-call.ts";
import { createKnownModules, resolveCall, Unasked, unasked } from "../../client/contracts/known-modules.ts";
import { readSource } from "../../client/find-source.ts";
import { unreadable } from "../../config/files/because.ts";
import { readTextFile } from "../../config/files/text-file.ts";
import { isTable } from "../../config/settings/layers.ts";
import { hasFaultyVersion, isFaulty } from "../../hopper/ir/standard-versions.ts";
import { LossyJson, parseExactJson } from "../../hopper/json/exact-json.ts";
import { deadKeyIn, namesUsedIn, resolveNames } from "../../hopper/json/member-names.ts";
import type { Data } from "../../hopper/run/value.ts";
import type { Source } from "../../hopper/tools/load-modules.ts";
import { runLine } from "../../hopper/tools/run-line.ts";
import { emptySource, startSession, takeWarnings } from "../../hopper/tools/session.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { Checked } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { principalOf } from "../hopper/signers.ts";
import { askMembers, proposalMs } from "./ask-members.ts";
import { askModules, type Unlisted } from "./ask-modules.ts";
import { type ForSigning, sendOrPropose } from "./contract-sign.ts";
import { faultyText } from "./faulty-modules.ts";
import { policyCommand } from "./policy-command.ts";
import type { ReceiptFlag, SendFlags } from "./send.ts";

export type CallFlags = SendFlags &
  ReceiptFlag & {
    /** Files of modules that the called module uses. */
    readonly with?: readonly string[];
    readonly gas: number;
    readonly args?: string;
    /** As in `std/coin.purse[usd, alice] >= -30`. */
    readonly expect?: readonly string[];
  } & ForSigning;

export async function contractCall(this: Context, flags: CallFlags, file: string, call: string): Promise<void> {
  const given: Source[] = [];
  for (const one of flags.with ?? []) {
    const source = readSource(one);
    if (!source.ok) return fail(this, exitCodes.usage, source.reason);
    given.push(source.value);
  }
  const values = readArguments(flags.args);
  if (!values.ok) return fail(this, exitCodes.usage, values.reason);
  const failures: Unlisted[] = [];
  const known = createKnownModules(async (question) => {
    const listed = failures[0] ?? (await askModules(this, flags, question));
    if (listed.ok) return listed.value;
    failures.push(listed);
    throw new Unasked();
  }, given);
  const wanted = { module: file, command: call, gas: flags.gas, expect: flags.expect ?? [], ...values.value };
  const members = await askMembers(this, flags, mayNameMembers(wanted));
  if (!members.ok) return fail(this, members.code, members.reason);
  const read = await resolveCall(known, wanted, members.value);
  const [failure] = failures;
  if (!read.ok && failure !== undefined) {
    // A mistake against a local module stands, unless the cluster has another version.
    const code = read.reason.endsWith(unasked) ? failure.code : exitCodes.usage;
    return fail(this, code, `${read.reason}\n${failure.reason}`);
  }
  if (!read.ok) return fail(this, exitCodes.usage, read.reason);
  const faulty = await whyFaulty(this, flags, read.value.module);
  if (faulty !== undefined) return fail(this, faulty.code, faulty.reason);
  await sendOrPropose(this, flags, read.value);
}

/** Undefined unless the cluster has, or may have, a standard module with a known fault under this path. */
async function whyFaulty(context: Context, flags: CallFlags, path: string): Promise<Unlisted | undefined> {
  if (!hasFaultyVersion(path)) return undefined;
  const isProposal = (flags.keys ?? []).length > 0;
  const listed = await askModules(context, flags, { path }, isProposal ? proposalMs : undefined);
  // A file for signers can be written without a cluster.
  if (!listed.ok) return isProposal ? undefined : listed;
  const { modules, rules } = listed.value;
  return modules.some(isFaulty) ? { ok: false, reason: faultyText(path, rules), code: exitCodes.failed } : undefined;
}

/** `given` is a file, `-` for the standard input, or the JSON itself. */
function readArguments(given: string | undefined): Checked<Pick<ContractCall, "args">> {
  if (given === undefined) return { ok: true, value: {} };
  try {
    const args: unknown = parseExactJson(
      given.trimStart().startsWith("{") ? given : readTextFile(given === "-" ? 0 : given),
    );
    if (isTable(args)) return { ok: true, value: { args } };
    return { ok: false, reason: "--args: expected a JSON object with a field for each parameter" };
  } catch (error) {
    return {
      ok: false,
      reason:
        error instanceof SyntaxError
          ? `--args: ${error instanceof LossyJson ? "" : "not JSON: "}${error.message}`
          : unreadable(error, given, "correct the path"),
    };
  }
}

/** Changes the policy of a key or role: who signs for it. */
export async function contractPolicy(
  this: Context,
  flags: SendFlags & ForSigning,
  who: string,
  policy: string,
): Promise<void> {
  const session = startSession({ sha256, find: () => undefined }, emptySource);
  if ("refused" in session) throw new Error("assert: an empty module checks");
  const text = `(${principalOf(who)}, ${principalOf(policy)})`;
  // A removal depends on the member's present key.
  const members = await askMembers(this, flags, who === policy || namesUsedIn(text).length > 0);
  if (!members.ok) return fail(this, members.code, members.reason);
  const both = resolveNames(members.value, text);
  if (!both.ok) return fail(this, exitCodes.usage, both.reason);
  const ran = runLine(session, both.value);
  this.process.stderr.write(takeWarnings(session));
  const value = "called" in ran ? ran.called.outcome.value : undefined;
  if (value === undefined || !("type" in ran) || ran.type !== "(Principal, Principal)") {
    const why = "refused" in ran ? ran.refused : "two principals are needed";
    fail(
      this,
      exitCodes.usage,
      `${why}\na principal is @name, key("..."), atLeast(2, [...]) or role(key("..."), "name")`,
    );
    return;
  }
  const dead = deadKeyIn(members.value, text);
  if (dead !== undefined) return fail(this, exitCodes.usage, dead);
  const [, of, by] = value as Data;
  await sendOrPropose(this, flags, policyCommand(members.value, of as Data, by as Data));
}
