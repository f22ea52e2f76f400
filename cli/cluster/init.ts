/** `juno init`: writes the files of a new cluster. */

import { join, relative, sep } from "node:path";
import { initCluster, sharingOf } from "../../cluster/ops/init/init-cluster.ts";
import { clusterPortsWarning } from "../../cluster/ops/init/ports-warning.ts";
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { commandLine, shellWord } from "../../config/juno-command.ts";
import type { Layout } from "../../config/layouts.ts";
import { sharingText } from "../../config/shared-processors.ts";
import type { EngineName } from "../../pools/engine.ts";
import { validatorsText } from "../../wire/quorum.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";

export type FoundingFlags = {
  readonly nodes?: number;
  readonly clients?: number;
  readonly dir: string;
  readonly basePort?: number;
  readonly host?: string;
  readonly transport?: "tcp" | "ipc";
  readonly engine?: EngineName;
  readonly threads?: number;
  readonly layout?: Layout | "auto";
  readonly timeoutScale?: number;
  readonly name?: string;
  readonly application?: string;
};

export type InitFlags = FoundingFlags & {
  readonly hosts?: readonly string[];
  readonly tls?: boolean;
  readonly admins?: number;
  readonly threshold?: number;
};

export const nodesDefault = 4;
export const clientsDefault = 2;
export const adminsDefault = 1;

export async function init(this: Context, flags: InitFlags): Promise<void> {
  const { dir, hosts } = flags;
  const made = await initCluster({
    ...flags,
    nodes: flags.nodes ?? hosts?.length ?? nodesDefault,
    clients: flags.clients ?? clientsDefault,
    admins: flags.admins ?? adminsDefault,
    gateway: true,
  });
  if (!made.ok) {
    fail(this, exitCodes.usage, made.reason);
    return;
  }
  const { genesis, nodes, clients, admins, gateway } = made.value;
  const configs = [...nodes, ...clients, ...admins].map(({ config }) => config);
  this.process.stdout.write(`${[genesis, ...configs, gateway].join("\n")}\n`);
  this.process.stderr.write(clusterPortsWarning(made.value));
  const next = hosts === undefined ? `Next: ${commandLine("up", "--dir", dir)}` : copyCommands(made.value, dir, hosts);
  this.process.stderr.write(`${validatorsText(nodes.length)}.\n${sharingLine(flags, nodes.length)}${next}\n`);
}

/** Empty unless settings were chosen for this machine. */
export function sharingLine(flags: InitFlags, nodes: number): string {
  const sharing = sharingOf({ ...flags, nodes });
  if (sharing === undefined) return "";
  const layout = flags.layout === undefined || flags.layout === "auto" ? sharing.layout : flags.layout;
  return `${sharingText({ ...sharing, layout })}\n`;
}

/** The commands that copy each node to its machine; `scp -p` keeps a key readable by its owner only. */
function copyCommands(layout: ClusterLayout, dir: string, hosts: readonly string[]): string {
  const short = (path: string) => shellWord(join(dir, relative(layout.dir, path)));
  const shared = [layout.genesis, layout.application ?? []].flat().map(short).join(" ");
  // Windows PowerShell has no &&.
  const then = process.platform === "win32" ? "\n  " : " && ";
  const lines = layout.nodes.flatMap(({ dir: folder, config }, i) => {
    const target = `${hosts[i]?.trim()}:juno-data/`;
    return [
      `  ssh ${hosts[i]?.trim()} mkdir -p juno-data${then}scp -rp ${shared} ${short(folder)} ${target}`,
      `  on that machine: ${commandLine("start", "--config", `juno-data/${relative(layout.dir, config).replaceAll(sep, "/")}`)}`,
    ];
  });
  return [
    "Next, copy each node to its machine and start it. Then delete the nodes' folders here: a key belongs in one place.",
    ...(layout.admins.length === 0 ? [] : ["Admins' keys can change the members: keep them off the nodes' machines."]),
    ...lines,
  ].join("\n");
}
