/** Gives TLS to the members of a cluster's folder that have none, with the files that `init --tls` would have written. */
import { existsSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { stringify } from "smol-toml";
import { readAdminConfig } from "../../config/admin-config.ts";
import { readClientConfig } from "../../config/client-config.ts";
import { because } from "../../config/files/because.ts";
import { addressesIn, configsIn, type MemberFolders } from "../../config/files/member-folders.ts";
import { readTextFile } from "../../config/files/text-file.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { renameFileSync } from "../../ledger/rename-file.ts";
import type { Checked } from "../../wire/types.ts";
import { type ClusterTls, tlsPaths, writeMemberTls } from "./member-tls.ts";

type Role = "admin" | "client" | "node";
type Member = { readonly role: Role; readonly id: number; readonly name: string; readonly hasTls: boolean };
type Folder = Member & { readonly file: string };

/** In the order of the change. After an interruption, the next run finds the authority's key with the first admin. */
const roles: readonly Role[] = ["admin", "client", "node"];

const plainAddress = /\b((?:url|peers|clients)["']?\s*=\s*["']+)tcp:\/\//g;

/** Returns the names of the members that it has changed. If it refuses one of them, it changes none. */
export async function addTls(folders: MemberFolders, tls: ClusterTls): Promise<Checked<readonly string[]>> {
  const plain: Folder[] = [];
  const configs = configsIn(folders.dir);
  for (const role of roles) {
    for (const { file } of configs.filter(({ section }) => section === role)) {
      const member = readMember(role, file);
      if (!member.ok) return member;
      if (!member.value.hasTls) plain.push({ ...member.value, file });
    }
  }
  const keeper: Role = folders.admins.length > 0 ? "admin" : "node";
  const addresses = addressesIn(folders);
  try {
    for (const folder of plain) writeNextConfig(folder);
    for (const { role, id, name, file } of plain) {
      const url = role === "node" ? addresses.get(id)?.clients : undefined;
      await writeMemberTls(dirname(file), tls, { name, url, keepsAuthority: role === keeper });
      renameFileSync(nextOf(file), file);
    }
    return { ok: true, value: plain.map(({ name }) => name) };
  } catch (error) {
    for (const { file } of plain) rmSync(nextOf(file), { force: true });
    return { ok: false, reason: because(error) };
  }
}

/** Edits the text, since a rendered file would lose the user's comments. Throws one line if the result would not work. */
function writeNextConfig({ role, file }: Folder): void {
  const certificates = join(dirname(file), dirname(tlsPaths.cert));
  if (existsSync(certificates))
    throw new Error(
      `${certificates}: exists, but ${file} has no section [tls]; add that section, or move the folder away`,
    );
  const text = readTextFile(file).replaceAll(plainAddress, "$1tls+tcp://");
  writeFileSync(nextOf(file), `${text}\n${stringify({ tls: tlsPaths })}`, { mode: statSync(file).mode });
  if (!readMember(role, nextOf(file)).ok)
    throw new Error(
      `${file}: cannot be changed to TLS; write out every address, also those of [listen], as "tcp://HOST:PORT"`,
    );
}

function nextOf(file: string): string {
  return `${file}.next`;
}

function readMember(role: Role, file: string): Checked<Member> {
  const read = { admin: readAdminConfig, client: readClientConfig, node: readNodeConfig }[role](file, {}, {});
  if (!read.ok) return read;
  const config = read.value;
  const { id, name } = "admin" in config ? config.admin : "client" in config ? config.client : config.node;
  return { ok: true, value: { role, id, name, hasTls: config.tls !== undefined } };
}
