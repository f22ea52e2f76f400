/**
 * `juno bench peers`: Juno next to etcd, which replicates a log by Raft too, but tolerates crashes only, and to PostgreSQL with two standbys.
 * They get one load at a time, in short turns from the same driver. Each turn gives a ratio, which the machine's changing speed affects less than a rate.
 */

import { join } from "node:path";
import { type Context, fail } from "../../cli/context.ts";
import { exitCodes } from "../../cli/exit-codes.ts";
import { at } from "../data/at.ts";
import { type PeerLoadName, peerLoadNames } from "../data/axes.ts";
import { packageRoot } from "../data/installation.ts";
import { createJournal } from "../data/journal.ts";
import type { Measured, RunFile } from "../data/run-file.ts";
import { type Figure, ofMetric, type Row } from "../data/series.ts";
import { nameOf, type Traits } from "../data/traits.ts";
import { runExperiment } from "../experiment/run-experiment.ts";
import type { CommonFlags, Session } from "../experiment/session.ts";
import type { Treatment } from "../experiment/treatment.ts";
import type { WorkloadFlags } from "../load/load-flags.ts";
import { demoOf, settingsOf, type Workload, workloadOf } from "../load/workloads.ts";
import { dotPanel, type Picture, picture } from "../report/charts.ts";
import { isFlood, peerTables, ratioMetric } from "../report/peer-tables.ts";
import { runsTitle } from "../report/titles.ts";
import { findEtcd } from "../testbed/peers/etcd-cluster.ts";
import { hasH2load } from "../testbed/peers/h2load.ts";
import { findPostgres, type Postgres } from "../testbed/peers/postgres-cluster.ts";
import {
  byH2load,
  measures,
  members,
  type PeerLoad,
  type PeersSubject,
  type Systems,
  systemsByWorkload,
  valueLength,
} from "./peers/systems.ts";
import { type Benchmark, runBenchmark } from "./run-benchmark.ts";

export type PeersFlags = CommonFlags &
  WorkloadFlags & {
    readonly seconds?: number;
    readonly rates?: readonly number[];
    readonly only?: readonly PeerLoadName[];
  };

/**
 * In each run, a system gets a load for `leadInSeconds` unmeasured, and then for `seconds`. After another system's turn, it is a quarter
 * slower for about two seconds. In the first run, V8 also has to compile its client.
 */
const full = { runs: 5, firstLeadInSeconds: 5, leadInSeconds: 2, rates: [500, 1000], seconds: 5 };
const quick = { runs: 2, firstLeadInSeconds: 0, leadInSeconds: 0, rates: [100], seconds: 0.5 };

type SystemName = keyof typeof measures;

export const peersBenchmark: Benchmark<PeersFlags> = { name: "peers", headline: peerTables, measure, pictures };

/** `juno bench all` saves its run of the load `batches` under this name. */
export const batchesBenchmark: Benchmark<PeersFlags> = { ...peersBenchmark, name: "batches" };

/** Runs the benchmark; without etcd, says how to install it. */
export async function peers(context: Context, flags: PeersFlags): Promise<void> {
  const etcd = findEtcd();
  if (etcd.ok) await runBenchmark(context, peersBenchmark, flags);
  else fail(context, exitCodes.usage, `peers: ${etcd.reason}`);
}

async function measure(flags: PeersFlags, session: Session): Promise<Measured | undefined> {
  const version = findEtcd();
  if (!version.ok) {
    session.say(`peers: skipped, since ${version.reason}`);
    return undefined;
  }
  if (!hasH2load())
    session.say("peers: etcd is driven from Node only, without h2load (Debian: apt-get install nghttp2-client)");
  const { rates: usualRates, ...base } = flags.quick ? quick : full;
  const { rates = usualRates } = flags;
  const sizes = { ...base, runs: flags.runs ?? base.runs, seconds: flags.seconds ?? base.seconds };
  const { keys } = workloadOf({ ...flags, workload: "money" });
  const workload = workloadOf({ ...flags, keys });
  const found = findPostgres();
  if (!found.ok) session.say(`peers: without PostgreSQL, since ${found.reason}`);
  const postgres = found.ok ? found.value : undefined;
  const { only = peerLoadNames } = flags;
  const loads = loadsOf(workload, flags.workload === undefined, rates).filter(({ name }) => only.includes(name));
  // A connection runs one transaction at a time. So for PostgreSQL, the load `in-flight` would only repeat the load `clients`.
  const postgresFor = ({ name }: PeerLoad): Postgres | undefined => (name === "in-flight" ? undefined : postgres);
  await using current = systemsByWorkload(session);
  const rows = session.keptRows();
  const treatments = loads.map((load, place): Treatment<PeersSubject> => {
    const names = systemsFor(load, postgresFor(load) !== undefined);
    // A steady rate would take minutes to warm Juno up, so a flood of its workload does that.
    const needsWarmUp = !flags.quick && load.workload !== loads[place - 1]?.workload;
    return {
      variant: { traits: load.traits, nodes: members, set: session.set },
      workload: load.workload,
      lifetime: "external",
      block: nameOf(load.traits),
      start: () => current.subjectOf(load, postgresFor(load)),
      floods: needsWarmUp ? [{ batched: true, open: load.open, batch: load.perMessage }] : [],
      turnSeconds: names.length * (sizes.leadInSeconds + sizes.seconds),
      measure: async ({ systems }, run) => {
        const leadInSeconds = run === 1 ? sizes.firstLeadInSeconds : sizes.leadInSeconds;
        const figures = await measureEach(names, systems, load, { ...sizes, leadInSeconds }, session);
        rows.push(...rowsOf(run, load, figures));
        const answered = [...figures].map(([name, [rate]]) => `${name} ${Math.round(rate?.[2] ?? 0)}/s`);
        session.say(`run ${run} of ${sizes.runs}, ${nameOf(load.traits)}: ${answered.join("; ")}`);
      },
    };
  });
  const settings = {
    ...settingsOf(at(loads, 0).workload),
    ...sizes,
    ...(only.includes("steady") && { rates }),
    ...(flags.only && { only }),
    nodes: members,
    etcd: version.value,
    ...(postgres && { postgres: postgres.version }),
  };
  const measured = await runExperiment({ settings, treatments, runs: sizes.runs, warmUp: "steady" }, session);
  return { ...measured, notes: postgres ? [...notes, postgresNote] : notes };
}

