/**
 * Founds a successor of a cluster that has lost its quorum forever: new validators, and the log, state, clients and admins of the
 * cluster before. Source: docs/operating/recovery.md.
 */
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { syncFile } from "../../ledger/copy-log.ts";
import { type History, historyToContinue } from "../../ledger/history-to-continue.ts";
import { openSurvivor, type Survivor } from "../../ledger/survivor.ts";
import { generateKeyPair, type KeyPair } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import { configurationOf } from "../../wire/configuration.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import { quorumOf } from "../../wire/quorum.ts";
import {
  type Checked,
  type Configuration,
  compareBytes,
  type Genesis,
  type VerifySignature,
} from "../../wire/types.ts";
import { because } from "../files/because.ts";
import { type ClusterLayout, nodeName } from "../files/cluster-layout.ts";
import type { InitOptions } from "../init/init-cluster.ts";
import { writeCluster } from "../init/write-cluster.ts";
import { type ContinuedState, continueState } from "./continue-state.ts";

export type RecoverOptions = Omit<InitOptions, "clients" | "admins" | "threshold" | "tls"> & {
  /** Ledgers of stopped nodes, or backups. */
  readonly ledgers: readonly string[];
  /** Of the old cluster. */
  readonly genesis: Genesis;
  /** Keys of clients and admins that get a folder in the new cluster; the others keep theirs elsewhere. */
  readonly keys: readonly KeyPair[];
  readonly verify: VerifySignature;
  readonly onProgress: (applied: number, total: number) => void;
  /** Called with the reason for each checkpoint that is refused. */
  readonly onWarning?: (text: string) => void;
};

export type Recovered = {
  readonly layout: ClusterLayout;
  /** The last entry whose effect the successor has. */
  readonly index: number;
  /** The last one of them that is known to be committed; those above it may have been. */
  readonly commitIndex: number;
  /** The number of validators whose ledgers were given, and how many honest ones show every commit. */
  readonly validators: number;
  readonly needed: number;
};

export async function recoverCluster(options: RecoverOptions): Promise<Checked<Recovered>> {
  const survivors: Survivor[] = [];
  const scratch = mkdtempSync(join(tmpdir(), "juno-recover-"));
  try {
    for (const file of options.ledgers) {
      const survivor = openSurvivor(file, options.genesis, options.verify);
      if (!survivor.ok) return survivor;
      survivors.push(survivor.value);
    }
    const history = historyToContinue(survivors);
    return history.ok ? await found(options, survivors, history.value, scratch) : history;
  } catch (error) {
    return { ok: false, reason: because(error) };
  } finally {
    for (const { close } of survivors) close();
    rmSync(scratch, { recursive: true, force: true });
  }
}

async function found(
  options: RecoverOptions,
  survivors: readonly Survivor[],
  history: History,
  scratch: string,
): Promise<Checked<Recovered>> {
  const state = continueState({ ...options, history, survivors, scratch });
  try {
    const before = state.configuration;
    const validators = Array.from({ length: options.nodes }, (_, id) => ({
      id,
      name: nodeName(id),
      ...generateKeyPair(),
    }));
    const checkpoint = join(scratch, "checkpoint");
    const genesis = await successorOf(options, { before, validators, history, state, checkpoint });
    const complete = async ({ nodes, gateway }: ClusterLayout): Promise<void> => {
      const folders = [...nodes.map(({ dir }) => dir), ...(existsSync(gateway) ? [dirname(gateway)] : [])];
      for (const dir of folders) {
        const file = join(dir, "data", "checkpoint");
        mkdirSync(dirname(file));
        copyFileSync(checkpoint, file);
        syncFile(file);
      }
    };
    const layout = await writeCluster({ ...options, complete }, genesis, [...validators, ...options.keys]);
    if (!layout.ok) return layout;
    const ids = new Set(before.validators.map(({ id }) => id));
    const shown = new Set(survivors.flatMap(({ isStore, node }) => (isStore && ids.has(node) ? node : [])));
    const value: Recovered = {
      layout: layout.value,
      index: history.end.index,
      commitIndex: history.commitIndex,
      validators: shown.size,
      needed: ids.size - quorumOf(ids.size) + 1,
    };
    return { ok: true, value };
  } finally {
    state.close();
  }
}

type Plan = {
  /** The old cluster's last configuration. */
  readonly before: Configuration;
  readonly validators: Genesis["validators"];
  readonly history: History;
  readonly state: ContinuedState;
  /** Where the state is written. */
  readonly checkpoint: string;
};

async function successorOf(
  { genesis, name = genesis.name }: RecoverOptions,
  { before, validators, history, state, checkpoint }: Plan,
): Promise<Genesis> {
  const { clients, admins, threshold, rules } = before;
  const { index, hash } = history.end;
  const replaced = [...before.validators, ...before.standbys].map(({ id, publicKey }) => ({
    role: "node",
    id,
    publicKey,
    lastIndex: index,
  }));
  const retired = [...before.retired, ...replaced].sort((a, b) => compareBytes(a.publicKey, b.publicKey));
  const members = {
    name,
    validators: validators.map(({ id, name: own, publicKey }) => ({ id, name: own, publicKey })),
    clients,
    admins,
    ...(threshold === 0 ? {} : { threshold }),
  };
  const origin = { cluster: clusterIdOf(sha256, genesis), index, hash, root: new Uint8Array(32), rules, retired };
  const root = await state.write(checkpoint, configurationOf({ ...members, origin }));
  return { ...members, origin: { ...origin, root } };
}
