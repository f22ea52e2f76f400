/** `juno member card`, `client card`, `admin card`: make a key, its folder, and the card that an admin needs. */

import { randomInt } from "node:crypto";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { type NewMember, newAdmin, newClient, newNode, removeFolder } from "../../cluster/ops/init/new-member.ts";
import { portsWarning } from "../../cluster/ops/init/ports-warning.ts";
import { findClusterTls, tlsPathsIn } from "../../cluster/tls/member-tls.ts";
import { because } from "../../config/files/because.ts";
import { configurationIn, readKnownConfiguration } from "../../config/files/known-configuration.ts";
import { type MemberFolders, readMemberFolders } from "../../config/files/member-folders.ts";
import { flawOfName } from "../../config/files/member-name.ts";
import { commandLine } from "../../config/juno-command.ts";
import type { SigningKey } from "../../pools/signing-key.ts";
import type { Put } from "../../wire/change.ts";
import { configurationOf, memberIdsMax } from "../../wire/configuration.ts";
import type { Checked, Configuration } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { openSigner } from "../open-key.ts";
import { signCard, writeCard } from "./change/card.ts";
import { approversIn, keysIn } from "./change/open-operator.ts";
import { freeId, type Kind, membersOf, randomIdsFrom } from "./change/steps.ts";

export type CardFlags = {
  readonly dir: string;
  readonly id?: number;
  readonly name?: string;
  readonly signer?: string;
};
export type NodeCardFlags = Omit<CardFlags, "signer"> & { readonly host: string; readonly basePort?: number };

export async function memberCard(this: Context, flags: NodeCardFlags): Promise<void> {
  await makeCard(this, flags, "node");
}

export async function clientCard(this: Context, flags: CardFlags): Promise<void> {
  await makeCard(this, flags, "client");
}

export async function adminCard(this: Context, flags: CardFlags): Promise<void> {
  await makeCard(this, flags, "admin");
}

/** `fill` adds to the new member's folder; it throws an error of one line. */
export async function makeCard(
  context: Context,
  flags: CardFlags & Partial<NodeCardFlags>,
  kind: Kind,
  fill?: (made: NewMember) => void,
): Promise<void> {
  const folders = readMemberFolders(flags.dir, context.process.env);
  if (!folders.ok) return fail(context, exitCodes.usage, folders.reason);
  const { genesis, clusterId, dir } = folders.value;
  const known = readKnownConfiguration(configurationIn(dir), clusterId)?.configuration ?? configurationOf(genesis);
  const outside = flags.signer === undefined ? undefined : openSigner(flags.signer);
  if (outside?.ok === false) return fail(context, exitCodes.usage, outside.reason);
  const made = await makeMember(folders.value, known, kind, flags);
  if (!made.ok) return fail(context, exitCodes.usage, made.reason);
  let card: Put;
  try {
    fill?.(made.value);
    card = cardOf(folders.value, kind, { ...made.value, ...(outside && { key: outside.value }) });
    // The folder's own key has never signed.
    if (outside !== undefined) rmSync(join(made.value.folder, "key.pem"));
  } catch (error) {
    removeFolder(folders.value, made.value);
    return fail(context, exitCodes.failed, because(error));
  }
  const file = join(flags.dir, `${made.value.member.name}.card`);
  const written = writeCard(file, clusterId, card);
  if (!written.ok) {
    removeFolder(folders.value, made.value);
    return fail(context, exitCodes.failed, written.reason);
  }
  context.process.stdout.write(`${file}\n`);
  sayNewMember(context, made.value);
  const verb = kind === "node" ? "member" : kind;
  context.process.stderr.write(
    `Next, where an admin's key is: ${commandLine(verb, "add", `${made.value.member.name}.card`)}\n`,
  );
}

/** Says what may keep a new member from starting. */
export function sayNewMember({ process: { stderr } }: Context, { unsigned, member }: NewMember): void {
  stderr.write(portsWarning([member.peers, member.clients]));
  if (unsigned === undefined) return;
  const next = commandLine("keys", "certify", "cert.pem");
  stderr.write(`The TLS authority must sign ${unsigned}: bring it to an admin, run ${next} there, and put it back\n`);
}

/** Makes the folder of a new member, with TLS if the members here use it. */
export async function makeMember(
  folders: MemberFolders,
  current: Configuration,
  kind: Kind,
  flags: Partial<NodeCardFlags> & { readonly replaces?: number },
): Promise<Checked<NewMember>> {
  const flaw = flags.name === undefined ? undefined : flawOfName(flags.name);
  if (flaw !== undefined) return { ok: false, reason: flaw };
  const tls = findClusterTls(tlsPathsIn(folders));
  if (!tls.ok) return tls;
  if (keysIn(folders).length === 0 && current.validators.some(({ peers }) => peers.startsWith("tls+tcp:"))) {
    const files = "admin0/config.toml and admin0/tls/ca.pem of an admin, without its keys";
    return { ok: false, reason: `${folders.dir}: the cluster uses TLS, and no file here says how; copy ${files}` };
  }
  const site = { ...folders, tls: tls.value };
  const number = nextNumber(folders, current, kind);
  // Other machines may make cards at the same time, and know nothing of this one.
  const isElsewhere = approversIn(current, folders).length === 0;
  const { id = isElsewhere ? randomInt(randomIdsFrom, memberIdsMax) : number, host = "127.0.0.1", basePort } = flags;
  const named = { id, name: flags.name ?? `${kind}${flags.id ?? number}` };
  if (kind === "client") return newClient(site, current, named);
  return kind === "admin"
    ? newAdmin(site, current, named)
    : newNode(site, current, named, { host, basePort, replaces: flags.replaces });
}

/** A number that is free as an id and in a name. Members with a folder here may not be in the configuration yet. */
function nextNumber(folders: MemberFolders, current: Configuration, kind: Kind): number {
  const here = keysIn(folders).filter(({ role }) => role === kind);
  const names = new Set([...here, ...membersOf(current, kind).map(({ member }) => member)].map(({ name }) => name));
  const taken = here.map(({ id }) => id);
  for (;;) {
    const number = freeId(current, kind, taken);
    if (!names.has(`${kind}${number}`)) return number;
    taken.push(number);
  }
}

export function cardOf(
  { clusterId }: MemberFolders,
  kind: Kind,
  { member, key }: Pick<NewMember, "member"> & { readonly key: SigningKey },
): Put {
  return signCard(clusterId, kind === "node" ? "standby" : kind, member, key);
}
