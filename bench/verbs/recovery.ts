/** `juno bench recovery`: latency while a member fails or lies under steady load, and the time without commits. */

import { setTimeout as sleep } from "node:timers/promises";
import { plural } from "../../wire/plural.ts";
import type { Fault } from "../data/axes.ts";
import { recordRefusals } from "../data/journal.ts";
import { waitMetric } from "../data/metrics.ts";
import { collectRefusals } from "../data/refusals.ts";
import { advisedScale } from "../data/regions.ts";
import type { Measured } from "../data/run-file.ts";
import type { Row } from "../data/series.ts";
import { type Figure, labelled } from "../data/series.ts";
import { startSecondsOf, warmUpSecondsOf } from "../experiment/durations.ts";
import { openLoopFigures } from "../experiment/region-figures.ts";
import type { CommonFlags, Session } from "../experiment/session.ts";
import { checkUse } from "../experiment/sweep.ts";
import { inTurns } from "../experiment/take-turns.ts";
import { warmUp } from "../experiment/warm-up.ts";
import { type FaultKind, othersMetric } from "../faults/fault.ts";
import { faultKinds, isAudited, requirePossible } from "../faults/fault-kinds.ts";
import {
  type BegunFault,
  type EndedFault,
  requireTolerance,
  requireWholeLog,
  startFaultyCluster,
} from "../faults/faulty-cluster.ts";
import type { WarmUp } from "../load/keep-open.ts";
import type { WorkloadFlags } from "../load/load-flags.ts";
import { type Answer, dueAt, longestWaitMs, type OpenLoop, runOpenLoop } from "../load/open-loop.ts";
import { type Driver, settingsOf, type Workload } from "../load/workloads.ts";
import { timeText } from "../report/story-words.ts";
import type { BenchCluster } from "../testbed/bench-cluster.ts";
import { sharedWorkloadOf } from "../testbed/local-generators.ts";
import { watchOtherPrograms } from "../testbed/machine.ts";
import { pictures, victimSeries } from "./faults/recovery-pictures.ts";
import type { Benchmark } from "./run-benchmark.ts";

export type RecoveryFlags = CommonFlags &
  WorkloadFlags & {
    readonly nodes: number;
    readonly rate: number;
    readonly threads?: number;
    readonly fault?: readonly Fault[];
    readonly warmUp?: number;
    readonly regions?: string;
  };

const full = { runs: 5, secondsBefore: 2, secondsAfter: 3 };
/** An election may take longer than `secondsAfter`; late answers are waited for in any case. */
const quick = { runs: 1, secondsBefore: 1, secondsAfter: 3 };
const binMs = 50;
const drainSeconds = 20;
/** Followers need longer to notice a leader that still commits, and noise needs time to show its effect. */
const secondsAfterGradual = 12;
/** The picture shows at least so much of the time after the cluster has reacted. */
const afterSettlingMs = 1000;
const warmUpFloods = [{ batched: false, open: 256 }];
const shortWarmUp = { count: 500 };
const queriesNote = "the workload's queries count towards the rate, but are not in the figures: they need no leader.";

export const recoveryBenchmark: Benchmark<RecoveryFlags> = { name: "recovery", headline: /./, measure, pictures };

export type Recovery = {
  /** From the kill to the first answer to a command that was due after it, which only a new leader can commit. */
  readonly gapMs: number;
  /** The longest time without any answer that ends after the kill. */
  readonly silenceMs: number;
  /** Commands that were due before the kill and answered after it. */
  readonly caught: number;
  /** The longest latency of a command that was answered after the kill. */
  readonly longestMs: number;
};

