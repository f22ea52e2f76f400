/** Starts clusters to measure: real node processes on this machine or on others, with a temporary folder that is removed with them. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { Stop } from "../../cli/stop.ts";
import { initCluster, sharingOf } from "../../cluster/ops/init/init-cluster.ts";
import { clusterPortsWarning } from "../../cluster/ops/init/ports-warning.ts";
import { flawOfSharedFiles } from "../../cluster/ops/launch/capacity.ts";
import { groupName, processGroups, timeoutScaleIn } from "../../cluster/ops/launch/process-groups.ts";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { readClientConfig } from "../../config/client-config.ts";
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { readKeyFile } from "../../config/files/key-file.ts";
import type { Layout } from "../../config/layouts.ts";
import { flawOfOpenFiles } from "../../config/open-files.ts";
import { usualBatchDelayMs } from "../../config/settings/node-keys.ts";
import { sharingText } from "../../config/shared-processors.ts";
import { isThroughLeader } from "../../consensus/votes.ts";
import type { EngineName } from "../../pools/engine.ts";
import type { Checked } from "../../wire/types.ts";
import { at } from "../data/at.ts";
import { moduleFile } from "../data/installation.ts";
import type { ClusterRecord, Journal } from "../data/journal.ts";
import { mustHave } from "../data/must-have.ts";
import { labelled } from "../data/series.ts";
import { nameOf, type WithTraits } from "../data/traits.ts";
import type { Target } from "../load/measure-flood.ts";
import { ownerOf } from "../load/money-accounts.ts";
import type { RunContext } from "../load/run-context.ts";
import { type DriverOptions, type Sender, startDriver, type Workload } from "../load/workloads.ts";
import { type Logged, type Machine, machineAt, type NodeReading } from "./machine.ts";
import { removeDefaults, rulesKnownTo } from "./other-checkout.ts";
import { untilStored } from "./until-stored.ts";
import { endedTerms } from "./watch-nodes.ts";

export type Host = { readonly address: string; readonly enter: readonly string[]; readonly machine?: Machine };

export type BenchClusterOptions = WithTraits & {
  /** Gets the cluster's layout, its changes of the leader, and its nodes' logs. */
  readonly journal?: Journal | undefined;
  readonly nodes: number;
  /** The last so many nodes never start. */
  readonly down?: number;
  readonly engine: EngineName;
  /** Verifying threads of each node; as `juno init` chooses unless given. */
  readonly threads?: number | undefined;
  /** Each node starts the threads that it would have on a machine with so many. */
  readonly processors?: number | undefined;
  /** 1 unless given. */
  readonly clients?: number;
  /** Further clients after these, which send no load. */
  readonly spareClients?: number;
  /** Adds the configuration of a gateway, and one more client for it. */
  readonly gateway?: boolean;
  /** As each node chooses unless given. */
  readonly layout?: Layout | undefined;
  /** The number of processes that the nodes share. Stopping a node then stops its neighbours. */
  readonly processes?: number | undefined;
  /** The user's settings of each node, as KEY=VALUE. */
  readonly set: readonly string[];
  readonly application?: string | undefined;
  /** Replaces each client's limit of commands in flight. */
  readonly openMax?: number | undefined;
  /** Of the clients; as the library chooses unless given. */
  readonly signingThreads?: number | undefined;
  /** The `timeoutScale` that the delays of its links need. The user's own timeouts override it. */
  readonly networkScale?: number;
  /** The first port on `hosts`. */
  readonly basePort?: number | undefined;
  /** Settings that the measurement depends on. */
  readonly settings?: readonly string[];
  /** The senders are clients of this checkout. */
  readonly clientCheckout?: string;
  /** Runs the nodes of this checkout, with their own defaults. */
  readonly nodesCheckout?: string | undefined;
  /** For each node its address, and the command that enters its network or the machine that runs it. */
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
  readonly readings: () => Promise<NodeReading[]>;
  readonly pids: readonly number[];
  /** Its entry in the journal. */
  readonly record: ClusterRecord;
  /** Waits for a leader that most nodes follow. */
  readonly leader: () => Promise<number>;
  /** Sends a node a signal that ends it; returns the time of the signal, on the clock of `performance.now`. */
  readonly kill: (node: number, by: "SIGKILL" | "SIGTERM") => number;
  /** Stops a node and starts it again, as this checkout if one is given. Returns the seconds from its start until it listens. */
  readonly restart: (node: number, checkout?: string) => Promise<number>;
  /** Stops a node once it has stored its commits, audits its log, and counts each client's commands after a log index. */
  readonly audit: (node: number, after: number) => Promise<Logged[]>;
  /** Stops all processes and removes the folder; may be called again. */
  readonly stop: () => Promise<void>;
};

