/** `juno bench recovery`: throughput after the leader is killed under steady load, and the time without commits. */

import { setTimeout as sleep } from "node:timers/promises";
import { type BenchCluster, startLoadedCluster } from "./harness/bench-cluster.ts";
import { measureFlood } from "./harness/measure-flood.ts";
import { type Answer, type OpenLoop, runOpenLoop } from "./harness/open-loop.ts";
import type { Benchmark, CommonFlags, Session } from "./harness/session.ts";
import { demoOf } from "./harness/workloads.ts";
import { type Panel, type Picture, picture, samplePoints } from "./report/charts.ts";
import type { Measured, RunFile } from "./report/run-file.ts";
import type { Row } from "./report/series.ts";

export type RecoveryFlags = CommonFlags & {
  readonly nodes: number;
  readonly rate: number;
  readonly threads?: number;
};

const full = { runs: 5, secondsBefore: 2, secondsAfter: 3 };
/** An election may take longer than `secondsAfter`; late answers are waited for in any case. */
const quick = { runs: 1, secondsBefore: 1, secondsAfter: 3 };
const binMs = 50;
const drainSeconds = 20;

export const recoveryBenchmark: Benchmark<RecoveryFlags> = { name: "recovery", headline: /./, measure, pictures };

export type Recovery = {
  /** From the kill to the first answer to a command that was due after it, which only a new leader can commit. */
  readonly gapMs: number;
  /** The longest time without any answer that ends after the kill. */
  readonly silenceMs: number;
  /** Commands that were due before the kill and answered after it. */
  readonly caught: number;
  /** The longest latency of any command. */
  readonly longestMs: number;
};

async function measure(flags: RecoveryFlags, session: Session): Promise<Measured> {
  const { nodes, rate } = flags;
  if (nodes < 4) {
    throw new Error("a cluster of fewer than 4 nodes cannot continue without its leader; use --nodes 4 or more");
  }
  const base = flags.quick ? quick : full;
  const runs = flags.runs ?? base.runs;
  const seconds = base.secondsBefore + base.secondsAfter;
  const rows = session.keptRows();
  const samples: Row[] = [];
  const errors: string[] = [];
  const bar = session.bar("commands", runs * seconds * rate);
  for (let run = 1; run <= runs; run++) {
    const onProgress = (sent: number): void => bar((run - 1) * seconds * rate + sent);
    const { loop, killedMs } = await endLeader({ ...base, ...flags, by: "SIGKILL", onProgress }, session);
    const recovery = recoveryOf(loop.answers, killedMs);
    if (recovery === undefined || loop.unanswered.length > 0 || loop.refused > 0) {
      errors.push(`run ${run}: ${errorOf(loop)}`);
      continue;
    }
    samples.push(...binRows(loop, killedMs, run));
    const row = (metric: string, unit: string, value: number) =>
      rows.push({ series: "", xName: "", x: "", run, metric, unit, value });
    row("gap from the kill to the next commit", "ms", recovery.gapMs);
    row("longest silence", "ms", recovery.silenceMs);
    row("commands caught by the kill", "commands", recovery.caught);
    row("longest wait of a command", "ms", recovery.longestMs);
    session.say(`run ${run} of ${runs}: gap ${Math.round(recovery.gapMs)} ms`);
  }
  const settings = { nodes, rate, runs, secondsBefore: base.secondsBefore, secondsAfter: base.secondsAfter, binMs };
  return { settings, rows, samples, errors, notes: [] };
}

type LeaderEnd = Pick<RecoveryFlags, "nodes" | "rate" | "threads"> & {
  readonly by: "SIGKILL" | "SIGTERM";
  readonly secondsBefore: number;
  readonly secondsAfter: number;
  readonly onProgress: (sent: number) => void;
};

/** Starts a cluster, and ends its leader under a steady load; `killedMs` counts from the start of the loop. */
export async function endLeader(end: LeaderEnd, session: Session): Promise<{ loop: OpenLoop; killedMs: number }> {
  const { nodes, rate, threads, secondsBefore, secondsAfter, onProgress } = end;
  await using cluster = await startLoadedCluster({ nodes, threads }, demoOf(1), session);
  const { driver, signal } = cluster;
  await measureFlood(cluster, { batched: false, count: 500 });
  const killed = killLeaderAfter(cluster, end);
  // Its error is reported below; a cancelled measurement does not wait for it.
  killed.catch(() => undefined);
  const seconds = secondsBefore + secondsAfter;
  const loop = await runOpenLoop(driver, { rate, seconds, drainSeconds, signal, onProgress });
  return { loop, killedMs: (await killed) - loop.startedAt };
}

async function killLeaderAfter(cluster: BenchCluster, { secondsBefore, by }: LeaderEnd): Promise<number> {
  await sleep(secondsBefore * 1000, undefined, { signal: cluster.signal });
  return cluster.kill(await cluster.leader(), by);
}

/** Undefined if no command that was due after the kill was answered. */
export function recoveryOf(answers: readonly Answer[], killedMs: number): Recovery | undefined {
  const times = answers.map(({ answeredMs }) => answeredMs).sort((a, b) => a - b);
  const next = answers.filter(({ dueMs }) => dueMs > killedMs).map(({ answeredMs }) => answeredMs);
  if (next.length === 0) return undefined;
  let silenceMs = 0;
  for (const [i, time] of times.entries()) {
    if (time > killedMs) silenceMs = Math.max(silenceMs, time - (times[i - 1] ?? 0));
  }
  return {
    gapMs: least(next) - killedMs,
    silenceMs,
    caught: answers.filter(({ dueMs, answeredMs }) => dueMs <= killedMs && answeredMs > killedMs).length,
    longestMs: -least(answers.map(({ dueMs, answeredMs }) => dueMs - answeredMs)),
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

function errorOf({ unanswered, refused }: OpenLoop): string {
  if (refused > 0) return `${refused} commands were refused`;
  return `${unanswered.length} commands had no answer ${drainSeconds} s after the last was sent`;
}

function pictures({ setup, settings, summary, samples }: RunFile): Picture[] {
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
  return [picture("recovery", setup, [title, load, setup.placed], panels, 1)];
}
