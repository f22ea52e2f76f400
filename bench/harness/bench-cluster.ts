/** Starts clusters to measure: real node processes on the loopback, in a temporary folder that is removed with them. */

import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { nodeEnvironment } from "../../cluster/ops/launch/node-environment.ts";
import { launchedMark } from "../../cluster/ops/launch/stop-signals.ts";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { readStatus } from "../../cluster/status/read-status.ts";
import { readClientConfig } from "../../config/client-config.ts";
import { type ClusterLayout, findCluster } from "../../config/files/cluster-layout.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { readKeyFile } from "../../config/files/key-file.ts";
import type { Layout } from "../../config/layouts.ts";
import type { EngineName } from "../../pools/engine.ts";
import type { Checked } from "../../wire/types.ts";
import { junoEntry, moduleFile, ownRoot } from "./installation.ts";
import type { Target } from "./measure-flood.ts";
import { hasMoney, ownerOf } from "./money-accounts.ts";
import type { Session } from "./session.ts";
import { processUs, threadsObstacle } from "./thread-times.ts";
import { at, type Sender, startDriver, type Workload } from "./workloads.ts";

export type Host = { readonly address: string; readonly enter: readonly string[] };

export type BenchClusterOptions = {
  /** 1 to 32. */
  readonly nodes: number;
  readonly engine: EngineName;
  /** Verifying threads of each node; as `juno init` chooses unless given. */
  readonly threads?: number | undefined;
  /** 1 unless given. */
  readonly clients?: number;
  /** Adds the configuration of a gateway, and one more client for it. */
  readonly gateway?: boolean;
  /** As each node chooses unless given. */
  readonly layout?: Layout | undefined;
  /** Further settings of each node, as for `--set`. */
  readonly settings?: readonly string[];
  /** Runs the nodes and clients of this checkout, with rules that have std/money if it knows them. */
  readonly checkout?: string;
  /** For each node its address, and the command that enters its network. */
  readonly hosts?: readonly Host[];
  /** May change the cluster's files before the nodes start. */
  readonly prepare?: (layout: ClusterLayout) => Promise<void>;
  /** Stops waiting for the cluster to start; the caller must stop a started cluster in any case. */
  readonly signal: AbortSignal;
};

export type BenchCluster = AsyncDisposable & {
  readonly layout: ClusterLayout;
  /** Aborts when the measurement is cancelled, or when a node ends by itself; the reason says which. */
  readonly signal: AbortSignal;
  /** Connects the first `count` clients, once; they close with the cluster at the latest. */
  readonly senders: (count: number) => Promise<Sender[]>;
  /** Status of all running nodes; rejects if one does not answer within 10 s. */
  readonly statuses: () => Promise<NodeStatus[]>;
  /** Processor milliseconds of all running nodes, since their start. */
  readonly cpuMs: () => Promise<number>;
  readonly pids: readonly number[];
  /** Waits for a leader that most nodes follow. */
  readonly leader: () => Promise<number>;
  /** Sends a node a signal that ends it; returns the time of the signal, on the clock of `performance.now`. */
  readonly kill: (node: number, by: "SIGKILL" | "SIGTERM") => number;
  /** Stops a node and starts it again, as this checkout if one is given. Returns the seconds from its start until it listens. */
  readonly restart: (node: number, checkout?: string) => Promise<number>;
  /** Stops all processes and removes the folder; may be called again. */
  readonly stop: () => Promise<void>;
};

const leaderWithinMs = 120_000;
/** A node that takes longer to stop is killed. */
const stopMs = 10_000;

/** Creates and starts a cluster, and waits for its leader; cleans up if that fails. */
export async function startBenchCluster(options: BenchClusterOptions): Promise<BenchCluster> {
  options.signal.throwIfAborted();
  await using cleaning = new AsyncDisposableStack();
  const dir = mkdtempSync(join(tmpdir(), "juno-bench-"));
  cleaning.defer(() => rmSync(dir, { recursive: true, force: true }));
  const layout = mustHave(await initFiles(dir, options));
  await options.prepare?.(layout);
  const cluster = cleaning.use(runCluster(layout, options));
  await cluster.leader();
  // Clusters of version 0.2 begin with rules 1, and do not report their rules.
  const needsRules = options.checkout !== undefined && hasMoney(options.checkout);
  if (needsRules && (await cluster.statuses()).some(({ rules = 1 }) => rules === 1))
    await runJuno(options, ["rules", "2", "--dir", dir]);
  cleaning.move();
  return cluster;
}

