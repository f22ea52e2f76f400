/** The paths of a cluster's files on one machine: `genesis.json`, `node0/config.toml`, `client0/config.toml`, ... */

import { existsSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import type { Checked, Genesis } from "../../wire/types.ts";
import { juno } from "../juno-command.ts";
import { parseToml } from "../settings/read-settings.ts";
import { applicationName } from "./application-file.ts";
import { because } from "./because.ts";
import { readGenesisFile } from "./genesis-file.ts";
import { configsIn } from "./member-folders.ts";
import { readTextFile } from "./text-file.ts";

type MemberFiles = {
  readonly id: number;
  readonly name: string;
  readonly dir: string;
  /** Its config.toml. */
  readonly config: string;
};

/** All paths absolute. */
export type ClusterLayout = {
  readonly dir: string;
  readonly genesis: string;
  /** The copy of the module, if the cluster runs an application. */
  readonly application?: string;
  readonly nodes: readonly MemberFiles[];
  readonly clients: readonly MemberFiles[];
  readonly admins: readonly MemberFiles[];
  /** The gateway's config.toml, whether it exists or not. */
  readonly gateway: string;
};

export function nodeName(id: number): string {
  return `node${id}`;
}

export function clientName(id: number): string {
  return `client${id}`;
}

export function adminName(id: number): string {
  return `admin${id}`;
}

/** The folders and files of all members of a genesis, whether they exist or not. */
export function layoutOf(dir: string, genesis: Genesis): ClusterLayout {
  const filesOf = ({ id, name }: { readonly id: number; readonly name: string }) => {
    const folder = join(dir, name);
    return { id, name, dir: folder, config: join(folder, "config.toml") };
  };
  return {
    dir,
    genesis: join(dir, "genesis.json"),
    ...(genesis.application && { application: join(dir, applicationName) }),
    nodes: genesis.validators.map(filesOf),
    clients: genesis.clients.map(filesOf),
    admins: genesis.admins.map(filesOf),
    gateway: join(dir, "gateway", "config.toml"),
  };
}

/** Nodes and clients whose folders are here although the genesis does not list them: they joined later. */
function laterMembers(dir: string, section: "node" | "client", known: readonly MemberFiles[]): Checked<MemberFiles[]> {
  const found: MemberFiles[] = [];
  for (const { file, section: its } of configsIn(dir)) {
    if (its !== section || known.some(({ config }) => config === file)) continue;
    const parsed = parseToml({ file, text: readTextFile(file) });
    if (!parsed.ok) return parsed;
    const { id, name } = Object(parsed.value[section]);
    if (typeof id === "number" && typeof name === "string") found.push({ id, name, dir: dirname(file), config: file });
  }
  return { ok: true, value: found };
}

/**
 * Finds the cluster that `initCluster` wrote into a folder, with members that joined later; leaves out those whose folder is missing.
 * Refuses a folder without nodes.
 */
export function findCluster(dir: string): Checked<ClusterLayout> {
  const found = findMembers(dir);
  return found.ok && found.value.nodes.length === 0 ? { ok: false, reason: whyNoNode(found.value) } : found;
}

/** The same for a folder that may have clients or admins only. */
export function findMembers(dir: string): Checked<ClusterLayout> {
  const root = resolve(dir);
  if (!existsSync(join(root, "genesis.json"))) {
    return { ok: false, reason: `${root}: there is no cluster (no genesis.json); make one with ${juno} init` };
  }
  const founding = readGenesisFile(join(root, "genesis.json"));
  if (!founding.ok) return founding;
  const layout = layoutOf(root, founding.value.genesis);
  const present = (members: readonly MemberFiles[]) => members.filter(({ config }) => existsSync(config));
  const laterNodes = laterMembers(root, "node", layout.nodes);
  if (!laterNodes.ok) return laterNodes;
  const laterClients = laterMembers(root, "client", layout.clients);
  if (!laterClients.ok) return laterClients;
  const nodes = [...present(layout.nodes), ...laterNodes.value];
  const clients = [...present(layout.clients), ...laterClients.value];
  return { ok: true, value: { ...layout, nodes, clients, admins: present(layout.admins) } };
}

function whyNoNode({ dir, nodes }: ClusterLayout): string {
  try {
    // `existsSync` is also false for folders of other users.
    for (const { config } of nodes) statSync(config, { throwIfNoEntry: false });
  } catch (error) {
    return `${because(error)}; run this as the user who owns the cluster`;
  }
  return `${dir}: no node of the genesis has a folder here; restore one, or make a cluster with ${juno} init`;
}
