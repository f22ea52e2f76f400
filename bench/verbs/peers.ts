/**
 * `juno bench peers`: Juno next to etcd, which replicates a log by Raft too, but tolerates crashes only, and to PostgreSQL with two standbys.
 * They run at the same time and get the same loads in turn, from the same driver, so that load from other processes affects both alike.
 */

import { join } from "node:path";
import { type Context, fail } from "../../cli/context.ts";
import { exitCodes } from "../../cli/exit-codes.ts";
import { packageRoot } from "../data/installation.ts";
import { createJournal } from "../data/journal.ts";
import type { Measured, RunFile } from "../data/run-file.ts";
import { type Figure, ofMetric, type Row } from "../data/series.ts";
import { nameOf, type Traits } from "../data/traits.ts";
import { runExperiment } from "../experiment/run-experiment.ts";
import type { CommonFlags, Session } from "../experiment/session.ts";
import type { Treatment, TreatmentPlan } from "../experiment/treatment.ts";
import type { WorkloadFlags } from "../load/load-flags.ts";
import { floodSeconds, warmUpCommands } from "../load/measure-flood.ts";
import { demoOf, settingsOf, type Workload, workloadOf } from "../load/workloads.ts";
import { dotPanel, type Picture, picture } from "../report/charts.ts";
import { runsTitle } from "../report/titles.ts";
import { findEtcd } from "../testbed/peers/etcd-cluster.ts";
import { hasH2load } from "../testbed/peers/h2load.ts";
import { findPostgres } from "../testbed/peers/postgres-cluster.ts";
import {
  byH2load,
  measures,
  members,
  type PeerLoad,
  type PeersSubject,
  type Systems,
  shareSystems,
  valueLength,
} from "./peers/systems.ts";
import { type Benchmark, runBenchmark } from "./run-benchmark.ts";

export type PeersFlags = CommonFlags &
  WorkloadFlags & { readonly seconds?: number; readonly rates?: readonly number[] };

/** For `bench all`: `headlineSeconds` replaces `seconds` in the loads that the README shows. */
type PeersOptions = PeersFlags & { readonly headlineSeconds?: number };

/** In each run, a system gets a load for `leadInSeconds` unmeasured, and then for `seconds`. */
const full = { runs: 3, leadInSeconds: 3, rates: [500, 1000], seconds: floodSeconds };
const quick = { runs: 2, leadInSeconds: 0, rates: [100], seconds: 0.5 };
type Sizes = Omit<typeof full, "rates"> & { readonly rates: readonly number[]; readonly headlineSeconds?: number };

type SystemName = keyof typeof measures;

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
  const { keys } = workloadOf({ ...flags, workload: "money" });
  const workload = workloadOf({ ...flags, keys });
  const found = findPostgres();
  if (!found.ok) session.say(`peers: without PostgreSQL, since ${found.reason}`);
  const postgres = found.ok ? found.value : undefined;
  const loads = loadsOf(workload, flags.workload === undefined, sizes.rates);
  await using shared = shareSystems(loads, postgres, session);
  const rows = session.keptRows();
  const treatments = loads.map((load, place): Treatment<PeersSubject> => {
    const names = systemsFor(load, postgres !== undefined);
    const seconds = (load.isHeadline ? sizes.headlineSeconds : undefined) ?? sizes.seconds;
    return {
      variant: { traits: load.traits, nodes: members, set: session.set },
      workload: load.workload,
      lifetime: "external",
      start: () => shared.subjectOf(load),
      isSkipped: shared.hasFailed,
      ...(flags.quick ? { floods: [] } : warmUpOf(load, place === 0)),
      turnSeconds: names.length * (sizes.leadInSeconds + seconds),
      measure: async ({ systems }, run) => {
        const figures = await measureEach(names, systems, load, { ...sizes, seconds }, session);
        rows.push(...rowsOf(run, load, figures));
        const rates = [...figures].map(([name, [rate]]) => `${name} ${Math.round(rate?.[2] ?? 0)}/s`);
        session.say(`run ${run} of ${sizes.runs}, ${nameOf(load.traits)}: ${rates.join("; ")}`);
      },
    };
  });
  const settings = {
    ...settingsOf(workload),
    ...sizes,
    nodes: members,
    etcd: version.value,
    ...(postgres && { postgres: postgres.version }),
  };
  const measured = await runExperiment({ settings, treatments, runs: sizes.runs, warmUp: "steady" }, session);
  return { ...measured, notes: postgres ? [...notes, postgresNote] : notes };
}

/** Warms each of Juno's clusters once. The other systems are compiled ahead of time, and need only the lead-in of each load. */
function warmUpOf(
  { open, perMessage, workload }: PeerLoad,
  isFirst: boolean,
): Pick<TreatmentPlan, "floods" | "warmUp"> {
  // The demo's batches have code of their own, which a lead-in would leave cold.
  if (perMessage > 1) return { floods: [{ batched: true }], warmUp: { count: warmUpCommands } };
  return { floods: isFirst || workload.application !== undefined ? [{ batched: false, open }] : [] };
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
  { leadInSeconds, seconds }: Pick<Sizes, "leadInSeconds" | "seconds">,
  { random, journal }: Session,
): Promise<Map<SystemName, readonly Figure[]>> {
  const figures = new Map(names.map((name): [SystemName, readonly Figure[]] => [name, []]));
  for (const name of random.shuffled(names)) {
    // After a change of the load, V8 compiles other paths, in the nodes and in every system's client.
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
  "all systems ran at the same time and got the same loads in turn, in commands of the same size; ratios are of neighbouring runs.",
  "the clients are one Node process on the same processors, so its own time limits the rates too; h2load takes less, and puts one key.",
];

/** The workload from all keys, as a flood and at steady rates. `withOthers` adds the demo from all keys and from one, and a store. */
function loadsOf(workload: Workload, withOthers: boolean, rates: readonly number[]): PeerLoad[] {
  const { keys } = workload;
  const fromAll = (of: Workload, name = of.name): PeerLoad => ({
    traits: { workload: name, clients: keys },
    workload: of,
    open: keys,
    perMessage: 1,
  });
  const first = { ...fromAll(workload), isHeadline: workload.name === "money" };
  const steady = rates.map((rate, place) => ({ ...first, traits: { ...first.traits, rate }, isHeadline: place === 0 }));
  if (!withOthers) return [first, ...steady];
  const oneClient = demoOf(1);
  const fromOne = (traits: Traits, open: number, perMessage = 1): PeerLoad => ({
    traits: { workload: "demo", clients: 1, ...traits },
    workload: oneClient,
    open,
    perMessage,
  });
  return [
    first,
    fromAll(demoOf(keys)),
    { ...fromOne({ inFlight: 256 }, 256), isHeadline: true },
    // 128 puts are the most that etcd takes in a transaction by default.
    fromOne({ batch: 128 }, 32, 128),
    fromOne({ isAlone: true }, 1),
    fromAll(writesOf(keys), "key-value store"),
    ...steady,
  ];
}

/** The figures of each system, and for the others their ratios to Juno's. */
function rowsOf(run: number, { traits }: PeerLoad, all: ReadonlyMap<SystemName, readonly Figure[]>): Row[] {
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
      return [own, { ...own, series: metric, metric: `Juno / ${system}`, unit: "times", value: ratio }];
    }),
  );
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