function systemsFor({ perMessage, traits }: PeerLoad, hasPostgres: boolean): SystemName[] {
  const names: SystemName[] = ["Juno", "etcd"];
  if (perMessage === 1 && traits.rate === undefined && hasH2load()) names.push(byH2load);
  return hasPostgres ? [...names, "PostgreSQL"] : names;
}

/** Measures in a random order. The result has the order of `names`. */
async function measureEach(
  names: readonly SystemName[],
  systems: Systems,
  load: PeerLoad,
  { leadInSeconds, seconds }: Pick<typeof full, "leadInSeconds" | "seconds">,
  { random, journal }: Session,
): Promise<Map<SystemName, readonly Figure[]>> {
  const figures = new Map(names.map((name): [SystemName, readonly Figure[]] => [name, []]));
  for (const name of random.shuffled(names)) {
    if (leadInSeconds > 0) await measures[name](systems, load, leadInSeconds, createJournal());
    figures.set(name, await measures[name](systems, load, seconds, journal));
  }
  return figures;
}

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
  "each flood had new systems, which got commands of the same size in turns; a ratio is the median of the turns' ratios.",
  "the clients are one Node process on the same processors, so its own time limits the rates too; h2load takes less, and puts one key.",
];

/**
 * The workload from all keys, as a flood and then at steady rates. `withOthers` adds the demo from all keys and from one, and a store.
 * Only the steady rates share a workload, and so their systems, with the load before them.
 */
function loadsOf(workload: Workload, withOthers: boolean, rates: readonly number[]): PeerLoad[] {
  const { keys } = workload;
  const fromAll = (name: PeerLoadName, of: Workload, title = of.name): PeerLoad => ({
    name,
    traits: { workload: title, clients: keys },
    workload: of,
    open: keys,
    perMessage: 1,
  });
  const first = fromAll("clients", workload);
  const steady = rates.map((rate): PeerLoad => ({ ...first, name: "steady", traits: { ...first.traits, rate } }));
  if (!withOthers) return [first, ...steady];
  const fromOne = (name: PeerLoadName, traits: Traits, open: number, perMessage = 1): PeerLoad => ({
    name,
    traits: { workload: "demo", clients: 1, ...traits },
    workload: demoOf(1),
    open,
    perMessage,
  });
  return [
    first,
    ...steady,
    fromAll("demo-clients", demoOf(keys)),
    fromOne("in-flight", { inFlight: 256 }, 256),
    // 128 puts are the most that etcd takes in a transaction by default.
    fromOne("batches", { batch: 128 }, 32, 128),
    fromOne("alone", { isAlone: true }, 1),
    fromAll("store", writesOf(keys), "key-value store"),
  ];
}

/** The figures of each system, and for the others their ratios to Juno's. */
export function rowsOf(run: number, { traits }: PeerLoad, all: ReadonlyMap<SystemName, readonly Figure[]>): Row[] {
  return [...all].flatMap(([system, figures]) =>
    figures.flatMap(([metric, unit, value], i): Row[] => {
      const own = {
        xName: "load",
        x: nameOf(traits),
        run,
        series: system,
        traits: { ...traits, system },
        metric,
        unit,
        value,
      };
      if (system === "Juno") return [own];
      const ratio = (all.get("Juno")?.[i]?.[2] ?? Number.NaN) / value;
      return [own, { ...own, series: metric, metric: ratioMetric(system), unit: "times", value: ratio }];
    }),
  );
}

function pictures({ benchmark, setup, settings, summary }: RunFile): Picture[] {
  const rates = ofMetric(summary, "rate").filter(isFlood);
  if (rates.length === 0) return [];
  const heading = {
    question: "How does Juno compare with systems that tolerate only crashes?",
    load: `each system gets the same floods in turn; ${runsTitle({ runs: settings.runs ?? 1 })}. The limits are Juno's`,
  };
  return [
    {
      ...picture(benchmark, setup, heading, [dotPanel("", rates)]),
      labelOf: ({ name }) => `"${name.replace("Juno, ", "")}"`,
    },
  ];
}
