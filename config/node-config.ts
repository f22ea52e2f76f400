/** A node's configuration: a TOML file, overridden by environment variables and then by flags. */

import type { Checked } from "../wire/types.ts";
import { unreadable } from "./files/because.ts";
import { readTextFile } from "./files/text-file.ts";
import { juno } from "./juno-command.ts";
import { verifierThreads } from "./processors.ts";
import type { Environment, Overrides } from "./settings/layers.ts";
import { type NodeConfigFile, nodeKeys, usualBatchDelayMs } from "./settings/node-keys.ts";
import { type Contradiction, type Origins, readSettings } from "./settings/read-settings.ts";
import { renderSettings } from "./settings/render-settings.ts";
import { contradictoryTargets, flawOfTls } from "./settings/url-setting.ts";

/** A checked configuration: paths are absolute, `verifier.threads` is at least 1, and `peers` are the other validators. */
export type NodeConfig = Omit<NodeConfigFile, "peer"> & {
  readonly peers: NodeConfigFile["peer"];
  /** `isBatchDelayDefault` is set if no file, variable or flag gave `batchDelayMs`. */
  readonly consensus: { readonly isBatchDelayDefault?: true };
};

/** True if the node may choose its batch delay. A program may have changed the value after it was read. */
export function isBatchDelayOpen({ batchDelayMs, isBatchDelayDefault }: NodeConfig["consensus"]): boolean {
  return isBatchDelayDefault === true && batchDelayMs === usualBatchDelayMs;
}

/** Reads and checks a node's configuration; the reason has one line for each mistake, with the key and how to correct it. */
export function readNodeConfig(file: string, env: Environment, overrides: Overrides): Checked<NodeConfig> {
  const read = readNodeSettings(file, env, overrides);
  if (!read.ok) return read;
  const { peer, verifier, ...rest } = read.value.settings;
  const threads = verifier.threads === 0 ? verifierThreads(1) : verifier.threads;
  const peers = peer.filter(({ id }) => id !== rest.node.id);
  const isBatchDelayDefault = read.value.origins.get("consensus.batchDelayMs") === "default";
  const consensus = { ...rest.consensus, ...(isBatchDelayDefault && { isBatchDelayDefault }) };
  return { ok: true, value: { ...rest, consensus, verifier: { ...verifier, threads }, peers } };
}

/** The configuration of a node whose file has only its id and name; paths are relative to the file, and there are no peers. */
export function nodeDefaults(id: number, name: string): NodeConfig {
  const tables = Object.entries(nodeKeys).flatMap(([section, { kind, settings }]) => {
    const fallbacks = Object.entries(settings).flatMap(([key, { fallback }]) =>
      fallback === undefined ? [] : [[key, fallback]],
    );
    return kind === "table" ? [[section, Object.fromEntries(fallbacks)] as const] : [];
  });
  // Every required key of a table but these two has a fallback of its type.
  const config = Object.fromEntries(tables) as Omit<NodeConfig, "peers">;
  const consensus = { ...config.consensus, isBatchDelayDefault: true } as const;
  return { ...config, node: { ...config.node, id, name }, consensus, peers: [] };
}

/** The effective settings as a TOML file in which each key has the source of its value as a comment. */
export function explainNodeConfig(file: string, env: Environment, overrides: Overrides): Checked<string> {
  const read = readNodeSettings(file, env, overrides);
  if (!read.ok) return read;
  return {
    ok: true,
    value: renderSettings(title(read.value.settings.node.name), nodeKeys, read.value.settings, read.value.origins),
  };
}

/** The configuration as a TOML file with a comment for each key; paths may be relative to the file. */
export function renderNodeConfig({ peers, ...rest }: NodeConfig): string {
  const { batchDelayMs, fairnessTimeoutMs, ...others } = rest.consensus;
  const consensus = {
    ...others,
    // In the file, the default would count as the user's own value.
    ...(!isBatchDelayOpen(rest.consensus) && { batchDelayMs }),
    // The default never applies.
    ...(fairnessTimeoutMs !== nodeKeys.consensus.settings.fairnessTimeoutMs.fallback && { fairnessTimeoutMs }),
  };
  return renderSettings(title(rest.node.name), nodeKeys, { ...rest, consensus, peer: peers });
}

function title(name: string): string {
  return `Juno: the configuration of ${name}.`;
}

type Read = { readonly settings: NodeConfigFile; readonly origins: Origins };

function readNodeSettings(file: string, env: Environment, overrides: Overrides): Checked<Read> {
  let text: string;
  try {
    text = readTextFile(file);
  } catch (error) {
    return { ok: false, reason: unreadable(error, file, `correct the path, or make a cluster with ${juno} init`) };
  }
  return readSettings<NodeConfigFile>(nodeKeys, { file, text, env, overrides }, contradictions);
}

function contradictions(settings: NodeConfigFile): readonly Contradiction[] {
  return [...contradictoryTimers(settings), ...contradictoryLimits(settings), ...contradictoryAddresses(settings)];
}

function contradictoryTimers({ consensus }: NodeConfigFile): Contradiction[] {
  const { tickMs, heartbeatMs, candidateDelayMs, fairnessTimeoutMs } = consensus;
  const [shortest, longest] = consensus.electionTimeoutMs;
  const found: Contradiction[] = [];
  const must = (holds: boolean, key: string, reason: string) => {
    if (!holds) found.push({ section: "consensus", key, reason: `must be ${reason}` });
  };
  must(heartbeatMs * 2 < shortest, "heartbeatMs", `less than half of electionTimeoutMs[0], ${shortest}`);
  must(tickMs <= heartbeatMs, "tickMs", `at most heartbeatMs, ${heartbeatMs}`);
  must(candidateDelayMs >= tickMs, "candidateDelayMs", `at least tickMs, ${tickMs}`);
  must(candidateDelayMs < shortest, "candidateDelayMs", `less than electionTimeoutMs[0], ${shortest}`);
  must(fairnessTimeoutMs > longest, "fairnessTimeoutMs", `more than electionTimeoutMs[1], ${longest}`);
  return found;
}

function contradictoryLimits({ consensus, limits }: NodeConfigFile): Contradiction[] {
  if (limits.commandsWaitingMax >= consensus.batchCommandsMax) return [];
  const reason = `must be at least [consensus] batchCommandsMax, ${consensus.batchCommandsMax}`;
  return [{ section: "limits", key: "commandsWaitingMax", reason }];
}

function contradictoryAddresses({ node, listen, peer, tls }: NodeConfigFile): Contradiction[] {
  const found: Contradiction[] = [];
  const withTls = tls !== undefined;
  for (const key of ["peers", "clients"] as const) {
    const reason = flawOfTls(listen[key], withTls);
    if (reason !== undefined) found.push({ section: "listen", key, reason });
  }
  if (listen.clients === listen.peers && !listen.peers.endsWith(":0")) {
    found.push({ section: "listen", key: "clients", reason: "must differ from the address for peers" });
  }
  found.push(...contradictoryTargets("peer", peer, withTls));
  for (const [item, { clients }] of peer.entries()) {
    const reason = clients === undefined ? undefined : flawOfTls(clients, withTls);
    if (reason !== undefined) found.push({ section: "peer", item, key: "clients", reason });
  }
  for (const [item, { id, url }] of peer.entries()) {
    if (id === node.id || url !== listen.peers) continue;
    found.push({ section: "peer", item, key: "url", reason: "must differ from this node's own address for peers" });
  }
  return found;
}
