/**
 * The members whose files are in a cluster's folder, also those that joined after the genesis: each subfolder with a config.toml is one.
 * An admin's machine may have only the admin's folder next to genesis.json.
 */
import { readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { removedNodes } from "../../wire/configuration.ts";
import type { Checked, Configuration } from "../../wire/types.ts";
import { type AdminConfig, readAdminConfig } from "../admin-config.ts";
import { type ClientConfig, readClientConfig } from "../client-config.ts";
import { juno } from "../juno-command.ts";
import { type NodeConfig, readNodeConfig } from "../node-config.ts";
import type { Environment } from "../settings/layers.ts";
import { type Founding, readGenesisFile } from "./genesis-file.ts";
import { readTextFile } from "./text-file.ts";

export type MemberFolders = Founding & {
  readonly dir: string;
  readonly genesisFile: string;
  readonly nodes: readonly NodeConfig[];
  readonly clients: readonly ClientConfig[];
  readonly admins: readonly AdminConfig[];
};

/** Where a node listens for other nodes and for clients; "" if unknown. */
export type NodeAddresses = { readonly peers: string; readonly clients: string };

/** Reads the folder; a reason is one line for each mistake in a file. */
export function readMemberFolders(dir: string, env: Environment): Checked<MemberFolders> {
  const root = resolve(dir);
  const genesisFile = join(root, "genesis.json");
  const founding = readGenesisFile(genesisFile);
  if (!founding.ok) return { ok: false, reason: `${founding.reason}; to make a cluster: ${juno} init` };
  const found = { nodes: [] as NodeConfig[], clients: [] as ClientConfig[], admins: [] as AdminConfig[] };
  const flaws: string[] = [];
  const keep = <T>(list: T[], config: Checked<T>) => {
    if (config.ok) list.push(config.value);
    else flaws.push(config.reason);
  };
  for (const { file, section } of configsIn(root)) {
    if (section === "node") keep(found.nodes, readNodeConfig(file, env, {}));
    else if (section === "client") keep(found.clients, readClientConfig(file, env, {}));
    else if (section === "admin") keep(found.admins, readAdminConfig(file, env, {}));
  }
  if (flaws.length > 0) return { ok: false, reason: flaws.join("\n") };
  return { ok: true, value: { ...founding.value, dir: root, genesisFile, ...found } };
}

/** The first section of each config.toml says whose it is. */
export function configsIn(root: string): { readonly file: string; readonly section: string | undefined }[] {
  const folders = readdirSync(root, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => name);
  return folders.sort().flatMap((name) => {
    const file = join(root, name, "config.toml");
    try {
      return [{ file, section: /^\s*\[(\w+)\]/m.exec(readTextFile(file))?.[1] }];
    } catch {
      return [];
    }
  });
}

/** The addresses of nodes by id, as far as these files name them. */
export function addressesIn({ nodes, clients, admins }: MemberFolders): Map<number, NodeAddresses> {
  const known = new Map<number, NodeAddresses>();
  const add = (id: number, { peers = "", clients: url = "" }: Partial<NodeAddresses>) => {
    const before = known.get(id);
    known.set(id, { peers: before?.peers || peers, clients: before?.clients || url });
  };
  for (const { node } of admins) for (const { id, url, peers } of node) add(id, { peers: peers ?? "", clients: url });
  for (const { nodes: list } of clients) for (const { id, url } of list) add(id, { clients: url });
  for (const { peers } of nodes)
    for (const { id, url, clients: at } of peers) add(id, { peers: url, clients: at ?? "" });
  for (const { node, listen } of nodes) if (!/0\.0\.0\.0|\[::\]/.test(listen.peers)) add(node.id, listen);
  return known;
}

/** Where the nodes of this configuration listen: it names the newest addresses, and these files the others. */
export function presentAddresses(folders: MemberFolders, configuration: Configuration): Map<number, NodeAddresses> {
  const known = addressesIn(folders);
  for (const id of removedNodes(configuration)) known.delete(id);
  for (const { id, peers, clients } of [...configuration.validators, ...configuration.standbys]) {
    const before = known.get(id);
    known.set(id, { peers: peers || (before?.peers ?? ""), clients: clients || (before?.clients ?? "") });
  }
  return known;
}