async function measure(flags: RecoveryFlags, session: Session): Promise<Measured> {
  const { nodes, rate } = flags;
  requireTolerance(nodes);
  const base = flags.quick ? quick : full;
  const runs = flags.runs ?? base.runs;
  const { fault: faults = ["kill"] } = flags;
  requirePossible(faults, flags);
  // One generator, on this thread: the steady load needs each answer's time.
  const workload = sharedWorkloadOf({ ...flags, workload: flags.workload ?? "demo", generators: 1 }, session);
  await checkUse({ workload });
  if (faults.some(isAudited)) requireWholeLog(session);
  const hasGradual = faults.some((fault) => faultKinds[fault].isGradual);
  const isKillOnly = faults.join() === "kill";
  // Between regions, the timeouts are longer.
  const moreSeconds = flags.quick ? 0 : base.secondsAfter * (advisedScale(session.regions) - 1);
  const times = {
    secondsBefore: base.secondsBefore,
    secondsAfter: moreSeconds + (hasGradual && !flags.quick ? secondsAfterGradual : base.secondsAfter),
  };
  const usual = flags.quick ? shortWarmUp : "steady";
  const extent = flags.warmUp === undefined ? usual : { seconds: flags.warmUp };
  const rows = session.keptRows();
  const samples = session.keptRows("samples");
  const settings = {
    nodes,
    rate,
    runs,
    fault: faults,
    ...settingsOf(workload),
    ...times,
    binMs,
    ...(flags.warmUp !== undefined && { warmUpSeconds: flags.warmUp }),
  };
  const size = { nodes, workload };
  const seconds = times.secondsBefore + times.secondsAfter;
  session.plan(
    settings,
    runs * faults.length * (startSecondsOf(size) + warmUpSecondsOf(size, warmUpFloods, extent) + seconds),
  );
  const notes: string[] = [];
  const variants = faults.map((fault) => ({ name: isKillOnly ? "" : fault, fault }));
  await inTurns(variants, runs, session, async ({ name, fault }, run) => {
    const plan: FaultPlan = { ...flags, ...times, workload, name, extent, kind: faultKinds[fault] };
    const { loop, queries, faultMs, ended, regional } = await loadWithFault(plan, session);
    const recovery = recoveryOf(loop.answers, faultMs);
    if (recovery === undefined) throw new Error(`run ${run}: no command was due after the fault; use a higher --rate`);
    if (queries > 0 && !notes.includes(queriesNote)) notes.push(queriesNote);
    for (const bin of [
      ...binRows(loop, faultMs, run),
      ...latencyRows(loop.answers, faultMs, run),
      ...victimRows(ended, run),
    ])
      samples.push({ ...bin, series: labelled(name, bin.series), traits: { fault, ...bin.traits } });
    const isOfLeader = plan.kind.culprit === "leader";
    const own = isOfLeader
      ? gapFigures(recovery, isKillOnly ? "kill" : "fault")
      : [rateFigure(loop, faultMs, times.secondsAfter)];
    const longestMs = Math.max(recovery.longestMs, longestWaitMs(ended.victim ?? { answers: [] }));
    const others: Figure[] = ended.victim === undefined ? [] : [[othersMetric, "ms", recovery.longestMs]];
    const figures: Figure[] = [...own, [waitMetric, "ms", longestMs], ...others, ...ended.figures, ...regional];
    for (const [metric, unit, value] of figures)
      rows.push({ series: name, traits: { fault }, xName: "", x: "", run, metric, unit, value });
    if (fault === "slow" && ended.moments.replaced === undefined)
      notes.push(`in run ${run}, the slow leader was not replaced while the load lasted, so the run has no such time.`);
    const result = isAudited(fault) ? `longest wait ${timeText(longestMs)}` : `gap ${Math.round(recovery.gapMs)} ms`;
    session.say(`${labelled(`run ${run} of ${runs}`, name)}: ${result}`);
  });
  return { settings, rows, samples, errors: [], notes };
}

function gapFigures({ gapMs, silenceMs, caught }: Recovery, event: string): Figure[] {
  return [
    [`gap from the ${event} to the next commit`, "ms", gapMs],
    ["longest silence", "ms", silenceMs],
    [`commands caught by the ${event}`, "commands", caught],
  ];
}

function rateFigure({ answers }: OpenLoop, faultMs: number, seconds: number): Figure {
  const during = answers.filter(({ answeredMs }) => answeredMs > faultMs && answeredMs <= faultMs + 1000 * seconds);
  return ["honest rate during the fault", "commands/s", during.length / seconds];
}

function victimRows({ victim, beganAt }: EndedFault, run: number): Row[] {
  if (victim === undefined) return [];
  const rows = latencyRows(victim.answers, beganAt - victim.startedAt, run);
  return rows.map((row) => ({ ...row, series: labelled(row.series, victimSeries), traits: { isVictim: true } }));
}

type FaultPlan = Pick<RecoveryFlags, "nodes" | "rate" | "threads"> & {
  readonly workload: Workload;
  readonly kind: FaultKind;
  readonly secondsBefore: number;
  readonly secondsAfter: number;
  readonly name?: string;
  /** Of the warm-up; short unless given. */
  readonly extent?: WarmUp;
};

/** `faultMs` counts from the start of the loop. */
type Loaded = {
  /** Without the queries, which are only counted. */
  readonly loop: OpenLoop;
  readonly queries: number;
  readonly faultMs: number;
  readonly ended: EndedFault;
  readonly regional: readonly Figure[];
};

