/**
 * `juno bench peers`: Juno next to etcd, which replicates a log by Raft too, but tolerates crashes only, and to PostgreSQL with two standbys.
 * They run at the same time and get the same loads in turn, from the same driver, so that load from other processes affects both alike.
 */

import { once } from "node:events";
import { connect } from "node:http2";
import { join } from "node:path";
import { type Context, fail } from "../../cli/context.ts";
import { exitCodes } from "../../cli/exit-codes.ts";
import { Stop } from "../../cli/stop.ts";
import { floodCommand } from "../../client/flood.ts";
import { plural } from "../../wire/plural.ts";
import { at } from "../data/at.ts";
import { packageRoot } from "../data/installation.ts";
import { createJournal, type Journal } from "../data/journal.ts";
import type { Measured, RunFile } from "../data/run-file.ts";
import { ofMetric, type Row } from "../data/series.ts";
import type { Traits } from "../data/traits.ts";
import { observe } from "../experiment/observe.ts";
import type { CommonFlags, Session } from "../experiment/session.ts";
import { warmUp } from "../experiment/warm-up.ts";
import { generatorOf } from "../load/generator.ts";
import { createLatencyHistogram, recordMs } from "../load/hdr.ts";
import { keepOpen, type Load, type LoadFigures, loadFiguresOf, silenceMs } from "../load/keep-open.ts";
import type { WorkloadFlags } from "../load/load-flags.ts";
import { floodSeconds, warmUpCommands } from "../load/measure-flood.ts";
import { payloadOf, transferCall } from "../load/money-accounts.ts";
import { runOpenLoop } from "../load/open-loop.ts";
import { type Driver, demoOf, settingsOf, startDriver, type Workload, workloadOf } from "../load/workloads.ts";
import { dotPanel, type Picture, picture } from "../report/charts.ts";
import { runsTitle } from "../report/titles.ts";
import { type BenchCluster, startBenchCluster, startLoadedCluster } from "../testbed/bench-cluster.ts";
import { type Put, put, putAll } from "../testbed/peers/etcd-calls.ts";
import { type EtcdCluster, findEtcd, startEtcdCluster } from "../testbed/peers/etcd-cluster.ts";
import { hasH2load, putByH2load } from "../testbed/peers/h2load.ts";
import { findPostgres, type PostgresCluster, startPostgresCluster } from "../testbed/peers/postgres-cluster.ts";
import { type Benchmark, runBenchmark } from "./run-benchmark.ts";

export type PeersFlags = CommonFlags &
  WorkloadFlags & { readonly seconds?: number; readonly rates?: readonly number[] };

/** For `bench all`: `headlineSeconds` replaces `seconds` in the loads that the README shows. */
type PeersOptions = PeersFlags & { readonly headlineSeconds?: number };

/** In each run, a system gets a load for `leadInSeconds` unmeasured, and then for `seconds`. */
const full = { runs: 3, leadInSeconds: 3, rates: [500, 1000], seconds: floodSeconds };
const quick = { runs: 2, leadInSeconds: 0, rates: [100], seconds: 0.5 };
type Sizes = Omit<typeof full, "rates"> & { readonly rates: readonly number[]; readonly headlineSeconds?: number };

const members = 4;
const byH2load = "etcd by h2load";

/**
 * Juno's driver, and for the others as many connections as it has keys, and puts as long as its commands. With a `rate`, commands are sent
 * in an open loop.
 */
type PeerLoad = Load & {
  readonly name: string;
  readonly traits: Traits;
  readonly driver: Driver;
  readonly bytes: number;
  readonly rate?: number;
  readonly isHeadline?: boolean;
  /** Replaces the cluster that runs contracts. */
  readonly juno?: BenchCluster;
};

type Figure = { readonly metric: string; readonly unit: string; readonly value: number };

type System = BenchCluster | EtcdCluster | PostgresCluster;

type Systems = {
  readonly juno: BenchCluster;
  readonly etcd: EtcdCluster;
  readonly postgres: PostgresCluster | undefined;
};

export const peersBenchmark: Benchmark<PeersOptions> = {
  name: "peers",
  headline: /^(rate|latency p50)$/,
  measure,
  pictures,
};

/** Runs the benchmark; without etcd, says how to install it. */
export async function peers(context: Context, flags: PeersFlags): Promise<void> {
  const etcd = findEtcd();
  if (etcd.ok) await runBenchmark(context, peersBenchmark, flags);
  else fail(context, exitCodes.usage, `peers: ${etcd.reason}`);
}

