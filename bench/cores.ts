/**
 * `juno bench cores`: one validator, a whole cluster and the verifier pool on 1 to all cores. Nodes stay warm while their CPU mask
 * alternates. Each thread's time for a command gives the ceiling for any number of cores. Where masks cannot be set, as on macOS,
 * the number of verifying threads varies instead.
 */

import { availableProcessors } from "../config/available-processors.ts";
import { layouts } from "../config/layouts.ts";
import { clusterInFlight, equalWorkSettings } from "./cores/equal-work.ts";
import {
  aboveIdealNotes,
  limitNotes,
  pictures,
  rowsOf,
  threadRows,
  threadsName,
  validatorSeries,
} from "./cores/figures.ts";
import { estimatedPoolSeconds, measurePool, type PoolPlan } from "./cores/pool.ts";
import { meanOf, mergedObservation, type Slice, sliceCountOf, sliceSecondsMin, slicesOf } from "./cores/slices.ts";
import type { CoresFigure } from "./harness/cores-part.ts";
import { coreCounts, setMask, usableProcessors } from "./harness/cpu-mask.ts";
import { floodSecondsOf } from "./harness/durations.ts";
import { type CoresPart, coresPartNames, type ExtentFlags, type WorkloadFlags } from "./harness/flags.ts";
import { equalFloods } from "./harness/flood-entrant.ts";
import type { Flood } from "./harness/generator.ts";
import { createJournal, type Observation } from "./harness/journal.ts";
import { busyMetric, extentsOf } from "./harness/measure-flood.ts";
import { type Observed, observe } from "./harness/observe.ts";
import { presignedGenerator } from "./harness/presigned.ts";
import type { Benchmark, CommonFlags, Session } from "./harness/session.ts";
import type { SweptCluster } from "./harness/sweep.ts";
import { type Entrant, estimatedSeconds, takeTurns } from "./harness/take-turns.ts";
import { busiestDuring, byThread, type ThreadTimes, threadsObstacle } from "./harness/thread-times.ts";
import { at, settingsOf, type Workload, workloadOf, workloadTitle } from "./harness/workloads.ts";
import type { Measured } from "./report/run-file.ts";
import { labelled, type Row, summarize } from "./report/series.ts";

export type CoresFlags = CommonFlags &
  WorkloadFlags &
  ExtentFlags & {
    readonly nodes: number;
    readonly cores?: readonly number[];
    readonly only?: readonly CoresPart[];
    readonly audit?: boolean;
  };

type Plan = PoolPlan & { readonly flags: CoresFlags; readonly rows: Row[] };

/** With more processors, one is kept for the validator's load generator. */
const sharedProcessorsMax = 4;

export const coresBenchmark: Benchmark<CoresFlags> = {
  name: "cores",
  headline: /^(rate|speed-up)$/,
  measure,
  pictures,
};