/** Starts a cluster with a client for each key of the workload, and prepares its ledger. */
export async function startLoadedCluster(
  options: Omit<BenchClusterOptions, "clients" | "engine" | "signal">,
  workload: Workload,
  { engine, signal, random }: Pick<Session, "engine" | "signal" | "random">,
): Promise<BenchCluster & Target> {
  await using cleaning = new AsyncDisposableStack();
  const cluster = cleaning.use(await startBenchCluster({ ...options, clients: workload.keys, engine, signal }));
  const senders = await cluster.senders(workload.keys);
  const driver = await startDriver(senders, workload, { ...options, random, signal: cluster.signal });
  cleaning.move();
  return { ...cluster, driver };
}

async function initFiles(dir: string, options: BenchClusterOptions): Promise<Checked<ClusterLayout>> {
  const { nodes, clients = 1, engine, threads, gateway = false, hosts, checkout = ownRoot } = options;
  if (checkout === ownRoot) {
    const where = hosts === undefined ? { basePort: 0 } : { hosts: hosts.map(({ address }) => address) };
    return initCluster({ dir, nodes, clients, engine, gateway, ...where, ...(threads !== undefined && { threads }) });
  }
  const flags = Object.entries({ dir, nodes, clients, engine, "base-port": 0 });
  await runJuno(options, ["init", ...flags.flatMap(([name, value]) => [`--${name}`, String(value)])]);
  return findCluster(dir);
}

async function runJuno({ checkout, signal }: BenchClusterOptions, args: readonly string[]): Promise<void> {
  const env = environmentWithoutSettings();
  await promisify(execFile)(process.execPath, [junoEntry(checkout), ...args], { signal, env });
}

export function mustHave<Value>(outcome: Checked<Value>): Value {
  if (!outcome.ok) throw new Error(outcome.reason);
  return outcome.value;
}

function runCluster(layout: ClusterLayout, options: BenchClusterOptions): BenchCluster {
  const { signal: given, checkout } = options;
  const broken = new AbortController();
  const signal = AbortSignal.any([given, broken.signal]);
  const started: ChildProcess[] = [];
  const start = (id: number, version = checkout): ChildProcess => {
    const child = spawnNode(layout, id, { ...options, ...(version && { checkout: version }) }, (error) => {
      if (children[id] === child && stopping === undefined && !given.aborted) broken.abort(error);
    });
    started.push(child);
    return child;
  };
  /** Undefined for a node that was killed on purpose. */
  const children: (ChildProcess | undefined)[] = layout.nodes.map((_, id) => start(id));
  const senders: Sender[] = [];
  let stopping: Promise<void> | undefined;

  function statuses(): Promise<NodeStatus[]> {
    const running = layout.nodes.filter((_, id) => children[id] !== undefined);
    return Promise.all(
      running.map(async (node) => {
        const status = await readStatus(join(node.dir, "data"), 10_000, "brief");
        if (!status.ok) throw new Error(status.reason);
        return status.value;
      }),
    );
  }

  async function stop(): Promise<void> {
    await Promise.all(senders.map(({ client }) => client.close()));
    await Promise.all(started.map(endChild));
    rmSync(layout.dir, { recursive: true, force: true });
  }

  const stopOnce = (): Promise<void> => {
    stopping ??= stop();
    return stopping;
  };
  return {
    layout,
    signal,
    senders: async (count) => {
      senders.push(...(await connectSenders(layout, count, { checkout })));
      return senders;
    },
    statuses,
    // Asking disturbs a node: before 0.3 it may hash its whole state for the answer.
    cpuMs: async () =>
      threadsObstacle() === undefined
        ? children.reduce((sum, child) => sum + (child?.pid === undefined ? 0 : processUs(child.pid) / 1000), 0)
        : (await statuses()).reduce((sum, { cpuMs }) => sum + cpuMs, 0),
    pids: started.flatMap(({ pid }) => pid ?? []),
    leader: () => untilLed(statuses, signal),
    kill: (node, by) => {
      const child = children[node];
      if (child === undefined) throw new Error(`node ${node} does not run`);
      children[node] = undefined;
      child.kill(by);
      return performance.now();
    },
    restart: async (node, version) => {
      const child = children[node];
      children[node] = undefined;
      if (child !== undefined) await endChild(child);
      const startedAt = performance.now();
      children[node] = start(node, version);
      await untilStarted(join(at(layout.nodes, node).dir, "data"), signal);
      const seconds = (performance.now() - startedAt) / 1000;
      await untilLed(statuses, signal);
      return seconds;
    },
    stop: stopOnce,
    [Symbol.asyncDispose]: stopOnce,
  };
}