async function measure(flags: PeersOptions, session: Session): Promise<Measured | undefined> {
  const version = findEtcd();
  if (!version.ok) {
    session.say(`peers: skipped, since ${version.reason}`);
    return undefined;
  }
  if (flags.workload === "balances") throw new Stop("etcd gets writes only; use --workload money or demo");
  if (workloadOf(flags).file !== undefined)
    throw new Stop("etcd cannot run your workload; use --workload money or demo");
  if (!hasH2load())
    session.say("peers: etcd is driven from Node only, without h2load (Debian: apt-get install nghttp2-client)");
  const base = flags.quick ? quick : full;
  const sizes = {
    ...base,
    runs: flags.runs ?? base.runs,
    seconds: flags.seconds ?? base.seconds,
    rates: flags.rates ?? base.rates,
    ...(flags.headlineSeconds && { headlineSeconds: flags.headlineSeconds }),
  };
  const { engine, signal } = session;
  const { keys } = workloadOf({ ...flags, workload: "money" });
  const workload = workloadOf({ ...flags, keys });
  await using etcd = await startEtcdCluster(members, signal);
  const found = findPostgres();
  if (!found.ok) session.say(`peers: without PostgreSQL, since ${found.reason}`);
  await using postgres = found.ok ? await startPostgresCluster(found.value, keys, signal) : undefined;
  await using juno = await startBenchCluster({
    set: session.set,
    journal: session.journal,
    nodes: members,
    clients: keys,
    engine,
    signal,
  });
  const loads = await loadsOf(juno, workload, flags.workload === undefined, session);
  await using store =
    flags.workload === undefined ? await startLoadedCluster({ nodes: members }, writesOf(keys), session) : undefined;
  if (store !== undefined)
    loads.push({
      name: `key-value store, ${keys} clients`,
      traits: { clients: keys },
      open: keys,
      perMessage: 1,
      juno: store,
      driver: store.driver,
      bytes: keyLength + valueLength,
    });
  // The other systems are compiled ahead of time, and need only the lead-in of each load.
  for (const load of flags.quick ? [] : loads.filter((other, i) => i === 0 || other.juno !== undefined)) {
    const floods = [{ batched: false, open: load.open }];
    await warmUp(
      { ...(load.juno ?? juno), driver: load.driver },
      { name: load.name, floods, extent: "steady" },
      session,
    );
  }
  // The demo has code of its own, which a lead-in would leave cold.
  for (const { name, driver } of flags.quick ? [] : loads.filter(({ perMessage }) => perMessage > 1))
    await warmUp(
      { ...juno, driver },
      { name, floods: [{ batched: true }], extent: { count: warmUpCommands } },
      session,
    );
  const steady = sizes.rates.map((rate, place) => ({
    ...at(loads, 0),
    name: `${at(loads, 0).name}, steady ${rate}/s`,
    traits: { ...at(loads, 0).traits, rate },
    rate,
    isHeadline: place === 0,
  }));
  const rows = await measureInTurn({ juno, etcd, postgres }, [...loads, ...steady], sizes, session);
  const settings = {
    ...settingsOf(workload),
    ...sizes,
    nodes: members,
    etcd: version.value,
    ...(found.ok && { postgres: found.value.version }),
  };
  return { settings, rows, samples: [], errors: [], notes: found.ok ? [...notes, postgresNote] : notes };
}

const valueLength = 64;

/** The example's store gets the same keys and values as the other systems. */
function writesOf(keys: number): Workload {
  const folder = join(packageRoot, "examples", "key-value");
  return {
    ...workloadOf({ workload: join(folder, "writes.mjs"), application: join(folder, "store.mjs"), keys, quick: false }),
    payload: valueLength,
  };
}

const postgresNote =
  "PostgreSQL stores the same keys and values as etcd. A commit waits until the primary and one of two standbys have synced it; nothing elects a new primary.";

const notes = [
  "etcd tolerates crash faults only, and checks no client's signature; each member syncs its log.",
  "Juno tolerates Byzantine faults: every node checks every client's signature and syncs its log, and the client waits for f+1 equal signed answers.",
  "all systems ran at the same time and got the same loads in turn, in commands of the same size; ratios are of neighbouring runs.",
  "the clients are one Node process on the same processors, so its own time limits the rates too; h2load takes less, and puts one key.",
];

