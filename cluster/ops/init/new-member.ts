/** Makes the folder of a member that joins a cluster after its genesis: a key and a configuration. */

import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { renderAdminConfig } from "../../../config/admin-config.ts";
import { renderClientConfig } from "../../../config/client-config.ts";
import { applicationSetting } from "../../../config/files/application-file.ts";
import { because } from "../../../config/files/because.ts";
import { writeKeyFile } from "../../../config/files/key-file.ts";
import { type MemberFolders, presentAddresses } from "../../../config/files/member-folders.ts";
import { httpOff } from "../../../config/http-address.ts";
import { nodeDefaults, renderNodeConfig } from "../../../config/node-config.ts";
import { generateKeyPair, type KeyPair } from "../../../pools/public-key.ts";
import type { Checked, Configuration } from "../../../wire/types.ts";
import { permitFirstStart } from "../../files/first-start.ts";
import { type ClusterTls, sectionWith, tlsPaths, writeMemberTls } from "../../tls/member-tls.ts";
import { basePortDefault, httpUrls, type NodeUrls, urlsOfHosts, urlsOfNodes, urlsWith } from "./urls-of-nodes.ts";

export type NewMember = {
  readonly member: Omit<Configuration["validators"][number], "publicKey">;
  readonly key: KeyPair;
  readonly folder: string;
  /** Its TLS certificate, if the authority has yet to sign it. */
  readonly unsigned: string | undefined;
};

/** The folders of this machine, and the TLS that a new member inherits from them. */
type Site = MemberFolders & { readonly tls: ClusterTls | undefined };

type Named = { readonly id: number; readonly name: string };

/** A node on `host`; on this machine, it gets free ports unless `basePort` names them. `current` is the newest known configuration. */
export async function newNode(
  folders: Site,
  current: Configuration,
  { id, name }: Named,
  {
    host,
    basePort,
    replaces,
  }: { readonly host: string; readonly replaces?: number | undefined; readonly basePort?: number | undefined },
): Promise<Checked<NewMember>> {
  const known = addressesAt(folders, current).filter(
    ([peer, { peers, clients }]) => peer !== id && peers !== "" && clients !== "",
  );
  if (known.length === 0) return noAddress(folders);
  const urls = await urlsAt(folders.dir, host, basePort);
  if (!urls.ok) return urls;
  const { http } = urls.value;
  const own = urlsWith(folders.tls, urls.value.own);
  const defaults = nodeDefaults(id, name);
  const { peers, clients } = own;
  // It may take the address of the node that it replaces.
  const others = known.filter(([, other]) => other.peers !== peers && other.clients !== clients);
  // All nodes need the same checkpoints and timeouts. Only a replacement prunes like the others.
  const model = folders.nodes.find(({ node }) => node.id === replaces) ?? folders.nodes[0];
  const config = renderNodeConfig({
    ...defaults,
    ...(model && { consensus: model.consensus }),
    ...(model && replaces !== undefined && { log: { ...defaults.log, keepEntries: model.log.keepEntries } }),
    node: {
      ...defaults.node,
      genesis: "../genesis.json",
      key: "key.pem",
      data: "data",
      ...applicationSetting(folders.genesis),
    },
    listen: { ...defaults.listen, ...(own.listen ?? { peers, clients }), http },
    ...sectionWith(folders.tls),
    peers: others.map(([peer, addresses]) => ({ id: peer, url: addresses.peers, clients: addresses.clients })),
  });
  const made = await writeFolder(folders, { id, name, peers, clients }, config);
  if (made.ok) permitFirstStart(join(made.value.folder, "key.pem"));
  return made;
}

/** Of two nodes at one address, the newer one replaces the other. */
function addressesAt(site: Site, current: Configuration): (readonly [number, NodeUrls])[] {
  const all = [...presentAddresses(site, current)].map(([id, urls]) => [id, urlsWith(site.tls, urls)] as const);
  const isShared = (a: NodeUrls, b: NodeUrls): boolean =>
    a.clients === b.clients || (a.peers !== "" && a.peers === b.peers);
  return all.filter(([, urls], i) => !all.slice(i + 1).some(([, later]) => isShared(urls, later)));
}

