/** The parts of `juno bench cores` that start nodes, as treatments that take turns. */

import { layouts } from "../../../config/layouts.ts";
import { at } from "../../data/at.ts";
import { createJournal, type Observation, recordRefusals } from "../../data/journal.ts";
import { ceilingMetric, validatorSeries } from "../../data/metrics.ts";
import { mergeRefusals, refusalFigures } from "../../data/refusals.ts";
import { labelled, type Row } from "../../data/series.ts";
import { nameOf, type Traits } from "../../data/traits.ts";
import { floodSecondsOf } from "../../experiment/durations.ts";
import { equalFloods, type FloodPreset, floodsOf, sendingTraits } from "../../experiment/flood-treatment.ts";
import { type Observed, observe } from "../../experiment/observe.ts";
import type { Room } from "../../experiment/room.ts";
import type { Session } from "../../experiment/session.ts";
import { healthyCluster, type VariantCluster } from "../../experiment/start-variant.ts";
import { withMoreTraits } from "../../experiment/sweep.ts";
import type { Treatment } from "../../experiment/treatment.ts";
import type { Flood } from "../../load/generator.ts";
import { busyMetric } from "../../load/measure-flood.ts";
import { type Workload, workloadOf } from "../../load/workloads.ts";
import { setMask } from "../../testbed/cpu-mask.ts";
import { sharedWorkloadOf } from "../../testbed/local-generators.ts";
import type { SweptCluster } from "../../testbed/swept-cluster.ts";
import { busiestDuring, byThread, type ThreadTimes, threadsObstacle } from "../../testbed/thread-times.ts";
import type { CoresFlags } from "../cores.ts";
import { clusterInFlight, equalWorkSettings } from "./equal-work.ts";
import { type AddRates, maskless, threadRows, threadsName } from "./figures.ts";
import type { PoolPlan } from "./pool.ts";
import { presignedGenerator } from "./presigned.ts";
import { endingThread } from "./sizes.ts";
import {
  meanOf,
  mergedFigures,
  mergedObservation,
  type Slice,
  sliceCountOf,
  sliceSecondsMin,
  turnOf,
} from "./slices.ts";

export type Plan = PoolPlan & {
  readonly flags: CoresFlags;
  /** All that the benchmark may use. */
  readonly cores: number;
  readonly room: Room;
  /** `counts` are those of the pool, and of a cluster with masks. These are for a single node. */
  readonly nodeCounts: readonly number[];
  /** Counts that the user has named are all measured, and no series ends early. */
  readonly areCountsGiven: boolean;
};

export type Results = { readonly rows: Row[]; readonly notes: string[]; readonly addRates: AddRates };

type CoresTreatment = Treatment<VariantCluster>;

type Subject = Pick<FloodPreset, "variant" | "use" | "floods"> & {
  /**
   * With masks, it is compared only with itself, so it gets a block of its own. After a suspension, a cluster with hundreds of clients
   * is slower for several seconds. During one, its clients' timers take time from the other treatments.
   */
  readonly runsAlone?: true;
  readonly counts: readonly number[];
  /** Processors for the generator; without any, it shares those of the nodes. */
  readonly spare: readonly number[];
  /** Whether the times of its threads are recorded. */
  readonly hasThreadRows: boolean;
  readonly sliceSecondsMin: number;
};

/** A subject while it is measured. `last` is its greatest count, which falls if one thread limits it earlier. */
type Series = Subject & { readonly plan: Plan; readonly results: Results; readonly rounds: number; last: number };

type MeasuredSlice = {
  readonly series: string;
  readonly traits: Traits;
  readonly count: number;
  readonly result: Observed;
  readonly seen: Observation;
  /** Processor time for a command: of the nodes, and of a cluster's clients. */
  readonly cpuUs: number;
  /** Undefined if the times of threads are not recorded. */
  readonly us: ThreadTimes | undefined;
};