/** Starts a cluster, and begins a fault under a steady load. */
export async function loadWithFault(plan: FaultPlan, session: Session): Promise<Loaded> {
  const { nodes, rate, threads, workload, secondsBefore, secondsAfter, kind, name = "", extent = shortWarmUp } = plan;
  const { regions } = session;
  const scale = advisedScale(regions);
  const use = { workload, ...(threads && { threads }) };
  await using faulty = await startFaultyCluster(kind, { label: name, nodes, set: session.set }, use, session);
  const { cluster } = faulty;
  const { driver, signal } = cluster;
  if (driver === undefined) throw new Error("assert: the clients run on this thread");
  await warmUp(cluster, { name, floods: warmUpFloods, extent }, session);
  const { begin, audit } = await faulty.prepareRun();
  const leader = await cluster.leader();
  // Finding the leader can take seconds on a busy machine. The load lasts `secondsAfter` from the actual fault.
  let loadEnd = (): number => performance.now() + secondsAfter * 1000;
  const inject = async (): Promise<BegunFault> => {
    try {
      // After the fault, the leader's processor time cannot be read.
      cluster.record.otherPrograms = await otherProgramsDuring(cluster, secondsBefore);
      const begun = await begin();
      const plannedEnd = begun.at + secondsAfter * 1000;
      loadEnd = () =>
        begun.isSettled() ? plannedEnd : Math.min(performance.now() + afterSettlingMs, plannedEnd + faulty.settleMsMax);
      return begun;
    } catch (error) {
      // After a failure, the loop must end too.
      loadEnd = () => 0;
      throw error;
    }
  };
  const queriesDueMs = new Set<number>();
  const send: Driver["send"] = (number, count) =>
    driver.send(number, count, (part) => {
      if (part === "queries") queriesDueMs.add(dueAt(rate, number));
    });
  const [fault, all] = await Promise.all([
    inject(),
    runOpenLoop(
      { send },
      {
        rate,
        seconds: secondsBefore + secondsAfter,
        lastsUntil: () => loadEnd(),
        drainSeconds: scale * drainSeconds,
        signal,
      },
    ),
  ]);
  if (all.answers.length < all.sent) throw new Error(errorOf(all, scale * drainSeconds));
  recordRefusals(session.journal, collectRefusals(driver.refusals, all.sent));
  const queries = queriesDueMs.size;
  const loop = {
    ...all,
    sent: all.sent - queries,
    answers: all.answers.filter(({ dueMs }) => !queriesDueMs.has(dueMs)),
  };
  const ended = await fault.end();
  if (!kind.onlyStops) await audit(loop.sent, ended);
  const faultMs = ended.beganAt - loop.startedAt;
  const calm = loop.answers.filter(({ answeredMs }) => answeredMs < faultMs);
  const regional = regions ? openLoopFigures(regions, calm, { rate, nodes, leader }) : [];
  return { loop, queries, faultMs, ended, regional };
}

async function otherProgramsDuring({ cpuMs, signal }: BenchCluster, seconds: number): Promise<number> {
  const nodesBeforeMs = await cpuMs();
  const otherProgramsSince = watchOtherPrograms();
  await sleep(seconds * 1000, undefined, { signal });
  return otherProgramsSince((await cpuMs()) - nodesBeforeMs);
}

/** Undefined if no command that was due after the kill was answered. */
export function recoveryOf(answers: readonly Answer[], killedMs: number): Recovery | undefined {
  const times = answers.map(({ answeredMs }) => answeredMs).sort((a, b) => a - b);
  const next = answers.filter(({ dueMs }) => dueMs > killedMs).map(({ answeredMs }) => answeredMs);
  if (next.length === 0) return undefined;
  const afterKill = answers.filter(({ answeredMs }) => answeredMs > killedMs);
  let silenceMs = 0;
  for (const [i, time] of times.entries()) {
    if (time > killedMs) silenceMs = Math.max(silenceMs, time - (times[i - 1] ?? 0));
  }
  return {
    gapMs: least(next) - killedMs,
    silenceMs,
    caught: afterKill.filter(({ dueMs }) => dueMs <= killedMs).length,
    longestMs: longestWaitMs({ answers: afterKill }),
  };
}

/** Works for any number of values, where `Math.min(...values)` overflows the stack. */
function least(values: readonly number[]): number {
  return values.reduce((a, b) => Math.min(a, b), Number.POSITIVE_INFINITY);
}

/** Answers a second in bins of 50 ms; time 0 is the kill. */
export function binRows(loop: Pick<OpenLoop, "answers" | "endedMs">, killedMs: number, run: number): Row[] {
  const first = Math.floor(-killedMs / binMs);
  const last = Math.floor((loop.endedMs - killedMs) / binMs);
  const bins = new Map(Array.from({ length: last - first + 1 }, (_, i) => [first + i, 0]));
  for (const { answeredMs } of loop.answers) {
    const bin = Math.floor((answeredMs - killedMs) / binMs);
    bins.set(bin, (bins.get(bin) ?? 0) + 1);
  }
  return [...bins].map(([bin, count]) => ({
    series: `run ${run}`,
    xName: "time from the kill (ms)",
    x: bin * binMs,
    run,
    metric: "throughput",
    unit: "commands/s",
    value: count * (1000 / binMs),
  }));
}

/** The longest latency of the commands that were due in each bin; time 0 is the fault. */
export function latencyRows(answers: readonly Answer[], faultMs: number, run: number): Row[] {
  const bins = Map.groupBy(answers, ({ dueMs }) => Math.floor((dueMs - faultMs) / binMs));
  return [...bins].map(([bin, due]) => ({
    series: `run ${run}`,
    xName: "time from the fault (ms)",
    x: bin * binMs,
    run,
    metric: "latency",
    unit: "ms",
    value: longestWaitMs({ answers: due }),
  }));
}

function errorOf({ unanswered, refused, firstError }: OpenLoop, waitedSeconds: number): string {
  if (refused > 0) return `${plural(refused, "command")} failed; the first with ${firstError}`;
  return `${plural(unanswered.length, "command")} had no answer ${waitedSeconds} s after the last was sent`;
}