/** The workload from all keys; with `andDemo`, the demo's from all keys and from one as well. */
async function loadsOf(
  cluster: BenchCluster,
  workload: Workload,
  andDemo: boolean,
  { random }: Session,
): Promise<PeerLoad[]> {
  const { keys } = workload;
  const senders = await cluster.senders(keys);
  const driverOf = (one: Workload) => startDriver(senders, one, { random, signal: cluster.signal });
  const bytes = floodCommand.length;
  const each = { open: keys, perMessage: 1 };
  const loads: PeerLoad[] = [];
  if (workload.name === "money") {
    const { length } = payloadOf(transferCall({ owners: [at(senders, 0).owner], count: workload.accounts }, 0, random));
    loads.push({
      ...each,
      name: `std/money, ${keys} clients`,
      traits: { workload: "money", clients: keys },
      driver: await driverOf(workload),
      bytes: length,
      isHeadline: true,
    });
  }
  if (workload.name === "demo" || andDemo)
    loads.push({
      ...each,
      name: `demo, ${keys} clients`,
      traits: { workload: "demo", clients: keys },
      driver: await driverOf(demoOf(keys)),
      bytes,
    });
  if (!andDemo) return loads;
  const traits = { workload: "demo", clients: 1 };
  const one = { driver: await driverOf(demoOf(1)), bytes, traits };
  // 128 puts are the most that etcd takes in a transaction by default.
  return [
    ...loads,
    {
      ...one,
      name: "demo, one client, 256 requests in flight",
      traits: { ...traits, inFlight: 256 },
      open: 256,
      perMessage: 1,
      isHeadline: true,
    },
    { ...one, name: "demo, one client, batches of 128", open: 32, perMessage: 128 },
    { ...one, name: "demo, one at a time", open: 1, perMessage: 1 },
  ];
}

async function measureInTurn(
  systems: Systems,
  loads: readonly PeerLoad[],
  sizes: Sizes,
  session: Session,
): Promise<Row[]> {
  const { runs, leadInSeconds } = sizes;
  const withH2load = hasH2load();
  const rows = session.keptRows();
  const measures = { Juno: measureJuno, etcd: measureEtcd, PostgreSQL: measurePostgres, [byH2load]: measureByH2load };
  const bar = session.bar("runs", runs);
  for (let run = 1; run <= runs; run++) {
    for (const load of session.random.shuffled(loads)) {
      const names: (keyof typeof measures)[] = ["Juno", "etcd"];
      if (withH2load && load.perMessage === 1 && load.rate === undefined) names.push(byH2load);
      if (systems.postgres !== undefined) names.push("PostgreSQL");
      const seconds = (load.isHeadline ? sizes.headlineSeconds : undefined) ?? sizes.seconds;
      const figures = new Map<string, readonly Figure[]>();
      for (const name of session.random.shuffled(names)) {
        // After a change of the load, V8 compiles other paths, in the nodes and in every system's client.
        if (leadInSeconds > 0) await measures[name](systems, load, leadInSeconds, createJournal());
        figures.set(name, await measures[name](systems, load, seconds, session.journal));
      }
      rows.push(...names.flatMap((name) => rowsOf(run, load, name, figures)));
    }
    bar(run);
  }
  const order: readonly Row["x"][] = loads.map(({ name }) => name);
  return rows.sort((a, b) => order.indexOf(a.x) - order.indexOf(b.x));
}

/** Only Juno's floods get a limit named: the other systems do not report their threads and syncs. */
function measureJuno({ juno }: Systems, load: PeerLoad, seconds: number, journal: Journal): Promise<Figure[]> {
  const cluster = load.juno ?? juno;
  if (load.rate !== undefined) return figuresOf(cluster, load, seconds, (count, key) => load.driver.send(key, count));
  const generators = [generatorOf(load.driver, cluster.signal)];
  const flood = { batched: true, open: load.open, batch: load.perMessage, seconds };
  const measurement = { name: `Juno, ${load.name}`, traits: load.traits };
  return withProcessorTime(cluster, () => observe({ ...cluster, generators }, flood, measurement, journal));
}

async function measureEtcd({ etcd }: Systems, load: PeerLoad, seconds: number): Promise<Figure[]> {
  const url = await etcd.leaderUrl();
  using opened = new DisposableStack();
  // Its calls reject with the same error.
  const open = () =>
    opened.adopt(
      connect(url).on("error", () => undefined),
      (one) => one.destroy(),
    );
  const sessions = Array.from({ length: load.driver.workload.keys }, open);
  await Promise.all(sessions.map((one) => once(one, "remoteSettings", { signal: etcd.signal })));
  const next = () => nextPut(load.bytes);
  return await figuresOf(etcd, load, seconds, (length, key) =>
    length === 1 ? put(at(sessions, key), next()) : putAll(at(sessions, key), Array.from({ length }, next)),
  );
}