const leaderWithinMs = 120_000;
/** Several election timeouts, before they are scaled. */
const electionWithinMs = 10_000;

/** Creates and starts a cluster, and waits for its leader; cleans up if that fails. */
export async function startBenchCluster(options: BenchClusterOptions): Promise<BenchCluster> {
  options.signal.throwIfAborted();
  if (options.hosts?.[0]?.machine === undefined)
    requireOpenFiles({ nodes: options.nodes, clients: options.clients ?? 1, processes: options.processes });
  await using cleaning = new AsyncDisposableStack();
  const dir = mkdtempSync(join(tmpdir(), "juno-bench-"));
  cleaning.defer(() => rmSync(dir, { recursive: true, force: true }));
  const layout = mustHave(await initFiles(dir, options));
  if (options.basePort !== undefined) process.stderr.write(clusterPortsWarning(layout));
  await options.prepare?.(layout);
  if (options.nodesCheckout !== undefined) removeDefaults(layout);
  const cluster = cleaning.use(runCluster(layout, options));
  await cluster.leader();
  let first = await cluster.statuses();
  // A quorum can elect its leader before the last node has chosen its layout.
  while (first.some(({ starting }) => starting !== undefined)) {
    await sleep(100, undefined, { signal: cluster.signal });
    first = await cluster.statuses();
  }
  const record: ClusterRecord = {
    name: nameOf(options.traits),
    traits: options.traits,
    layouts: [...new Set(first.map((status) => status.layout ?? "unknown"))].sort(),
    timeoutScale: mustHave(readClientConfig(at(layout.clients, 0).config, {}, {})).client.timeoutScale ?? 1,
    ...roundsOf(first, options.nodes),
    ...(options.processes && { processes: options.processes }),
    elections: 0,
    handOvers: 0,
  };
  options.journal?.clusters.push(record);
  let isCounted = false;
  const countTerms = async (): Promise<void> => {
    if (isCounted || options.journal === undefined || cluster.signal.aborted) return;
    isCounted = true;
    const all = [...first, ...(await cluster.statuses().catch(() => []))];
    record.elections = endedTerms(all, "failed") - endedTerms(first, "failed");
    record.handOvers = endedTerms(all, "planned") - endedTerms(first, "planned");
  };
  cleaning.defer(countTerms);
  // An audit stops a node. Next to a faulty one, that can cause elections that belong to no measurement.
  const audit: BenchCluster["audit"] = (...parameters) => countTerms().then(() => cluster.audit(...parameters));
  const kept = cleaning.move();
  const stop = (): Promise<void> => kept.disposeAsync();
  return { ...cluster, audit, record, pids: first.map(({ pid }) => pid), stop, [Symbol.asyncDispose]: stop };
}

function roundsOf(
  statuses: readonly NodeStatus[],
  validators: number,
): Pick<ClusterRecord, "voting" | "batchDelaysMs"> {
  const voting = statuses
    .map(({ throughLeaderFrom }) => throughLeaderFrom)
    .filter((from) => from !== undefined)
    .map((from) => (isThroughLeader(from, validators) ? "through the leader" : "to all"));
  const delays = statuses.map(({ batchDelayMs }) => batchDelayMs).filter((ms) => ms !== undefined);
  return { voting: [...new Set(voting)], batchDelaysMs: [...new Set(delays)] };
}

