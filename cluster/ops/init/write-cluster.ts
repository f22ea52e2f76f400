/** Writes the files of a cluster whose members are known: the genesis, and a folder with a key and a configuration for each of them. */

import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { type AdminConfig, renderAdminConfig } from "../../../config/admin-config.ts";
import { type ClientConfig, renderClientConfig } from "../../../config/client-config.ts";
import {
  type ApplicationFile,
  applicationName,
  applicationSetting,
  copyApplication,
} from "../../../config/files/application-file.ts";
import { because } from "../../../config/files/because.ts";
import { type ClusterLayout, layoutOf } from "../../../config/files/cluster-layout.ts";
import { isTemporary } from "../../../config/files/encrypted-key.ts";
import { flawOfFounding, renderGenesis } from "../../../config/files/genesis-file.ts";
import { type StoredKey, writeKeyFile } from "../../../config/files/key-file.ts";
import { httpOff } from "../../../config/http-address.ts";
import { type NodeConfig, nodeDefaults, renderNodeConfig } from "../../../config/node-config.ts";
import { verifierThreads } from "../../../config/processors.ts";
import { type Checked, type ConfigurationProof, type Genesis, sameBytes } from "../../../wire/types.ts";
import { permitFirstStart } from "../../files/first-start.ts";
import { type ClusterTls, sectionWith, writeMemberTls } from "../../tls/member-tls.ts";
import { gatewayUrl, writeNewGateway } from "./gateway-files.ts";
import type { InitOptions } from "./init-cluster.ts";
import { basePortDefault, httpUrls, type NodeUrls, urlsOfHosts, urlsOfNodes, urlsWith } from "./urls-of-nodes.ts";

type Options = Omit<InitOptions, "clients" | "admins" | "threshold" | "name" | "rules" | "tls" | "application"> & {
  readonly application?: ApplicationFile | undefined;
  readonly tls?: ClusterTls | undefined;
  /** A node's settings that replace the defaults. */
  readonly settingsOf?: (id: number) => Partial<Pick<NodeConfig, "log" | "consensus" | "limits">>;
  /** Lines for the top of the nodes' and clients' configurations. */
  readonly comment?: string;
  readonly firstChange?: ConfigurationProof | undefined;
  /** Adds to the nodes' folders before the cluster counts as complete. */
  readonly complete?: (layout: ClusterLayout) => Promise<void>;
};

type Member = Genesis["validators"][number];

/**
 * `keys` are of members that get a folder here; others keep their keys elsewhere. Changes nothing if a file exists; removes what it wrote
 * if the disk fails.
 */
export async function writeCluster(
  options: Options,
  genesis: Genesis,
  keys: readonly StoredKey[],
): Promise<Checked<ClusterLayout>> {
  const flaw = flawOfFounding(genesis);
  if (flaw !== undefined) return { ok: false, reason: flaw };
  const dir = resolve(options.dir);
  const { tls, hosts, basePort = basePortDefault, host = "127.0.0.1", comment = "" } = options;
  if (tls !== undefined && options.transport === "ipc")
    return { ok: false, reason: "tls: needs tcp; leave out --transport ipc" };
  const urls =
    hosts === undefined ? await urlsOfNodes({ ...options, dir, basePort, host }) : urlsOfHosts(hosts, basePort);
  if (!urls.ok) return urls;
  const http = await httpUrls(urls.value, basePort);
  const gateway = options.gateway ? await gatewayUrl(basePort) : undefined;
  const text = renderGenesis(genesis);
  const layout = layoutOf(dir, genesis);
  const everyone = [...layout.nodes, ...layout.clients, ...layout.admins];
  const targets = [...everyone.map((member) => member.dir), dirname(layout.gateway)];
  const taken = [layout.genesis, ...targets].find((path) => existsSync(path));
  if (taken !== undefined) {
    return {
      ok: false,
      reason: `${taken}: already exists; choose another folder, or remove that cluster with all its data`,
    };
  }
  const { validators, clients, admins } = genesis;
  const addresses = urls.value.map((one, i): Addresses => ({ id: validators[i]?.id ?? i, ...urlsWith(tls, one) }));
  const write = (folder: string | undefined, member: Member, config: string): string | undefined =>
    writeMember(folder, member, keys, config);
  const commandOf = ({ publicKey }: Member): string | undefined =>
    keys.find((one) => sameBytes(one.publicKey, publicKey))?.passphraseCommand;
  const timeoutScale = options.timeoutScale ?? options.settingsOf?.(0).consensus?.timeoutScale;
  const copies = newApplicationCopy(dir);
  try {
    mkdirSync(dir, { recursive: true });
    if (options.application !== undefined) copyApplication(options.application, dir);
    for (const [i, member] of validators.entries()) {
      const config = comment + renderNodeConfig(nodeConfig(options, addresses, http[i], member));
      const key = write(layout.nodes[i]?.dir, member, config);
      if (key !== undefined) permitFirstStart(key, options.firstChange);
    }
    for (const [i, member] of clients.entries())
      write(
        layout.clients[i]?.dir,
        member,
        comment +
          renderClientConfig({
            ...clientConfig(addresses, member, commandOf(member), timeoutScale),
            ...sectionWith(tls),
          }),
      );
    for (const [i, member] of admins.entries())
      write(
        layout.admins[i]?.dir,
        member,
        renderAdminConfig({ ...adminConfig(addresses, member, commandOf(member)), ...sectionWith(tls) }),
      );
    if (tls !== undefined) await writeCertificates(layout, tls, addresses);
    // The nodes of other machines answer HTTP only there.
    if (gateway !== undefined) writeNewGateway(layout, gateway, hosts === undefined ? http : []);
    await options.complete?.(layout);
    // Last, since a folder counts as a cluster once it has a genesis.
    writeFileSync(layout.genesis, text, { flag: "wx" });
    return { ok: true, value: layout };
  } catch (error) {
    for (const path of [layout.genesis, ...targets, ...copies]) rmSync(path, { recursive: true, force: true });
    return {
      ok: false,
      reason: error instanceof NoPassphrase ? error.message : `${because(error)}; choose another folder`,
    };
  }
}