function measurePostgres({ postgres }: Systems, load: PeerLoad, seconds: number): Promise<Figure[]> {
  if (postgres === undefined) throw new Error("assert: only a running system is measured");
  // A connection runs one transaction at a time, so a client with many under way needs as many connections.
  return figuresOf(postgres, load, seconds, (length, key) =>
    postgres.putAll(
      key,
      Array.from({ length }, () => nextPut(load.bytes)),
    ),
  );
}

async function measureByH2load(
  { etcd }: Systems,
  { driver, open, bytes }: PeerLoad,
  seconds: number,
): Promise<Figure[]> {
  const value = await putByH2load(etcd, nextPut(bytes), { connections: driver.workload.keys, open, seconds });
  return [{ metric: "rate", unit: "commands/s", value }];
}

/** Gives a system one load. */
function figuresOf(
  system: System,
  load: PeerLoad,
  seconds: number,
  send: (commands: number, key: number) => Promise<void>,
): Promise<Figure[]> {
  return withProcessorTime(system, () =>
    load.rate === undefined
      ? keepOpen(load, { seconds }, send, system.signal)
      : sendSteadily(load.rate, seconds, send, system.signal),
  );
}

async function withProcessorTime({ cpuMs }: System, sendLoad: () => Promise<LoadFigures>): Promise<Figure[]> {
  const cpuBefore = await cpuMs();
  const clientBefore = process.cpuUsage();
  const { commands, commandsPerSecond, p50Ms, p99Ms } = await sendLoad();
  const { user, system } = process.cpuUsage(clientBefore);
  const cpuUs = ((await cpuMs()) - cpuBefore) * 1000;
  return [
    { metric: "rate", unit: "commands/s", value: commandsPerSecond },
    { metric: "latency p50", unit: "ms", value: p50Ms },
    { metric: "latency p99", unit: "ms", value: p99Ms },
    { metric: "CPU of all members", unit: "µs/command", value: cpuUs / commands },
    { metric: "CPU of the client", unit: "µs/command", value: (user + system) / commands },
  ];
}

/** Latencies count from when a command was due. */
async function sendSteadily(
  rate: number,
  seconds: number,
  send: (commands: number, key: number) => Promise<void>,
  signal: AbortSignal,
): Promise<LoadFigures> {
  const options = { rate, seconds, drainSeconds: silenceMs / 1000, signal };
  const { answers, unanswered, refused, endedMs } = await runOpenLoop({ send: (key) => send(1, key) }, options);
  if (unanswered.length + refused > 0)
    throw new Error(`at ${rate}/s, ${plural(unanswered.length + refused, "command")} failed or got no answer`);
  const latencies = createLatencyHistogram();
  for (const { dueMs, answeredMs } of answers) recordMs(latencies, answeredMs - dueMs);
  return loadFiguresOf(answers.length, (answers.length * 1000) / endedMs, latencies);
}

/** The figures of one system, and for the others their ratios to Juno's. */
function rowsOf(
  run: number,
  { name: x, traits }: PeerLoad,
  series: string,
  all: ReadonlyMap<string, readonly Figure[]>,
): Row[] {
  return (all.get(series) ?? []).flatMap(({ metric, unit, value }, i): Row[] => {
    const own = { xName: "load", x, run, series, traits, metric, unit, value };
    if (series === "Juno") return [own];
    const ratio = (all.get("Juno")?.[i]?.value ?? Number.NaN) / value;
    return [own, { ...own, series: metric, metric: `Juno / ${series}`, unit: "times", value: ratio }];
  });
}

const keyLength = 8;
/** More than all puts under way, so that no transaction has a key twice. */
const keyCount = 100_000;
let lastKey = 0;

/** The next key with a value; together they have `bytes`. */
export function nextPut(bytes: number): Put {
  lastKey = (lastKey + 1) % keyCount;
  return { key: String(lastKey).padStart(keyLength, "0"), value: "v".repeat(bytes - keyLength) };
}

function pictures({ setup, settings, summary }: RunFile): Picture[] {
  const rates = ofMetric(summary, "rate").filter(({ traits }) => traits?.rate === undefined);
  const heading = {
    question: "How does Juno compare with systems that tolerate only crashes?",
    load: `each system gets the same floods in turn; ${runsTitle({ runs: settings.runs ?? 1 })}. The limits are Juno's`,
  };
  return [
    {
      ...picture("peers", setup, heading, [dotPanel("", rates)]),
      labelOf: ({ name }) => `"${name.replace("Juno, ", "")}"`,
    },
  ];
}