type Connections = {
  readonly nodes: number;
  readonly clients: number;
  readonly hasRelays?: boolean;
  readonly generators?: number | undefined;
  readonly processes?: number | undefined;
};

/** Node.js itself has about so many files open. */
const ownFiles = 32;
/** And so many for the event loop of each further thread. */
const threadFiles = 4;

/** The files that the benchmark's process opens. Each client connects to each node, and a relay has both ends of a connection. */
export function openFilesOf({ nodes, clients, hasRelays, generators = 0 }: Connections): number {
  return ownFiles + threadFiles * generators + nodes * (clients + 2) + (hasRelays ? 2 * nodes * (clients + nodes) : 0);
}

export function requireOpenFiles(connections: Connections): void {
  const purpose = `connecting ${connections.clients} clients to a cluster of ${connections.nodes}`;
  const flaw = flawOfOpenFiles(purpose, openFilesOf(connections), "use fewer --keys or --nodes");
  if (flaw !== undefined) throw new Error(flaw);
  const { nodes, processes = nodes, clients } = connections;
  const ofNodes = flawOfSharedFiles(nodes, processes, clients);
  if (ofNodes !== undefined) throw new Error(ofNodes);
}

/** Starts a cluster with a client for each key of the workload, and prepares its ledger. */
export async function startLoadedCluster(
  options: Omit<BenchClusterOptions, "clients" | "engine" | "signal" | "set">,
  workload: Workload,
  {
    engine,
    signal,
    random,
    set,
    journal,
    bar,
  }: Pick<RunContext, "signal" | "random"> &
    Pick<DriverOptions, "bar"> &
    Pick<BenchClusterOptions, "journal" | "set" | "engine">,
): Promise<BenchCluster & Target> {
  await using cleaning = new AsyncDisposableStack();
  const cluster = cleaning.use(
    await startBenchCluster({
      ...options,
      application: workload.application,
      clients: workload.keys,
      engine,
      signal,
      set,
      journal,
    }),
  );
  const senders = await cluster.senders(workload.keys);
  const driver = await startDriver(senders, workload, { ...options, random, bar, signal: cluster.signal });
  cleaning.move();
  return { ...cluster, driver };
}

async function initFiles(dir: string, options: BenchClusterOptions): Promise<Checked<ClusterLayout>> {
  const { nodes, clients = 1, engine, threads, gateway = false, hosts, basePort } = options;
  const application = options.application === undefined ? {} : { application: options.application };
  const where = hosts === undefined ? { basePort: 0 } : { hosts: hosts.map(({ address }) => address) };
  const usual = sharingOf({ nodes, ...where })?.timeoutScale ?? 1;
  const needed = Math.max(usual, options.processes === undefined ? 1 : timeoutScaleIn(nodes, options.processes));
  const timeoutScale = chooseScale(options, needed) ?? (needed > usual ? needed : undefined);
  const sharing = sharingOf({ nodes, timeoutScale, ...where });
  if (sharing !== undefined)
    process.stderr.write(`${sharingText({ ...sharing, layout: options.layout ?? sharing.layout })}\n`);
  return initCluster({
    tls: false,
    timeoutScale,
    dir,
    nodes,
    clients: clients + (options.spareClients ?? 0),
    engine,
    gateway,
    ...where,
    ...application,
    ...(options.nodesCheckout !== undefined && { rules: await rulesKnownTo(options.nodesCheckout) }),
    ...(basePort && { basePort }),
    ...(threads !== undefined && { threads }),
  });
}

