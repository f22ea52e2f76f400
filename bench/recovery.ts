/** `juno bench recovery`: latency while the leader is killed, frozen or slowed under steady load, and the time without commits. */

import { setTimeout as sleep } from "node:timers/promises";
import { type BenchCluster, startLoadedCluster } from "./harness/bench-cluster.ts";
import { startSecondsOf, warmUpSecondsOf } from "./harness/durations.ts";
import { type Fault, faultNames } from "./harness/flags.ts";
import { machineAt, watchOtherPrograms } from "./harness/machine.ts";
import { type Answer, type OpenLoop, runOpenLoop } from "./harness/open-loop.ts";
import type { Benchmark, CommonFlags, Session } from "./harness/session.ts";
import { inTurns } from "./harness/take-turns.ts";
import { type WarmUp, warmUp } from "./harness/warm-up.ts";
import { at, demoOf } from "./harness/workloads.ts";
import { type Panel, type Picture, picture, samplePoints } from "./report/charts.ts";
import type { Measured, RunFile } from "./report/run-file.ts";
import type { Row, Spread, Summary } from "./report/series.ts";
import { labelled, ofMetric, spreadOf } from "./report/series.ts";

export type RecoveryFlags = CommonFlags & {
  readonly nodes: number;
  readonly rate: number;
  readonly threads?: number;
  readonly fault?: readonly Fault[];
  readonly warmUp?: number;
};

const full = { runs: 5, secondsBefore: 2, secondsAfter: 3 };
/** An election may take longer than `secondsAfter`; late answers are waited for in any case. */
const quick = { runs: 1, secondsBefore: 1, secondsAfter: 3 };
const binMs = 50;
const drainSeconds = 20;
/** Followers need longer to notice a leader that still commits. */
const secondsAfterSlowing = 12;
/** A slow leader runs for a tenth of the time. Its pauses are shorter than an election timeout. */
const slowCycle = { pausedMs: 270, runningMs: 30 };
/** A status costs the follower little, and a replacement takes seconds. */
const askFollowerMs = 100;
const replacedMetric = "time until the leader was replaced";
const warmUpFloods = [{ batched: false, open: 256 }];
const shortWarmUp = { count: 500 };

const limitText = "Limited by the time that followers need to notice the fault and elect a leader.";

const faultTitles: Readonly<Record<Fault, string>> = {
  kill: "The leader is killed",
  freeze: "The leader freezes",
  slow: "The leader runs for only a tenth of the time",
};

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
  if (nodes < 4) {
    throw new Error("a cluster of fewer than 4 nodes cannot continue without its leader; use --nodes 4 or more");
  }
  const base = flags.quick ? quick : full;
  const runs = flags.runs ?? base.runs;
  const { fault: faults = ["kill"] } = flags;
  const isKillOnly = faults.join() === "kill";
  const times = {
    secondsBefore: base.secondsBefore,
    secondsAfter: faults.includes("slow") && !flags.quick ? secondsAfterSlowing : base.secondsAfter,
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
    ...times,
    binMs,
    ...(flags.warmUp !== undefined && { warmUpSeconds: flags.warmUp }),
  };
  const size = { nodes, workload: demoOf(1) };
  const seconds = times.secondsBefore + times.secondsAfter;
  session.plan(
    settings,
    runs * faults.length * (startSecondsOf(size) + warmUpSecondsOf(size, warmUpFloods, extent) + seconds),
  );
  const notes: string[] = [];
  const variants = faults.map((fault) => ({ name: isKillOnly ? "" : fault, fault }));
  await inTurns(variants, runs, session, async ({ name, fault }, run) => {
    const { loop, killedMs, replacedMs } = await endLeader(
      { ...flags, ...times, name, extent, by: fault === "kill" ? "SIGKILL" : fault },
      session,
    );
    const recovery = recoveryOf(loop.answers, killedMs);
    if (recovery === undefined || loop.unanswered.length > 0 || loop.refused > 0)
      throw new Error(`run ${run}: ${errorOf(loop)}`);
    for (const bin of [...binRows(loop, killedMs, run), ...latencyRows(loop.answers, killedMs, run)])
      samples.push({ ...bin, series: labelled(name, bin.series) });
    const row = (metric: string, unit: string, value: number) =>
      rows.push({ series: name, xName: "", x: "", run, metric, unit, value });
    const event = isKillOnly ? "kill" : "fault";
    row(`gap from the ${event} to the next commit`, "ms", recovery.gapMs);
    row("longest silence", "ms", recovery.silenceMs);
    row(`commands caught by the ${event}`, "commands", recovery.caught);
    row("longest wait of a command", "ms", recovery.longestMs);
    if (replacedMs !== undefined) row(replacedMetric, "ms", replacedMs);
    else if (fault === "slow")
      notes.push(`in run ${run}, the slow leader was not replaced while the load lasted, so the run has no such time.`);
    session.say(`${labelled(`run ${run} of ${runs}`, name)}: gap ${Math.round(recovery.gapMs)} ms`);
  });
  return { settings, rows, samples, errors: [], notes };
}