/** Signing a command takes about half as long as a node on one core needs for it. */
const signingShare = 0.5;
/** The most that a node gains from more cores, for estimates. */
const speedUpMax = 8;
/** Verifying is about a third of a node's work, so each verifying thread keeps so many cores busy. */
const coresPerVerifier = 3;

/** One cluster whose mask alternates, or else one for each number of verifying threads. */
function treatmentsOf(subject: Subject, plan: Plan, results: Results, session: Session): CoresTreatment[] {
  const { variant, use, counts, runsAlone } = subject;
  const floods = Object.values(subject.floods);
  // Without masks, a cluster has one number of threads, so nothing could alternate.
  const rounds = plan.processors === undefined ? 1 : sliceCountOf(plan.extents.measured, subject.sliceSecondsMin);
  const series: Series = { ...subject, plan, results, rounds, last: Math.max(...counts) };
  if (plan.processors === undefined)
    return counts.map((threads) => ({
      ...healthyCluster(withMoreTraits(variant, { threads }), { ...use, threads }, session),
      floods,
      turnSeconds: secondsOn(Math.min(plan.cores, coresPerVerifier * threads), subject),
      isSkipped: () => threads > series.last,
      measure: (cluster, run) => measureTurn(series, [threads], { cluster, run }, session),
    }));
  const { leadIn, slices } = turnOf(counts, { rounds, run: 1 });
  const turnSeconds = [...leadIn, ...slices].reduce((sum, { count }) => sum + secondsOn(count, subject) / rounds, 0);
  const measure: CoresTreatment["measure"] = (cluster, run) => measureTurn(series, counts, { cluster, run }, session);
  const block = runsAlone && nameOf(variant.traits);
  return [{ ...healthyCluster(variant, use, session), floods, turnSeconds, block, measure }];
}

/** The estimated time of one measurement. A faster node needs more commands signed beforehand. */
function secondsOn(cores: number, { variant, use, floods }: Subject): number {
  const all = Object.values(floods);
  const seconds = floodSecondsOf({ ...variant, ...use }, all);
  if (use.feed === undefined) return seconds;
  const sending = Math.min(seconds, at(all, 0).seconds ?? Infinity);
  return seconds + sending * signingShare * Math.min(cores, speedUpMax);
}

async function measureTurn(
  series: Series,
  counts: readonly number[],
  { cluster, run }: { readonly cluster: SweptCluster; readonly run: number },
  session: Session,
): Promise<void> {
  const { plan, rounds } = series;
  const wanted = counts.filter((count) => count <= series.last);
  const { leadIn, slices } = turnOf(wanted, { rounds, run }, plan.processors);
  const sliceFloods = Object.values(series.floods).map((flood) => shortened(flood, rounds));
  // A node's work during a pause for signing would count towards a flood, and the machine's speed could change between two that are compared.
  for (const generator of cluster.generators)
    await generator.prepare?.([...leadIn, ...slices].flatMap(() => sliceFloods));
  for (const slice of leadIn) await measureSlice(series, cluster, slice);
  // The first round of the first run ascends, and finds the end of the series.
  const mayEnd = run === 1 && !plan.areCountsGiven;
  const measured: MeasuredSlice[] = [];
  for (const [place, slice] of slices.entries()) {
    if (slice.count > series.last) continue;
    const floods = await measureSlice(series, cluster, slice);
    measured.push(...floods);
    if (mayEnd && place < wanted.length) endIfLimited(series, floods);
  }
  for (const same of Map.groupBy(measured, ({ seen }) => seen.name).values()) record(series, same, run, session);
}

/** `floods` has one slice for each way of sending. */
function endIfLimited(series: Series, floods: readonly MeasuredSlice[]): void {
  const { count } = at(floods, 0);
  const threads = floods.map(({ result }) => endingThread(count, series.counts, result));
  if (count === series.last || threads.includes(undefined)) return;
  series.last = count;
  const whose = threads.includes("generator") ? "the load generator" : "a node";
  const where = `${count} ${xNameOf(series.plan)}`;
  series.results.notes.push(
    `${nameOf(series.variant.traits)}: the series ends at ${where}, where one thread of ${whose} limits it.`,
  );
}

