/** `juno publishers` and `demo`, and how the admins sign such short forms of `contract policy`. */

import { randomInt } from "node:crypto";
import { existsSync } from "node:fs";
import { readIdentity } from "../../client/open-client.ts";
import { commandLine } from "../../config/juno-command.ts";
import { keysWritten } from "../../hopper/json/member-names.ts";
import { type ClusterRole, clusterRole } from "../../hopper/run/consortium.ts";
import { type Data, principal } from "../../hopper/run/value.ts";
import { sha256 } from "../../pools/sha256.ts";
import { signWith } from "../../pools/signing-key.ts";
import { listOf } from "../../sdk/list-of.ts";
import { namedMembersOf } from "../../sdk/named-members.ts";
import { contractsOffText } from "../../state-machine/application.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { messageOf, type Proposal, signedCommandOf, withSignature } from "../../state-machine/proposal.ts";
import { approversOf, thresholdOf } from "../../wire/configuration.ts";
import { faultyMax } from "../../wire/quorum.ts";
import type { Checked, Configuration, Member } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import { principalOfText } from "../contract/policy-command.ts";
import { writeProposal } from "../contract/proposal.ts";
import { type Quiet, type SendFlags, sendPayloads } from "../contract/send.ts";
import { exitCodes } from "../exit-codes.ts";
import { approversIn, type Opened, withOperator } from "./change/open-operator.ts";

export type RoleFlags = SendFlags & {
  readonly signer?: string;
  readonly admins?: readonly string[];
  readonly file?: string;
};
export type PublishersFlags = RoleFlags & { readonly everybody: boolean };

/** Names of clients and admins. */
type Holders = readonly string[] | "everybody";
/** A command with the signatures of the admins whose keys are here, and the names of those who have yet to sign. */
type Prepared = {
  readonly name: string;
  readonly proposal: Proposal;
  readonly missing: readonly string[];
  readonly isReadOnly: boolean;
};

/** A policy to set, and the name of its file. */
export type Grant = { readonly who: Data; readonly policy: Data; readonly name: string };

/** How many entries may pass while admins sign: this many at least, and at random up to twice as many, so that no two files are equal. */
const validEntries = 100_000_000;

export async function publishers(this: Context, flags: PublishersFlags, ...names: readonly string[]): Promise<void> {
  if (flags.everybody === names.length > 0)
    return fail(this, exitCodes.usage, "name the clients and admins that may publish new paths, or give --everybody");
  await grantRole(this, flags, "publisher", flags.everybody ? "everybody" : names);
}

export async function demoOff(this: Context, flags: RoleFlags): Promise<void> {
  await grantRole(this, flags, "demo", []);
}

export async function demoOn(this: Context, flags: RoleFlags, ...names: readonly string[]): Promise<void> {
  await grantRole(this, flags, "demo", names.length === 0 ? "everybody" : names);
}

async function grantRole(context: Context, flags: RoleFlags, role: ClusterRole, holders: Holders): Promise<void> {
  await setPolicies(context, flags, (configuration) => {
    const who = clusterRole(sha256, role);
    const policy: Checked<Data> = holders === "everybody" ? { ok: true, value: who } : anyOf(configuration, holders);
    return policy.ok ? { ok: true, value: [{ who, policy: policy.value, name: role }] } : policy;
  });
}

export async function setPolicies(
  context: Context,
  flags: RoleFlags & Quiet,
  grantsOf: (
    configuration: Configuration,
    cluster: Opened,
  ) => Checked<readonly Grant[]> | Promise<Checked<readonly Grant[]>>,
): Promise<void> {
  const opened = await withOperator(context, flags, async (cluster): Promise<Checked<Prepared>[]> => {
    if (cluster.folders.genesis.application !== undefined) return [{ ok: false, reason: contractsOffText }];
    const grants = await grantsOf(cluster.survey.inForce.configuration, cluster);
    return grants.ok ? grants.value.map((grant) => prepare(cluster, flags, grant)) : [grants];
  });
  if (!opened.ok) return fail(context, exitCodes.failed, opened.reason);
  for (const [i, prepared] of opened.value.entries()) {
    if (!prepared.ok) return fail(context, exitCodes.usage, prepared.reason);
    const numbered = i === 0 ? flags.file : flags.file?.replace(/(\.json)?$/, `-${i + 1}$1`);
    await sendOrWrite(context, flags, prepared.value, numbered ?? `${prepared.value.name}.json`);
  }
}