type LeaderEnd = Pick<RecoveryFlags, "nodes" | "rate" | "threads"> & {
  readonly by: "SIGKILL" | "SIGTERM" | "freeze" | "slow";
  readonly secondsBefore: number;
  readonly secondsAfter: number;
  readonly name?: string;
  /** Of the warm-up; short unless given. */
  readonly extent?: WarmUp;
};

type Ended = {
  readonly loop: OpenLoop;
  /** From the start of the loop. */
  readonly killedMs: number;
  /** From the fault until a slow leader was replaced, if it was. The gap does not show that, since a slow leader still commits. */
  readonly replacedMs: number | undefined;
};

/** Starts a cluster, and ends or stalls its leader under a steady load. */
export async function endLeader(end: LeaderEnd, session: Session): Promise<Ended> {
  const { nodes, rate, threads, secondsBefore, secondsAfter, by, name = "", extent = shortWarmUp } = end;
  await using cluster = await startLoadedCluster({ nodes, threads, name }, demoOf(1), session);
  const { driver, signal } = cluster;
  const record = session.journal.clusters.at(-1);
  await warmUp(cluster, { name, floods: warmUpFloods, extent }, session);
  using faults = new DisposableStack();
  let replacedAt: Promise<number | undefined> | undefined;
  const loadEnd = new AbortController();
  faults.defer(() => loadEnd.abort());
  const inject = async (): Promise<number> => {
    // After the fault, the leader's processor time cannot be read.
    const otherPrograms = await otherProgramsDuring(cluster, secondsBefore);
    if (record !== undefined) record.otherPrograms = otherPrograms;
    const leader = await cluster.leader();
    if (by === "SIGKILL" || by === "SIGTERM") return cluster.kill(leader, by);
    signal.throwIfAborted();
    faults.use(stall(cluster, leader, by));
    if (by === "slow") replacedAt = untilReplaced(cluster, leader, loadEnd.signal);
    return performance.now();
  };
  // Finding the leader can take seconds on a busy machine. The load lasts `secondsAfter` from the actual fault.
  let faultAt: number | undefined;
  const lastsUntil = (): number => (faultAt ?? performance.now()) + secondsAfter * 1000;
  const injectOrFail = async (): Promise<number> => {
    try {
      faultAt = await inject();
      return faultAt;
    } finally {
      // After a failure, the loop must end too.
      faultAt ??= 0;
    }
  };
  const [killedAt, loop] = await Promise.all([
    injectOrFail(),
    runOpenLoop(driver, { rate, seconds: secondsBefore + secondsAfter, lastsUntil, drainSeconds, signal }),
  ]);
  loadEnd.abort();
  const replaced = await replacedAt;
  return { loop, killedMs: killedAt - loop.startedAt, replacedMs: replaced && replaced - killedAt };
}

async function otherProgramsDuring({ cpuMs, signal }: BenchCluster, seconds: number): Promise<number> {
  const nodesBeforeMs = await cpuMs();
  const otherProgramsSince = watchOtherPrograms();
  await sleep(seconds * 1000, undefined, { signal });
  return otherProgramsSince((await cpuMs()) - nodesBeforeMs);
}

/** The time at which a follower first names another leader, on the clock of `performance.now`; undefined if the signal aborts before. */
async function untilReplaced({ layout }: BenchCluster, old: number, signal: AbortSignal): Promise<number | undefined> {
  const { status } = machineAt(layout.dir, signal);
  const follower = at(layout.nodes, (old + 1) % layout.nodes.length).name;
  while (!signal.aborted) {
    const leader = (await status(follower).catch(() => undefined))?.leader ?? old;
    if (leader !== old) return performance.now();
    await sleep(askFollowerMs);
  }
  return undefined;
}