/** `onEnd` gets the reason when the process ends, or cannot start. */
function spawnNode(
  layout: ClusterLayout,
  id: number,
  options: BenchClusterOptions,
  onEnd: (error: Error) => void,
): ChildProcess {
  const { checkout, hosts, settings = [] } = options;
  const { name, config } = at(layout.nodes, id);
  const all = [
    "log.level=warn",
    ...(options.layout === undefined ? [] : [`threads.layout=${options.layout}`]),
    ...settings,
  ];
  const command = [...(hosts?.[id]?.enter ?? []), process.execPath, junoEntry(checkout), "start", "--config", config];
  const log = join(layout.dir, `${name}.log`);
  const child = spawnLogged([...command, ...all.flatMap((one) => ["--set", one])], log);
  child.once("exit", (code, by) => {
    const last = readFileSync(log, "utf8").trimEnd().split("\n").at(-1);
    onEnd(new Error(`${name} ended by itself (${by ?? code}): ${last ?? ""}`));
  });
  return child.once("error", onEnd);
}

async function untilStarted(dataFolder: string, signal: AbortSignal): Promise<void> {
  for (;;) {
    const status = await readStatus(dataFolder, 10_000, "brief");
    if (status.ok && status.value.starting === undefined) return;
    await sleep(20, undefined, { signal });
  }
}

/** Waits for a leader that most nodes follow; nodes that do not answer yet are ignored. */
export async function untilLed(statuses: () => Promise<NodeStatus[]>, signal: AbortSignal): Promise<number> {
  const deadline = performance.now() + leaderWithinMs;
  for (;;) {
    signal.throwIfAborted();
    const found = await statuses().then(leaderOf, () => undefined);
    if (found !== undefined) return found;
    if (performance.now() > deadline) throw new Error(`no leader within ${leaderWithinMs / 1000} s`);
    await sleep(50);
  }
}

/** The leader of the newest term, if most nodes follow it. */
function leaderOf(statuses: readonly NodeStatus[]): number | undefined {
  const [newest] = statuses.filter(({ role }) => role === "leader").sort((a, b) => b.term - a.term);
  if (newest === undefined) return undefined;
  const agreed = statuses.filter(({ leader, term }) => leader === newest.id && term === newest.term);
  return agreed.length * 2 > statuses.length ? newest.id : undefined;
}

/** Settings from the environment would override the configuration file, unseen in the reported setup. */
export function environmentWithoutSettings(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("JUNO_")));
}

/** Starts a node or a gateway, whose messages go to a file. */
export function spawnLogged([program = "", ...args]: readonly string[], logFile: string): ChildProcess {
  const log = openSync(logFile, "a");
  try {
    // Nodes stop when this pipe closes, also if this process dies.
    return spawn(program, args, {
      stdio: ["pipe", "ignore", log],
      env: { ...nodeEnvironment, ...environmentWithoutSettings(), ...launchedMark },
    });
  } finally {
    closeSync(log);
  }
}

/** Stops a process that was started here, and waits for its end. */
export async function endChild(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null || child.pid === undefined) return;
  const ended = once(child, "exit");
  child.kill("SIGTERM");
  const late = setTimeout(() => child.kill("SIGKILL"), stopMs);
  await ended;
  clearTimeout(late);
}

/**
 * Connects a cluster's first clients; `openMax` replaces their limit of commands under way. Reads the genesis once, since checking all its
 * keys for each of hundreds of clients takes many seconds.
 */
export async function connectSenders(
  layout: ClusterLayout,
  count: number,
  { checkout, openMax }: { readonly checkout?: string | undefined; readonly openMax?: number | undefined },
): Promise<Sender[]> {
  const file = pathToFileURL(moduleFile("client/client", checkout));
  const { connect }: typeof import("../../client/client.ts") = await import(file.href);
  const { genesis } = mustHave(readGenesisFile(layout.genesis));
  const limits = openMax === undefined ? {} : { requestsMax: openMax };
  return Promise.all(
    layout.clients.slice(0, count).map(async ({ config }) => {
      const { client, nodes: urls } = mustHave(readClientConfig(config, {}, {}));
      const { publicKey, secretSeed } = mustHave(readKeyFile(client.key, client.passphraseCommand));
      return {
        client: await connect({ genesis, client: client.id, secretSeed, urls, limits }),
        owner: ownerOf(publicKey),
      };
    }),
  );
}