async function measure(flags: CoresFlags, session: Session): Promise<Measured> {
  const usable = usableProcessors();
  const processors = usable.ok ? usable.value : undefined;
  // This follows a container's quota, while the mask lists all processors of its host.
  const cores = availableProcessors();
  const fixedThreads = usable.ok ? undefined : session.settings.get("verifier.threads")?.map(Number);
  const counts = flags.cores ?? fixedThreads ?? coreCounts(cores - (cores > sharedProcessorsMax ? 1 : 0));
  const tooMany = flags.cores?.find((count) => count > cores);
  if (tooMany !== undefined)
    throw new Error(`--cores ${tooMany}: only ${cores} may be used here; ask for that many at most`);
  const { nodes, runs = flags.quick ? 1 : 3, only = coresPartNames } = flags;
  const remarks = [
    ...(usable.ok
      ? []
      : [`this run varies ${threadsName} and layouts on all cores. It cannot choose cores, since ${usable.reason}.`]),
    ...(cores < (processors?.length ?? 0)
      ? [`a quota allows only ${cores} of this machine's ${processors?.length} processors.`]
      : []),
    ...(only.includes("threads") && threadsObstacle()
      ? [`the part threads is left out, since ${threadsObstacle()}.`]
      : []),
  ];
  for (const remark of remarks) session.say(`cores: ${remark}`);
  const varied = usable.ok ? "cores" : threadsName;
  const rates = session.keptRows();
  const [workload, extents, rows] = [workloadOf(flags), extentsOf(flags), session.keptRows()];
  const plan = {
    flags,
    processors,
    counts,
    runs,
    extents,
    rows,
    addRates: rateRecorder(rates, varied, { counts, runs }, session),
  };
  const parts = { validator: validatorEntrants, cluster: clusterEntrants, pool: () => [], threads: threadsEntrants };
  const chosen = only.map((name) => ({ name, entrants: parts[name](plan, session) }));
  const turns = { entrants: chosen.flatMap(({ entrants }) => entrants), runs, warmUp: extents.warmUp };
  const hasPool = only.includes("pool");
  if (turns.entrants.length === 0 && !hasPool)
    throw new Error("these parts do not apply to this workload, layout or system; leave out --only");
  const validatorLoad = workloadTitle(settingsOf(validatorWorkload(flags)));
  const skipsCheckpoints =
    only.some((name) => name === "validator" || name === "cluster") &&
    !session.settings.has("consensus.checkpointEntries");
  const settings = {
    ...settingsOf(only.join() === "validator" ? validatorWorkload(flags) : workload),
    validatorLoad,
    nodes: only.join() === "validator" ? 1 : nodes,
    cores: counts,
    varied,
    only,
    runs,
    ...(skipsCheckpoints && { checkpoints: "skipped" }),
    ...extents.settings,
  };
  session.plan(settings, estimatedSeconds(turns, session) + (hasPool ? estimatedPoolSeconds(plan) : 0));
  await takeTurns(turns, session);
  if (hasPool) await measurePool(plan, session);
  const feeder = usable.ok && Math.max(...counts) < cores ? "runs on other cores" : "shares its cores";
  const notes = {
    validator: `the one validator gets commands that were signed beforehand; their sender ${feeder}.`,
    cluster: `a cluster's nodes and clients share the cores of each measurement, with at least ${clusterInFlight.toLocaleString("en")} commands in flight.`,
    pool: "independent processes check the same signatures as the pool, one process on each core: their sum is what the machine allows.",
    threads: "a cluster's threads are those of the layout spread, each on the node where it is busiest.",
  };
  const measuredParts = chosen.filter(({ name, entrants }) => name === "pool" || entrants.length > 0);
  return {
    settings,
    rows: [...rates, ...rows],
    samples: [],
    errors: [],
    notes: [
      ...remarks,
      ...measuredParts.map(({ name }) => notes[name]),
      ...limitNotes(rows),
      ...aboveIdealNotes(summarize(rates)),
    ],
  };
}

/** Few keys, since each sends large batches. */
function validatorWorkload(flags: CoresFlags): Workload {
  const { keys } = workloadOf(flags);
  return workloadOf({ ...flags, keys: flags.keys ?? Math.min(keys, 16) });
}

/** All layouts, or the one that the user has set. */
function layoutsOf({ settings }: Session): readonly string[] {
  return settings.get("threads.layout") ?? layouts;
}

/** Keeps the rates in `rows`, with each speed-up as soon as its run has measured the fewest cores. */
function rateRecorder(
  rows: Row[],
  xName: string,
  { counts, runs }: Pick<Plan, "counts" | "runs">,
  session: Session,
): Plan["addRates"] {
  const byRun = Array.from(
    { length: runs },
    () => new Map(counts.map((count): [number, CoresFigure[]] => [count, []])),
  );
  return (count, run, figures) => {
    byRun[run - 1]?.get(count)?.push(...figures);
    const known = byRun.flatMap((rates, i) => rowsOf(rates, i + 1)).filter(({ value }) => !Number.isNaN(value));
    rows.splice(0, rows.length, ...known.map((row) => ({ ...row, xName })));
    session.say(`run ${run} of ${runs}, ${xName} ${count}: ${line(figures)}`);
  };
}

