/** Connects a client whose keys and addresses are in a cluster's files. */

import { dirname } from "node:path";
import { type ClientConfig, readClientConfig } from "../config/client-config.ts";
import { findMembers } from "../config/files/cluster-layout.ts";
import { readGenesisFile } from "../config/files/genesis-file.ts";
import { configurationIn, newestKnown, writeKnownConfiguration } from "../config/files/known-configuration.ts";
import { readClientIdentity } from "../config/identity.ts";
import { juno } from "../config/juno-command.ts";
import { idleCheckMs } from "../config/links.ts";
import type { Environment } from "../config/settings/layers.ts";
import { readTls } from "../config/settings/tls-setting.ts";
import { configurationOf } from "../wire/configuration.ts";
import type { Checked, ClientId, Configuration, NodeId } from "../wire/types.ts";
import { connect, type JunoClient, scaledLimits } from "./client.ts";
import { withRemovedNames } from "./with-removed-names.ts";

/** Which client to act as: the one of `config`, or the one with the id `client` in the cluster's folder `dir`, by default the first. */
export type WhichClient = { readonly config?: string; readonly dir: string; readonly client?: number };

type OpenedClient = {
  readonly client: JunoClient;
  /** The folder of this client's own files. */
  readonly folder: string;
  readonly name: string;
  readonly cluster: string;
};

type OpenOptions = {
  /** For a host that reports its connections: `status()` then notices a frozen validator even if no command is sent. */
  readonly checksIdleLinks?: boolean;
};

/** A reason says where the mistake is and how to correct it. Nothing is dialed if a file is wrong. */
export async function openClient(which: WhichClient, env: Environment): Promise<Checked<OpenedClient>> {
  const found = findClient(which, env);
  return found.ok ? connectAs(found.value) : found;
}

/** The client of a configuration file, connected. */
export async function openClientOf(
  file: string,
  env: Environment,
  options?: OpenOptions,
): Promise<Checked<OpenedClient>> {
  const config = readClientConfig(file, env, {});
  return config.ok ? connectAs({ file, config: config.value }, options) : config;
}

async function connectAs(
  { file, config }: FoundClient,
  { checksIdleLinks }: OpenOptions = {},
): Promise<Checked<OpenedClient>> {
  const identity = readClientIdentity(config);
  if (!identity.ok) return identity;
  const tls = config.tls === undefined ? undefined : readTls(config.tls);
  if (tls?.ok === false) return tls;
  const { genesis, clusterId, secretSeed } = identity.value;
  const known = configurationIn(dirname(config.client.key));
  const { id, name, trust, timeoutScale = 1 } = config.client;
  try {
    const stored = newestKnown(config.client, clusterId);
    const asking = {
      cluster: clusterId,
      signer: { client: id as ClientId, key: identity.value },
      urls: new Map(config.nodes.map((node) => [node.id as NodeId, node.url])),
      timeoutScale,
      ...(tls === undefined ? {} : { tls: tls.value }),
    };
    const client = await connect({
      limits: { ...scaledLimits(timeoutScale), ...(checksIdleLinks && { idleCheckMs: timeoutScale * idleCheckMs }) },
      genesis,
      secretSeed,
      client: id,
      urls: config.nodes,
      ...(trust === undefined ? {} : { trust }),
      configuration: {
        newest: stored && (await withRemovedNames(stored, { genesis, file: known }, asking)),
        onChange: (newest) => writeKnownConfiguration(known, clusterId, newest),
      },
      ...(tls === undefined ? {} : { tls: tls.value }),
    });
    return { ok: true, value: { client, folder: dirname(file), name, cluster: genesis.name } };
  } catch (error) {
    return { ok: false, reason: error instanceof Error ? error.message : String(error) };
  }
}

/** The newest configuration in a client's files; undefined if these have a mistake. */
export function readConfiguration(which: WhichClient, env: Environment): Configuration | undefined {
  const found = findClient(which, env);
  const identity = found.ok ? readClientIdentity(found.value.config) : found;
  if (!found.ok || !identity.ok) return undefined;
  const { genesis, clusterId } = identity.value;
  return newestKnown(found.value.config.client, clusterId)?.configuration ?? configurationOf(genesis);
}

/** Reads a client's key and genesis, without dialing anyone. */
export function readIdentity(which: WhichClient, env: Environment): ReturnType<typeof readClientIdentity> {
  const found = findClient(which, env);
  return found.ok ? readClientIdentity(found.value.config) : found;
}

/** True if the client's cluster runs its own application; false if its files have a mistake. It does not read the key. */
export function hasApplication(which: WhichClient, env: Environment): boolean {
  const found = findClient(which, env);
  const founding = found.ok ? readGenesisFile(found.value.config.client.genesis) : found;
  return founding.ok && founding.value.genesis.application !== undefined;
}

type FoundClient = { readonly file: string; readonly config: ClientConfig };

function findClient(which: WhichClient, env: Environment): Checked<FoundClient> {
  const file = which.config === undefined ? findConfig(which) : ({ ok: true, value: which.config } as const);
  if (!file.ok) return file;
  const config = readClientConfig(file.value, env, {});
  return config.ok ? { ok: true, value: { file: file.value, config: config.value } } : config;
}

function findConfig({ dir, client }: WhichClient): Checked<string> {
  const layout = findMembers(dir);
  if (!layout.ok) return layout;
  const { clients } = layout.value;
  const found = client === undefined ? clients[0] : clients.find(({ id }) => id === client);
  if (found !== undefined) return { ok: true, value: found.config };
  const known = clients.map(({ id }) => id).join(", ");
  if (known === "")
    return { ok: false, reason: `${dir}: no client has a folder here; make the cluster with ${juno} init --clients 1` };
  return { ok: false, reason: `${dir}: client ${client} has no folder here; the clients here are ${known}` };
}