async function sendOrWrite(
  context: Context,
  flags: RoleFlags & Quiet,
  { proposal, missing, isReadOnly }: Prepared,
  file: string,
): Promise<void> {
  const command = signedCommandOf(proposal);
  if (command !== undefined && !isReadOnly && readIdentity(flags, context.process.env).ok)
    return sendPayloads(context, flags, [encodeContractCommand(command)]);
  if (existsSync(file))
    return fail(context, exitCodes.usage, `${file} exists already: remove it, or name another one with --file`);
  const written = writeProposal(file, proposal, "wx");
  if (!written.ok) return fail(context, exitCodes.usage, written.reason);
  const obstacle = isReadOnly
    ? `but the cluster is read-only. Next, right after ${commandLine("readonly", "off")},`
    : "and no client is here to send it. Next,";
  const next =
    command === undefined
      ? `needs the signature of ${listOf(missing)}. Next, for each: ${commandLine("contract", "sign", file, "--key", "KEY.pem")}`
      : `is signed, ${obstacle} as any client: ${commandLine("contract", "submit", file)}`;
  fail(context, exitCodes.pending, `${file} ${next}`);
}

function prepare(opened: Opened, flags: RoleFlags, { who, policy, name }: Grant): Checked<Prepared> {
  const { configuration } = opened.survey.inForce;
  if (configuration.rules < 3) return { ok: false, reason: `this needs rules 3. Next: ${commandLine("rules", "3")}` };
  const here = approversIn(configuration, opened.folders);
  const signers = chooseSigners(configuration, [...here.map(({ name }) => name), ...(flags.admins ?? [])]);
  if (!signers.ok) return signers;
  const keys = signers.value.map(({ publicKey }) => publicKey);
  const until = commitIndexOf(opened) + validEntries + randomInt(validEntries);
  let proposal: Proposal = {
    command: { kind: "policy", who, policy },
    until,
    keys,
    signatures: keys.map(() => undefined),
  };
  const message = messageOf(opened.folders.clusterId, proposal);
  for (const { key } of here) proposal = withSignature(proposal, key.publicKey, signWith(key, message));
  const missing = signers.value.filter((_, i) => proposal.signatures[i] === undefined).map(({ name }) => name);
  return { ok: true, value: { name, proposal, missing, isReadOnly: configuration.readOnly !== "" } };
}

function anyOf(configuration: Configuration, names: readonly string[]): Checked<Data> {
  const keys = new Set<string>();
  for (const name of names) {
    const named = keysWritten(namedMembersOf(configuration), name);
    if (!named.ok) return named;
    for (const key of named.value) keys.add(key);
  }
  return { ok: true, value: [principal.atLeast, 1, { items: [...keys].map(principalOfText) }] };
}

/** As many approvers as must sign, the preferred ones first. */
function chooseSigners(configuration: Configuration, preferred: readonly string[]): Checked<readonly Member[]> {
  const approvers = approversOf(configuration);
  const first = membersNamed(approvers, preferred);
  if (!first.ok) return first;
  return { ok: true, value: [...new Set([...first.value, ...approvers])].slice(0, thresholdOf(configuration)) };
}

export function membersNamed(members: readonly Member[], written: readonly string[]): Checked<readonly Member[]> {
  const names = written.map((name) => name.replace(/^@/, ""));
  const known = members.map(({ name }) => name);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined)
    return { ok: false, reason: `"${unknown}" cannot be named here; choose among ${listOf(known)}` };
  return { ok: true, value: members.filter(({ name }) => names.includes(name)) };
}

/** An index that an honest node has reached. */
function commitIndexOf({ survey }: Opened): number {
  const reported = [...survey.nodes.values()].flatMap(({ report }) => report?.commitIndex ?? []).sort((a, b) => b - a);
  return reported[faultyMax(survey.inForce.configuration.validators.length)] ?? reported.at(-1) ?? 0;
}