/** The `timeoutScale` of nodes and clients; undefined leaves the choice to `juno init`, which takes `usual`. */
function chooseScale({ set, networkScale = 1 }: BenchClusterOptions, usual: number): number | undefined {
  const given = (key: string) => set.findLast((setting) => setting.startsWith(`consensus.${key}=`))?.split("=")[1];
  if (given("timeoutScale") !== undefined) return Number(given("timeoutScale"));
  if (given("electionTimeoutMs") !== undefined || networkScale <= usual) return undefined;
  process.stderr.write(
    `For these round trips, nodes and clients run with timeoutScale ${networkScale}. To change it: --set consensus.timeoutScale=N\n`,
  );
  return networkScale;
}

/** Throws if the user sets something else than the measurement needs. */
function nodeSettingsOf({
  layout,
  processes,
  threads,
  settings = [],
  set,
  networkScale = 1,
}: BenchClusterOptions): string[] {
  const needed = [
    ...(layout ? [`threads.layout=${layout}`] : []),
    ...(threads ? [`verifier.threads=${threads}`] : []),
    ...settings,
  ];
  for (const one of needed) {
    const other = set.find((given) => given !== one && given.split("=")[0] === one.split("=")[0]);
    if (other !== undefined) throw new Stop(`this measurement runs with ${one}; leave out ${other}`);
  }
  const quiet = set.some((one) => one.startsWith("log.level=")) ? [] : ["log.level=warn"];
  // Nodes that share processors would add two long hops to a round, and overlap fewer rounds. Distant machines never choose that.
  const distant =
    networkScale > 1 ? ["consensus.votesThroughLeader=never", `consensus.batchDelayMs=${usualBatchDelayMs}`] : [];
  const rounds = distant.filter((setting) => !set.some((given) => given.split("=")[0] === setting.split("=")[0]));
  // Also for a node that is alone in its process.
  const shared = processes === undefined ? [] : ["threads.layout=single"];
  return [...new Set([...quiet, ...rounds, ...needed, ...set, ...shared])];
}