type Subject = Pick<Entrant, "name" | "variant" | "use"> & {
  /** By the name of each way of sending. */
  readonly floods: Readonly<Record<string, Flood>>;
  /** Processors for the generator; without any, it shares those of the nodes. */
  readonly spare: readonly number[];
  /** Whether the times of its threads are recorded. */
  readonly hasThreadRows: boolean;
  readonly sliceSecondsMin: number;
};

type MeasuredSlice = {
  readonly series: string;
  readonly count: number;
  readonly result: Observed;
  readonly seen: Observation;
  /** Undefined if the times of threads are not recorded. */
  readonly us: ThreadTimes | undefined;
};

/** One cluster whose mask alternates, or else one for each number of verifying threads. */
function entrantsOf(subject: Subject, plan: Plan, session: Session): Entrant[] {
  const { name, variant, use, spare } = subject;
  const { processors, counts, rows } = plan;
  const xName = processors === undefined ? threadsName : "cores";
  const floods = Object.values(subject.floods);
  // Without masks, a cluster has one number of threads, so nothing could alternate.
  const rounds = processors === undefined ? 1 : sliceCountOf(plan.extents.measured, subject.sliceSecondsMin);
  const measureSlice = async (cluster: SweptCluster, { count, mask }: Slice): Promise<MeasuredSlice[]> => {
    using _moved = mask && processors && moveTo(cluster, mask, spare, processors);
    const observable = { ...cluster, ...(mask && { mask: { cores: count, isShared: spare.length === 0 } }) };
    const pids = subject.hasThreadRows && count === Math.max(...counts) ? cluster.pids : [];
    const measured: MeasuredSlice[] = [];
    for (const [sending, flood] of Object.entries(subject.floods)) {
      const series = labelled(name, sending);
      const journal = createJournal();
      const shortened = { ...flood, seconds: flood.seconds && flood.seconds / rounds };
      const { result, us } = await busiestDuring(pids, () =>
        observe(observable, shortened, `${series}, ${xName}=${count}`, journal),
      );
      measured.push({ series, count, result, us: pids.length > 0 ? us : undefined, seen: at(journal.observations, 0) });
    }
    return measured;
  };
  const record = (slices: readonly MeasuredSlice[], run: number): void => {
    const { series, count, us } = at(slices, 0);
    const mean = (read: (result: Observed) => number): number => meanOf(slices, ({ result }) => read(result));
    session.journal.observations.push(mergedObservation(slices.map(({ seen }) => seen)));
    plan.addRates(count, run, [{ series, unit: "commands/s", value: mean((result) => result.commandsPerSecond) }]);
    rows.push({ series, xName, x: count, run, metric: busyMetric, unit: "%", value: 100 * mean(({ busy }) => busy) });
    if (us === undefined) return;
    const meanUs = byThread((thread) => meanOf(slices, (slice) => slice.us?.[thread] ?? 0));
    const commands = mean((result) => result.commands);
    rows.push(...threadRows({ series: validatorSeries, run }, meanUs, commands));
  };
  const measureEach =
    (some: readonly number[]): Entrant["measure"] =>
    async (cluster, run) => {
      // A node's work during a pause for signing would count towards a flood, and the machine's speed could change between two that are compared.
      for (const generator of cluster.generators) await generator.prepare?.(some.flatMap(() => floods));
      const measured: MeasuredSlice[] = [];
      for (const slice of slicesOf(session.random.shuffled(some), rounds, processors))
        measured.push(...(await measureSlice(cluster, slice)));
      for (const slices of Map.groupBy(measured, ({ seen }) => seen.name).values()) record(slices, run);
    };
  // Signing beforehand takes about as long as the flood.
  const seconds = floodSecondsOf({ ...variant, ...use }, floods) * (use.feed === undefined ? 1 : 2);
  if (processors === undefined)
    return counts.map((threads) => ({
      name: `${name}, ${xName}=${threads}`,
      variant,
      use: { ...use, threads },
      floods,
      turnSeconds: seconds,
      measure: measureEach([threads]),
    }));
  return [{ name, variant, use, floods, turnSeconds: counts.length * seconds, measure: measureEach(counts) }];
}

