/**
 * `juno keys rotate`: gives a member a new key, and wipes the old one. The member's private key and an admin's may be on two machines: the
 * member's then writes a card, which the admin's passes to the same verb.
 */
import { existsSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { readClientConfig } from "../../config/client-config.ts";
import { generateKeyFile, readKeyFile } from "../../config/files/key-file.ts";
import { configurationIn, writeKnownConfiguration } from "../../config/files/known-configuration.ts";
import { type MemberFolders, readMemberFolders } from "../../config/files/member-folders.ts";
import { adoptNextKey, nextKeyFile } from "../../config/files/next-key.ts";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { commandLine } from "../../config/juno-command.ts";
import type { KeyPair } from "../../pools/public-key.ts";
import type { Put, Role } from "../../wire/change.ts";
import { lastingNamesRules } from "../../wire/change-members.ts";
import { type Checked, type Configuration, sameBytes } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import { holderOf } from "../contract/open-grants.ts";
import { exitCodes } from "../exit-codes.ts";
import { readCard, signCard, writeCard } from "./change/card.ts";
import { approversIn, type FoundKey, keysIn, type Opened } from "./change/open-operator.ts";
import { type ChangeFlags, runChange } from "./change/run-change.ts";
import { membersOf, stepsToRotate } from "./change/steps.ts";
import { checkReclaimed } from "./reclaim.ts";

export type RotateFlags = ChangeFlags & { readonly stolen: boolean };

export async function keysRotate(this: Context, flags: RotateFlags, given: string): Promise<void> {
  const folders = readMemberFolders(flags.dir, this.process.env);
  if (!folders.ok) return fail(this, exitCodes.usage, folders.reason);
  if (given.endsWith(".card")) return rotateByCard(this, flags, folders.value, given);
  const found = keysIn(folders.value).find((one) => one.name === given);
  if (found === undefined) return fail(this, exitCodes.usage, whyUnknown(folders.value, given, flags));
  return rotateHere(this, flags, folders.value, found);
}

async function rotateHere(
  context: Context,
  flags: RotateFlags,
  folders: MemberFolders,
  found: FoundKey,
): Promise<void> {
  const [old, file] = [readKeyFile(found.key, found.passphraseCommand), nextKeyFile(found.key)];
  if (!old.ok) return fail(context, exitCodes.usage, old.reason);
  // The file may be of a change that was sent before, and is in force by now.
  const isKept = existsSync(file);
  const fresh = isKept
    ? readKeyFile(file, found.passphraseCommand)
    : generateKeyFile(file, found.name, old.value.passphraseCommand);
  if (!fresh.ok) return fail(context, exitCodes.failed, fresh.reason);
  let card: Put | undefined;
  let wasInForce = false;
  const next = await runChange(context, flags, (opened) => {
    const made = rotation(opened, found, fresh.value, flags.stolen ? undefined : old.value);
    if (!made.ok) return made;
    wasInForce = made.value === undefined;
    if (made.value === undefined) return { ok: true, value: [] };
    const { configuration } = opened.survey.inForce;
    const reason = whyNameWouldMove(folders, configuration, made.value);
    if (reason !== undefined) return { ok: false, reason };
    if (flags.file === undefined && approversIn(configuration, opened.folders).length === 0) card = made.value;
    return { ok: true, value: card === undefined ? [{ $case: "put", value: made.value }] : [] };
  });
  if (next === undefined) {
    const isPending = context.process.exitCode === exitCodes.pending;
    if (!isKept && !isPending) rmSync(file, { force: true });
    if (isPending && found.role !== "node")
      context.process.stderr.write(`Once it is in force, run this here again: ${rotateLine(found.name, flags)}\n`);
    return undefined;
  }
  if (card !== undefined) return passOn(context, flags, folders, card);
  adoptNextKey(found.key);
  writeKnownConfiguration(configurationIn(dirname(found.key)), folders.clusterId, next);
  context.process.stderr.write(`${found.key} has the new key; the old one is gone\n`);
  const ownsRows = found.role !== "node" && folders.genesis.application === undefined;
  if (flags.stolen && wasInForce && ownsRows)
    await checkReclaimed(context, flags, holderOf(next.configuration, found.role, found.id));
  if (found.role === "node")
    context.process.stderr.write(`If ${found.name} is running, it restarts with the new key automatically\n`);
  return undefined;
}

function rotateLine(name: string, { dir, stolen }: RotateFlags): string {
  return commandLine("keys", "rotate", name, ...(stolen ? ["--stolen"] : []), "--dir", dir);
}

/** No admin's key is in this folder. */
function passOn(context: Context, flags: RotateFlags, { clusterId }: MemberFolders, card: Put): void {
  const name = card.member?.name ?? "";
  const file = join(flags.dir, `${name}-key.card`);
  const written = writeCard(file, clusterId, card, "w");
  if (!written.ok) {
    fail(context, exitCodes.failed, written.reason);
    return;
  }
  context.process.stdout.write(`${file}\n`);
  const next = commandLine("keys", "rotate", `${name}-key.card`);
  const isNode = card.role === "validator" || card.role === "standby";
  const last = isNode
    ? `${name} then continues with its new key automatically`
    : `After that, run this here again: ${rotateLine(name, flags)}`;
  fail(context, exitCodes.pending, `no admin's key is here: copy the card to an admin. Next, there: ${next}\n${last}`);
}

async function rotateByCard(context: Context, flags: RotateFlags, folders: MemberFolders, file: string): Promise<void> {
  let put: Put | undefined;
  const next = await runChange(context, flags, ({ survey }) => {
    const card = readCard(file, folders.clusterId);
    if (!card.ok) return card;
    put = flags.stolen ? { ...card.value, consent: new Uint8Array() } : card.value;
    const reason = whyNameWouldMove(folders, survey.inForce.configuration, put);
    if (reason !== undefined) return { ok: false, reason };
    const steps = stepsToRotate(survey.inForce.configuration, put);
    return steps.ok ? steps : { ok: false, reason: `${file}: ${steps.reason}` };
  });
  if (next === undefined || put?.member === undefined) return;
  context.process.stderr.write(`On the machine of ${put.member.name}, its key.next.pem now replaces key.pem\n`);
}

/** A stolen key can be replaced under any rules, since its member's name has to move. */
function whyNameWouldMove({ genesis }: MemberFolders, { rules }: Configuration, put: Put): string | undefined {
  const ownsRows = genesis.application === undefined && (put.role === "client" || put.role === "admin");
  if (!ownsRows || put.consent.length === 0 || rules >= lastingNamesRules) return undefined;
  const next = commandLine("rules", String(lastingNamesRules));
  return `under rules ${rules}, @${put.member?.name} would stand for other accounts after a rotation. First: ${next}`;
}

function whyUnknown(folders: MemberFolders, name: string, flags: RotateFlags): string {
  const client = clientOfGateway(join(folders.dir, name, "config.toml"));
  if (client !== undefined)
    return `a gateway signs with the key of its client, here ${client}. Next: ${rotateLine(client, flags)}`;
  const known = new Set(keysIn(folders).map((one) => one.name));
  return (
    `${folders.dir}: no key of "${name}" is here; this folder has the keys of ${[...known].join(", ")}. ` +
    `If ${name} is a member on another machine, run this there: it writes a card for an admin`
  );
}

/** Undefined unless the file configures a gateway. */
function clientOfGateway(file: string): string | undefined {
  const gateway = readGatewayConfig(file, {}, {});
  const client = gateway.ok ? readClientConfig(gateway.value.gateway.client, {}, {}) : gateway;
  return client.ok ? client.value.client.name : undefined;
}

/** The member's card with the new key; undefined if that is in force already. */
function rotation(
  { survey, folders }: Opened,
  { role: kind, id }: FoundKey,
  fresh: KeyPair,
  old: KeyPair | undefined,
): Checked<Put | undefined> {
  const found = membersOf(survey.inForce.configuration, kind).find(({ member }) => member.id === id);
  if (found === undefined) return { ok: false, reason: `no ${kind} has the id ${id} any more` };
  const { publicKey, ...member } = found.member;
  const isInForce = sameBytes(publicKey, fresh.publicKey);
  return {
    ok: true,
    value: isInForce ? undefined : signCard(folders.clusterId, found.role as Role, member, fresh, old),
  };
}