function noAddress({ dir }: MemberFolders): Checked<never> {
  const file = "admin0/config.toml of an admin, without its key.pem";
  return { ok: false, reason: `${dir}: no file says where the other nodes listen; copy ${file}` };
}

async function urlsAt(
  dir: string,
  host: string,
  basePort: number | undefined,
): Promise<Checked<{ readonly own: NodeUrls; readonly http: string }>> {
  const isHere = /^(127\.|localhost$|\[?::1)/.test(host);
  const base = basePort ?? (isHere ? 0 : basePortDefault);
  const urls = isHere ? await urlsOfNodes({ nodes: 1, dir, host, basePort: base }) : urlsOfHosts([host], base);
  if (!urls.ok) return urls;
  const [own] = urls.value;
  if (own === undefined) throw new Error("assert: one host has one address");
  const [http = httpOff] = await httpUrls(urls.value, base);
  return { ok: true, value: { own, http } };
}

export async function newClient(
  folders: Site,
  current: Configuration,
  { id, name }: Named,
): Promise<Checked<NewMember>> {
  const nodes = addressesAt(folders, current).flatMap(([node, { clients }]) =>
    clients === "" ? [] : [{ id: node, url: clients }],
  );
  if (nodes.length === 0) return noAddress(folders);
  const timeoutScale = folders.nodes[0]?.consensus.timeoutScale ?? folders.clients[0]?.client.timeoutScale;
  const client = { id, name, genesis: "../genesis.json", key: "key.pem", ...(timeoutScale && { timeoutScale }) };
  return writeFolder(
    folders,
    { id, name, peers: "", clients: "" },
    renderClientConfig({ client, nodes, ...sectionWith(folders.tls) }),
  );
}

export async function newAdmin(
  folders: Site,
  current: Configuration,
  { id, name }: Named,
): Promise<Checked<NewMember>> {
  const node = addressesAt(folders, current).flatMap(([peer, { peers, clients }]) =>
    clients === "" ? [] : [{ id: peer, url: clients, ...(peers === "" ? {} : { peers }) }],
  );
  if (node.length === 0) return noAddress(folders);
  const admin = { id, name, genesis: "../genesis.json", key: "key.pem" };
  return writeFolder(
    folders,
    { id, name, peers: "", clients: "" },
    renderAdminConfig({ admin, node, ...sectionWith(folders.tls) }),
    true,
  );
}

/** Refuses to overwrite a folder. */
async function writeFolder(
  { dir, tls }: Site,
  member: NewMember["member"],
  config: string,
  keepsAuthority = false,
): Promise<Checked<NewMember>> {
  const folder = join(dir, member.name);
  if (existsSync(folder))
    return { ok: false, reason: `${folder}: already exists; choose another --name, or remove it` };
  const key = generateKeyPair();
  try {
    mkdirSync(folder, { mode: 0o700 });
    writeFileSync(join(folder, "config.toml"), config, { flag: "wx" });
    const written = writeKeyFile(join(folder, "key.pem"), key.secretSeed, member.name);
    if (tls !== undefined) await writeMemberTls(folder, tls, { name: member.name, url: member.peers, keepsAuthority });
    const unsigned = tls !== undefined && tls.authority === undefined ? join(folder, tlsPaths.cert) : undefined;
    return written.ok ? { ok: true, value: { member, key, folder, unsigned } } : written;
  } catch (error) {
    return { ok: false, reason: because(error, folder) };
  }
}

/** For a member that did not join after all. */
export function removeFolder({ dir }: MemberFolders, { folder }: NewMember): void {
  if (dirname(folder) === dir && relative(dir, folder) !== "") rmSync(folder, { recursive: true, force: true });
}