export function xNameOf({ processors }: Pick<Plan, "processors">): string {
  return processors === undefined ? threadsName : "cores";
}

async function measureSlice(series: Series, cluster: SweptCluster, { count, mask }: Slice): Promise<MeasuredSlice[]> {
  const { plan, spare, rounds } = series;
  using _moved = mask && plan.processors && moveTo(cluster, mask, spare, plan.processors);
  const observable = { ...cluster, ...(mask && { mask: { cores: count, isShared: spare.length === 0 } }) };
  const pids = series.hasThreadRows ? cluster.pids : [];
  const measured: MeasuredSlice[] = [];
  const floods = floodsOf(series.floods);
  for (const { sending, flood } of floods) {
    const name = labelled(nameOf(series.variant.traits), floods.length > 1 ? batchingNameOf(flood) : "");
    const traits = { ...series.variant.traits, ...(floods.length > 1 && sendingTraits[sending]) };
    const counted = { ...traits, ...(mask ? { cores: count } : { threads: count }) };
    const journal = createJournal();
    const cpuBefore = process.cpuUsage();
    const { result, us } = await busiestDuring(pids, () =>
      observe(observable, shortened(flood, rounds), counted, journal),
    );
    const seen = at(journal.observations, 0);
    const { user, system } = process.cpuUsage(cpuBefore);
    // A validator's feeder may pause the flood to sign, so its time is left out.
    const clientsUs = series.use.feed === undefined ? (user + system) / result.commands : 0;
    const cpuUs = result.cpuUsPerCommand + clientsUs;
    measured.push({ series: name, traits, count, result, cpuUs, us: pids.length > 0 ? us : undefined, seen });
  }
  return measured;
}

function batchingNameOf({ batched }: Flood): string {
  return batched ? "client batching" : "leader batching";
}

function shortened(flood: Flood, rounds: number): Flood {
  return { ...flood, seconds: flood.seconds && flood.seconds / rounds };
}

/** Records the slices of one measurement. Its threads' times count only at the end of the series, where they disturb each other least. */
function record(
  { plan, results, last }: Series,
  slices: readonly MeasuredSlice[],
  run: number,
  session: Session,
): void {
  const { series, traits, count, us } = at(slices, 0);
  const mean = (read: (result: Observed) => number): number => meanOf(slices, ({ result }) => read(result));
  const same = { series, traits, xName: xNameOf(plan), x: count, run };
  session.journal.observations.push(mergedObservation(slices.map(({ seen }) => seen)));
  const figures = slices.map(({ result, cpuUs }) => ({
    series,
    traits,
    unit: "commands/s",
    value: result.commandsPerSecond,
    cpuUs,
  }));
  results.addRates(count, run, mergedFigures(figures));
  results.rows.push({ ...same, metric: busyMetric, unit: "%", value: 100 * mean(({ busy }) => busy) });
  const refusals = mergeRefusals(slices.map(({ result }) => result.refusals));
  recordRefusals(session.journal, { refusals });
  const commandsPerSecond = mean((result) => result.commandsPerSecond);
  for (const [metric, unit, value] of refusalFigures({ commandsPerSecond, refusals }))
    results.rows.push({ ...same, metric, unit, value });
  if (count !== last) return;
  const ceiling = mean((result) => result.ceiling);
  // A few commands may take less time than a thread's clock shows.
  if (Number.isFinite(ceiling))
    results.rows.push({ ...same, metric: ceilingMetric, unit: "commands/s", value: ceiling });
  if (us === undefined) return;
  const meanUs = byThread((thread) => meanOf(slices, (slice) => slice.us?.[thread] ?? 0));
  const commands = mean((result) => result.commands);
  results.rows.push(
    ...threadRows({ series: validatorSeries, traits: { subject: "validator" }, run }, meanUs, commands),
  );
}

/** Few keys, since each sends large batches. */
export function validatorWorkload(flags: CoresFlags): Workload {
  const { keys } = workloadOf(flags);
  return workloadOf({ ...flags, keys: flags.keys ?? Math.min(keys, 16) });
}