/** Suspends a node, entirely or for most of the time, until the result is disposed. */
function stall({ pids, signal }: BenchCluster, node: number, fault: "freeze" | "slow"): Disposable {
  let timer: NodeJS.Timeout | undefined;
  const send = (name: "SIGSTOP" | "SIGCONT"): void => {
    // After an abort, the process may be gone.
    if (!signal.aborted) process.kill(at(pids, node), name);
  };
  const pause = (): void => {
    send("SIGSTOP");
    if (fault === "slow") timer = setTimeout(resume, slowCycle.pausedMs);
  };
  const resume = (): void => {
    send("SIGCONT");
    timer = setTimeout(pause, slowCycle.runningMs);
  };
  pause();
  return {
    [Symbol.dispose]: () => {
      clearTimeout(timer);
      send("SIGCONT");
    },
  };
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
    longestMs: -least(afterKill.map(({ dueMs, answeredMs }) => dueMs - answeredMs)),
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
    value: -least(due.map(({ dueMs, answeredMs }) => dueMs - answeredMs)),
  }));
}

function errorOf({ unanswered, refused }: OpenLoop): string {
  if (refused > 0) return `${refused} commands were refused`;
  return `${unanswered.length} commands had no answer ${drainSeconds} s after the last was sent`;
}

function pictures(file: RunFile): Picture[] {
  const { setup, settings, summary } = file;
  const latencies = file.samples.filter(({ metric }) => metric === "latency");
  if (latencies.length === 0) return throughputPictures(file);
  // The mark spans all values, which gives all panels the same scale.
  const { min, max } = spreadOf(latencies.map(({ value }) => value));
  const mark = [min, max].map((y) => ({ series: "fault", x: 0, y }));
  const panels = ofMetric(summary, "longest wait of a command").map(({ series, median }): Panel => {
    const rows = latencies.filter((row) => row.series.startsWith(series));
    const fault = faultNames.find((name) => name === series) ?? "kill";
    const replaced = ofMetric(summary, replacedMetric).find((figure) => figure.series === series);
    return {
      title: `${faultTitles[fault]}: longest wait ${Math.round(median).toLocaleString("en")} ms, as the median of the runs`,
      width: 760,
      height: 150,
      x: { title: "when the command was due, in seconds from the fault (dashed)" },
      y: { title: "latency, ms", scale: "log" },
      marks: [
        {
          kind: "line",
          dots: false,
          points: rows.map(({ run, x, value }) => ({ series: `run ${run}`, x: Number(x) / 1000, y: value })),
        },
        { kind: "guide", points: mark },
        ...(replaced === undefined ? [] : replacementMarks(replaced, Number(settings.runs), { min, max })),
      ],
    };
  });
  const load = `${settings.rate} of the demo's transfers a second on ${settings.nodes} nodes; the slowest command of every ${settings.binMs} ms`;
  return [
    picture(
      "recovery",
      setup,
      { question: "How long do commands wait when the leader fails?", load, limit: limitText },
      panels,
      1,
    ),
  ];
}

/** A dashed line over the span of all latencies, at the median of the runs in which the leader was replaced. */
function replacementMarks(replaced: Summary, runs: number, span: Omit<Spread, "median">): Panel["marks"] {
  const x = replaced.median / 1000;
  const where = replaced.runs < runs ? `, in ${replaced.runs} of ${runs} runs` : "";
  const series = `replaced after ${x.toFixed(1)} s${where}`;
  return [
    { kind: "guide", points: [span.min, span.max].map((y) => ({ series, x, y })) },
    { kind: "label", align: "right", points: [{ series, x, y: span.min }] },
  ];
}

/** Run files before version 0.6 have no latencies. */
function throughputPictures({ setup, settings, summary, samples }: RunFile): Picture[] {
  const gap = summary.find(({ metric }) => metric.startsWith("gap"));
  const until = Number(settings.secondsAfter) * 1000;
  const shown = samples.filter(({ x }) => Number(x) <= until);
  // Waiting commands are all answered at once; the full peak would flatten the rest of the curve.
  const highest = Number(settings.rate) * 3;
  const kill = [0, highest].map((y) => ({ series: "kill", x: 0, y }));
  const panels = Array.from({ length: Number(settings.runs) }, (_, i): Panel => {
    const rows = shown.filter(({ run }) => run === i + 1);
    return {
      title: `Run ${i + 1}`,
      width: 680,
      height: 110,
      x: { title: "ms from the kill of the leader" },
      y: { title: "commands/s", max: highest },
      marks: [
        { kind: "line", dots: false, points: samplePoints(rows) },
        { kind: "guide", points: kill },
      ],
    };
  });
  const gapText = gap === undefined ? "" : `: median gap ${Math.round(gap.median)} ms`;
  const title = "How long does the cluster pause when its leader is killed?";
  const load = `${settings.nodes} nodes at ${settings.rate} commands/s${gapText}`;
  return [picture("recovery", setup, { question: title, load, limit: limitText }, panels, 1)];
}