/** The file to remove if a cluster that is about to be written fails. A file that is there already may be the user's only copy. */
export function newApplicationCopy(dir: string): string[] {
  return [join(dir, applicationName)].filter((path) => !existsSync(path));
}

class NoPassphrase extends Error {}

type Addresses = NodeUrls & { readonly id: number };

/** The admins keep the authority's key; if none has a folder here, the nodes do. */
async function writeCertificates(
  { nodes, clients, admins }: ClusterLayout,
  tls: ClusterTls,
  addresses: readonly Addresses[],
): Promise<void> {
  const keepers = admins.some(({ dir }) => existsSync(dir)) ? admins : nodes;
  for (const [i, member] of [...nodes, ...clients, ...admins].entries()) {
    const holder = { name: member.name, url: addresses[i]?.peers, keepsAuthority: keepers.includes(member) };
    if (existsSync(member.dir)) await writeMemberTls(member.dir, tls, holder);
  }
}

/** Returns the path of its key; undefined if that is not here. */
function writeMember(
  folder: string | undefined,
  { name, publicKey }: Member,
  keys: readonly StoredKey[],
  config: string,
): string | undefined {
  const pair = keys.find((one) => sameBytes(one.publicKey, publicKey));
  if (pair === undefined || folder === undefined) return undefined;
  mkdirSync(folder, { mode: 0o700 });
  const key = join(folder, "key.pem");
  const written = writeKeyFile(key, pair.secretSeed, name, pair.passphraseCommand);
  if (isTemporary(written) && !written.ok)
    throw new NoPassphrase(`${written.reason}. It runs in this new folder, so let it name files by absolute paths`);
  if (!written.ok) throw new Error(written.reason);
  writeFileSync(join(folder, "config.toml"), config, { flag: "wx" });
  return key;
}

/** The nodes of one machine share half of its processors; a single node, or one on another machine, counts the processors itself (0). */
function threadsOf({ nodes, hosts }: Options): number {
  return nodes === 1 || hosts !== undefined ? 0 : verifierThreads(nodes);
}

export function nodeConfig(
  options: Options,
  addresses: readonly Addresses[],
  http: string | undefined,
  { id, name }: Member,
): NodeConfig {
  const { engine, threads, layout, timeoutScale } = options;
  const defaults = { ...nodeDefaults(id, name), ...options.settingsOf?.(id) };
  const own = addresses.find((one) => one.id === id);
  if (own === undefined) throw new Error(`${name} has no address`);
  return {
    ...defaults,
    node: { ...defaults.node, ...applicationSetting(options) },
    ...(timeoutScale && { consensus: { ...defaults.consensus, timeoutScale } }),
    ...(layout && { threads: { layout } }),
    ...sectionWith(options.tls),
    listen: {
      ...defaults.listen,
      ...(own.listen ?? { peers: own.peers, clients: own.clients }),
      http: http ?? httpOff,
    },
    peers: addresses.flatMap((peer) =>
      peer.id === id ? [] : [{ id: peer.id, url: peer.peers, clients: peer.clients }],
    ),
    verifier: { engine: engine ?? defaults.verifier.engine, threads: threads ?? threadsOf(options) },
  };
}

export function clientConfig(
  addresses: readonly Addresses[],
  { id, name }: Member,
  command?: string,
  timeoutScale?: number,
): ClientConfig {
  return {
    client: {
      id,
      name,
      genesis: "../genesis.json",
      key: "key.pem",
      ...(command === undefined ? {} : { passphraseCommand: command }),
      ...(timeoutScale && { timeoutScale }),
    },
    nodes: addresses.map(({ id: node, clients }) => ({ id: node, url: clients })),
  };
}

export function adminConfig(addresses: readonly Addresses[], { id, name }: Member, command?: string): AdminConfig {
  return {
    admin: {
      id,
      name,
      genesis: "../genesis.json",
      key: "key.pem",
      ...(command === undefined ? {} : { passphraseCommand: command }),
    },
    node: addresses.map(({ id: node, clients, peers }) => ({ id: node, url: clients, peers })),
  };
}