function validatorEntrants(plan: Plan, session: Session): Entrant[] {
  const { flags, processors = [], counts, extents } = plan;
  if (flags.workload === "balances") return [];
  return layoutsOf(session).flatMap((layout) => {
    const subject: Subject = {
      name: `${validatorSeries}, ${layout}`,
      variant: { label: "", nodes: 1, set: equalWorkSettings([...session.set, `threads.layout=${layout}`]) },
      use: { ...flags, workload: validatorWorkload(flags), feed: presignedGenerator },
      floods: { "": { batched: true, ...extents.measured } },
      spare: processors.slice(Math.max(...counts), availableProcessors()),
      hasThreadRows: layout === "spread" && threadsObstacle() === undefined,
      sliceSecondsMin,
    };
    return entrantsOf(subject, plan, session);
  });
}

function clusterSubject({ flags, extents }: Plan, set: readonly string[], inFlight?: number): Subject {
  const workload = workloadOf(flags);
  const { batched, single } = equalFloods(workload, {
    ...extents.measured,
    open: inFlight && Math.max(inFlight, workload.keys),
  });
  return {
    name: `${flags.nodes} nodes`,
    variant: { label: "", nodes: flags.nodes, set },
    use: { ...flags, workload },
    floods: { "client batching": batched, "leader batching": single },
    spare: [],
    hasThreadRows: false,
    // Its commands in flight take up to a second.
    sliceSecondsMin: 2 * sliceSecondsMin,
  };
}

function clusterEntrants(plan: Plan, session: Session): Entrant[] {
  const fewestCores = plan.processors === undefined ? availableProcessors() : Math.min(...plan.counts);
  const set = equalWorkSettings(session.set, { nodes: plan.flags.nodes, fewestCores });
  return entrantsOf(clusterSubject(plan, set, clusterInFlight), plan, session);
}

function threadsEntrants(plan: Plan, session: Session): Entrant[] {
  if (!layoutsOf(session).includes("spread") || threadsObstacle() !== undefined) return [];
  const { variant, use, floods } = clusterSubject(plan, [...session.set, "threads.layout=spread"]);
  const name = `${variant.nodes} nodes, spread`;
  const measureThreads: Entrant["measure"] = async (cluster, run) => {
    session.say(`run ${run} of ${plan.runs}: a cluster with a thread for each actor`);
    for (const [series, flood] of Object.entries(floods)) {
      const { result, us } = await busiestDuring(cluster.pids, () =>
        observe(cluster, flood, labelled(name, series), session.journal),
      );
      plan.rows.push(...threadRows({ series, run }, us, result.commands));
    }
  };
  return [{ name, variant, use, floods: Object.values(floods), measure: measureThreads }];
}

/** Sets the masks of the nodes and of this process, which gets all processors back afterwards. */
function moveTo(
  { pids }: SweptCluster,
  mask: readonly number[],
  spare: readonly number[],
  all: readonly number[],
): Disposable {
  for (const pid of pids) setMask(pid, mask);
  setMask(process.pid, spare.length > 0 ? spare : mask);
  return { [Symbol.dispose]: () => setMask(process.pid, all) };
}

function line(figures: readonly CoresFigure[]): string {
  return figures.map(({ series, unit, value }) => `${series} ${Math.round(value)} ${unit}`).join("; ");
}