function runCluster(layout: ClusterLayout, options: BenchClusterOptions): Omit<BenchCluster, "pids" | "record"> {
  const broken = new AbortController();
  const signal = AbortSignal.any([options.signal, broken.signal]);
  const [here, settings] = [machineAt(layout.dir, signal), nodeSettingsOf(options)];
  const nodes = layout.nodes.map(({ name }, id) => ({ name, machine: here, enter: [], ...options.hosts?.[id] }));
  const groups = processGroups([...nodes.keys()].slice(0, nodes.length - (options.down ?? 0)), options.processes);
  const groupOf = (id: number): readonly number[] => groups.find((group) => group.includes(id)) ?? [id];
  const namesOf = (id: number): string[] => groupOf(id).map((member) => at(nodes, member).name);
  /** The ends of the nodes that are meant to run. */
  const running = new Map<number, Promise<void>>();
  const start = (id: number, checkout = options.nodesCheckout): void => {
    const { machine, enter } = at(nodes, id);
    const onEnd = (error: unknown): void => {
      if (running.get(id) === ended) broken.abort(error);
    };
    const [name = "", ...neighbours] = namesOf(id);
    const ended = machine
      .run(name, { settings, enter, checkout, neighbours, processors: options.processors })
      .then((reason) => onEnd(new Error(reason)), onEnd);
    for (const member of groupOf(id)) running.set(member, ended);
  };
  const end = (id: number, by: "SIGKILL" | "SIGTERM"): Promise<void> => {
    for (const member of groupOf(id)) running.delete(member);
    const { machine } = at(nodes, id);
    // A host that cannot be reached stops its nodes by itself.
    return machine.stop(at(namesOf(id), 0), by).catch(() => undefined);
  };
  /** The first node of each process stands for it. */
  const firsts = groups.map((group) => at(group, 0));
  const alive = () => nodes.filter((_, id) => running.has(id));
  const statuses = (): Promise<NodeStatus[]> => Promise.all(alive().map(({ name, machine }) => machine.status(name)));
  const senders: Sender[] = [];
  const stop = async (): Promise<void> => {
    await Promise.all(senders.map(({ client }) => client.close()));
    await Promise.all(firsts.map((id) => end(id, "SIGTERM")));
    const logs = firsts.map((id) => ({ ...at(nodes, id), title: groupName(namesOf(id)) }));
    for (const { name, title, machine } of [...logs, { name: "gateway", title: "gateway", machine: here }]) {
      const text = await machine.log(name).catch(() => undefined);
      if (text !== undefined) options.journal?.logs.push({ name: labelled(nameOf(options.traits), title), text });
    }
  };
  for (const id of firsts) start(id);
  return {
    layout,
    signal,
    senders: async (count) => {
      senders.push(...(await connectSenders(layout, count, options)));
      return senders;
    },
    statuses,
    cpuMs: async () => {
      const processes = firsts.filter((id) => running.has(id)).map((id) => at(nodes, id));
      const times = await Promise.all(processes.map(({ name, machine }) => machine.cpuMs(name)));
      return times.reduce((sum, ms) => sum + ms, 0);
    },
    readings: () => Promise.all(alive().map(({ name, machine }) => machine.reading(name))),
    leader: () => untilLed(statuses, signal, options),
    kill: (node, by) => {
      void end(node, by);
      return performance.now();
    },
    restart: async (node, version) => {
      await end(node, "SIGTERM");
      const startedAt = performance.now();
      start(node, version);
      await untilStarted(at(nodes, node), signal);
      const seconds = (performance.now() - startedAt) / 1000;
      await untilLed(statuses, signal, options);
      return seconds;
    },
    audit: async (id, after) => {
      const { name, machine } = at(nodes, id);
      await untilStored(() => machine.status(name), signal);
      await end(id, "SIGTERM");
      return machine.audit(name, after);
    },
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

async function untilStarted(
  { name, machine }: { readonly name: string; readonly machine: Machine },
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    const status = await machine.status(name).catch(() => undefined);
    if (status !== undefined && status.starting === undefined) return;
    await sleep(20, undefined, { signal });
  }
}

/** Waits for a leader that most nodes follow; nodes that do not answer yet are ignored. */
async function untilLed(
  statuses: () => Promise<NodeStatus[]>,
  signal: AbortSignal,
  { networkScale = 1 }: BenchClusterOptions,
): Promise<number> {
  const withinMs = Math.max(leaderWithinMs, networkScale * electionWithinMs);
  const deadline = performance.now() + withinMs;
  for (;;) {
    signal.throwIfAborted();
    const found = await statuses().then(leaderOf, () => undefined);
    if (found !== undefined) return found;
    if (performance.now() > deadline)
      throw new Error(`no leader within ${withinMs / 1000} s; check that the nodes can reach each other`);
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

/**
 * Connects a cluster's first clients; `openMax` replaces their limit of commands under way. Reads the genesis once, since checking all its
 * keys for each of hundreds of clients takes many seconds.
 */
export async function connectSenders(
  layout: ClusterLayout,
  count: number,
  {
    clientCheckout,
    openMax,
    signingThreads,
  }: Pick<BenchClusterOptions, "clientCheckout" | "openMax" | "signingThreads">,
): Promise<Sender[]> {
  const file = pathToFileURL(moduleFile("client/client", clientCheckout));
  const { connect, scaledLimits }: typeof import("../../client/client.ts") = await import(file.href);
  const { genesis } = mustHave(readGenesisFile(layout.genesis));
  const signing = signingThreads === undefined ? {} : { signingThreads };
  return Promise.all(
    layout.clients.slice(0, count).map(async ({ config }) => {
      const { client, nodes: urls } = mustHave(readClientConfig(config, {}, {}));
      const { publicKey, secretSeed } = mustHave(readKeyFile(client.key, client.passphraseCommand));
      const limits = {
        ...(client.timeoutScale && scaledLimits(client.timeoutScale)),
        ...(openMax !== undefined && { requestsMax: openMax }),
      };
      return {
        client: await connect({ genesis, client: client.id, secretSeed, urls, limits, ...signing }),
        owner: ownerOf(publicKey),
      };
    }),
  );
}