/** All layouts, or the one that the user has set. */
function layoutsOf({ settings }: Session): readonly string[] {
  return settings.get("threads.layout") ?? layouts;
}

export function validatorTreatments(plan: Plan, results: Results, session: Session): CoresTreatment[] {
  const { flags, processors = [], nodeCounts, extents } = plan;
  if (flags.workload === "balances") return [];
  const subjectOf = (layout: string, counts: readonly number[], set: readonly string[]): Subject => ({
    variant: {
      traits: { subject: "validator", layout },
      nodes: 1,
      set: equalWorkSettings([...set, `threads.layout=${layout}`]),
    },
    use: { ...flags, workload: validatorWorkload(flags), feed: presignedGenerator },
    floods: { batched: { batched: true, ...extents.measured } },
    counts,
    spare: processors.slice(Math.max(...counts), plan.cores),
    hasThreadRows: layout === "spread" && threadsObstacle() === undefined,
    sliceSecondsMin,
  });
  const subjects = layoutsOf(session).map((layout) => subjectOf(layout, nodeCounts, session.set));
  const hasBase = layoutsOf(session).includes(maskless.layout) && nodeCounts.includes(maskless.threads);
  if (plan.processors === undefined && !hasBase) {
    const set = session.set.filter((setting) => !/^(threads\.layout|verifier\.threads)=/.test(setting));
    subjects.unshift(subjectOf(maskless.layout, [maskless.threads], set));
  }
  return subjects.flatMap((subject) => treatmentsOf(subject, plan, results, session));
}

function clusterSubject(plan: Plan, session: Session, set: readonly string[], inFlight?: number): Subject {
  const { flags, extents } = plan;
  const workload = sharedWorkloadOf(flags, session);
  const { batched, single } = equalFloods(workload, {
    ...extents.measured,
    open: inFlight && Math.max(inFlight, workload.keys),
  });
  return {
    variant: { traits: { subject: "cluster", nodes: flags.nodes }, nodes: flags.nodes, set },
    use: { ...flags, workload, processors: undefined },
    floods: { batched, single },
    counts: plan.processors === undefined ? plan.nodeCounts : plan.counts,
    spare: [],
    hasThreadRows: false,
    // Its commands in flight take up to a second.
    sliceSecondsMin: 2.5,
    runsAlone: true,
  };
}

export function clusterTreatments(plan: Plan, results: Results, session: Session): CoresTreatment[] {
  const fewestCores = plan.processors === undefined ? plan.cores : Math.min(...plan.counts);
  const set = equalWorkSettings(session.set, { nodes: plan.flags.nodes, fewestCores });
  return treatmentsOf(clusterSubject(plan, session, set, clusterInFlight), plan, results, session);
}

export function threadsTreatments(plan: Plan, results: Results, session: Session): CoresTreatment[] {
  if (!layoutsOf(session).includes("spread") || threadsObstacle() !== undefined) return [];
  const { variant, use, floods } = clusterSubject(plan, session, [...session.set, "threads.layout=spread"]);
  const spread = withMoreTraits(variant, { layout: "spread" });
  const measure: CoresTreatment["measure"] = async (cluster, run) => {
    session.say(`run ${run} of ${plan.runs}: a cluster with a thread for each actor`);
    for (const { sending, flood } of floodsOf(floods)) {
      const series = batchingNameOf(flood);
      const { result, us } = await busiestDuring(cluster.pids, () =>
        observe(cluster, flood, { ...spread.traits, ...sendingTraits[sending] }, session.journal),
      );
      results.rows.push(...threadRows({ series, traits: sendingTraits[sending], run }, us, result.commands));
      for (const [metric, unit, value] of refusalFigures(result))
        results.rows.push({ series, xName: "layout", x: "spread", run, metric, unit, value });
    }
  };
  const block = nameOf(spread.traits);
  return [{ ...healthyCluster(spread, use, session), floods: Object.values(floods), block, measure }];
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
