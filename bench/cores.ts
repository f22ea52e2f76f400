/**
 * Scaling with cores: the verifier pool alone and a whole cluster on 1 to all cores. The controls are the ideal line and as many
 * independent processes, which show what the machine allows. Each thread's time for a command gives the ceiling for any number of cores.
 */

import type { EngineName } from "../pools/engine.ts";
import { startLoadedCluster } from "./harness/bench-cluster.ts";
import {
  aloneSeries,
  batchingName,
  type ClusterSizes,
  type CoresFigure,
  type CoresJob,
  poolSeries,
} from "./harness/cores-part.ts";
import { coreCounts, usableProcessors } from "./harness/cpu-mask.ts";
import type { WorkloadFlags } from "./harness/flags.ts";
import { moduleFile } from "./harness/installation.ts";
import { measureFlood, warmUp, warmUpCommands } from "./harness/measure-flood.ts";
import { askProcess } from "./harness/measuring-process.ts";
import type { Benchmark, CommonFlags, Session } from "./harness/session.ts";
import { busiestDuring, serialThreads } from "./harness/thread-times.ts";
import { settingsOf, type Workload, workloadOf, workloadTitle } from "./harness/workloads.ts";
import { barPanel, type Panel, type Picture, picture, pointsOf } from "./report/charts.ts";
import type { Measured, RunFile } from "./report/run-file.ts";
import { ofMetric, type Row } from "./report/series.ts";
import { threadNames } from "./scaling/model.ts";

export type CoresFlags = CommonFlags &
  WorkloadFlags & {
    readonly nodes: number;
    readonly cores?: readonly number[];
    readonly commands?: number;
    readonly seconds?: number;
    readonly warmUp?: number;
  };

const full = { commands: 5000, seconds: 3, runs: 5, warmUp: warmUpCommands };
const quick = { commands: 400, seconds: 1, runs: 1, warmUp: 100 };
/** Time for all independent processes to start and warm up. */
const startMs = 1500;
const part = moduleFile("bench/harness/cores-part");

export const coresBenchmark: Benchmark<CoresFlags> = {
  name: "cores",
  headline: /^(rate|speed-up|ceiling)$/,
  measure,
  pictures,
};

async function measure(flags: CoresFlags, session: Session): Promise<Measured | undefined> {
  const usable = usableProcessors();
  if (!usable.ok) {
    session.say(`cores: skipped, since ${usable.reason}`);
    return undefined;
  }
  const processors = usable.value;
  const counts = flags.cores ?? coreCounts(processors.length);
  const tooMany = counts.find((count) => count > processors.length);
  if (tooMany !== undefined)
    throw new Error(`--cores ${tooMany}: only ${processors.length} may be used here; ask for that many at most`);
  const base = flags.quick ? quick : full;
  const runs = flags.runs ?? base.runs;
  const commands = flags.commands ?? base.commands;
  const seconds = flags.seconds ?? base.seconds;
  const { nodes } = flags;
  const { engine, signal } = session;
  const rows = session.keptRows();
  const workload = workloadOf(flags);
  const sizes = { commands, runs, warmUp: base.warmUp };
  // A warm cluster takes long to make, so one for each number of cores serves all runs.
  const clusters = new Map<number, readonly CoresFigure[]>();
  for (const count of session.random.shuffled(counts)) {
    session.say(`a cluster on ${count} of ${processors.length} cores`);
    clusters.set(
      count,
      await runOn(processors.slice(0, count), { part: "cluster", engine, nodes, workload, sizes }, signal),
    );
  }
  const bar = session.bar("measurements", runs * counts.length * 2);
  let done = 0;
  for (let run = 1; run <= runs; run++) {
    const rates = new Map<number, CoresFigure[]>();
    for (const count of session.random.shuffled(counts)) {
      const mask = processors.slice(0, count);
      const figures = (clusters.get(count) ?? []).filter((figure) => figure.run === run);
      for (const measured of session.random.shuffled([
        () => runOn(mask, { part: "pool", engine, threads: count, seconds }, signal),
        () => runAlone(mask, engine, seconds, signal),
      ])) {
        figures.push(...(await measured()));
        bar(++done);
      }
      rates.set(count, figures);
      session.say(`run ${run} of ${runs}, ${count} of ${processors.length} cores: ${line(figures)}`);
    }
    rows.push(...rowsOf(rates, run));
  }
  rows.push(...(await measureThreads(nodes, workload, sizes, session)));
  const settings = { ...settingsOf(workload), nodes, cores: counts, seconds, ...sizes };
  const notes = [
    "nodes and client share the cores of each measurement; speed-up is relative to the fewest cores of the same run.",
    "the pool has as many threads as cores; the thread that feeds it takes a little of one.",
    "independent processes check the same signatures, one process on each core, without a pool: their sum is what the machine allows.",
    "threads are those of the layout spread, each on the node where it is busiest; the ceiling is a second divided by the time of the busiest serial one.",
  ];
  return { settings, rows, samples: [], errors: [], notes };
}

const threadMetric = "time of a thread";

/** Each thread's processor time for a command in the layout `spread`, and the rate that the busiest serial one allows. */
async function measureThreads(
  nodes: number,
  workload: Workload,
  sizes: ClusterSizes,
  session: Session,
): Promise<Row[]> {
  session.say("a cluster with a thread for each actor");
  await using cluster = await startLoadedCluster({ nodes, layout: "spread" }, workload, session);
  const { pids } = cluster;
  await warmUp(cluster, sizes.warmUp);
  const rows: Row[] = [];
  for (let run = 1; run <= sizes.runs; run++) {
    for (const batched of [true, false]) {
      const { result, us } = await busiestDuring(pids, () => measureFlood(cluster, { batched, count: sizes.commands }));
      const same = { series: batchingName(batched), run };
      const ceiling = (1e6 * result.commands) / Math.max(...serialThreads.map((thread) => us[thread]));
      rows.push(
        ...threadNames.map((x) => ({
          ...same,
          xName: "thread",
          x,
          metric: threadMetric,
          unit: "µs/command",
          value: us[x] / result.commands,
        })),
        { ...same, xName: "layout", x: "spread", metric: "ceiling", unit: "commands/s", value: ceiling },
      );
    }
  }
  return rows;
}

/** Runs one measurement on these processors. */
function runOn(processors: readonly number[], job: CoresJob, signal: AbortSignal): Promise<readonly CoresFigure[]> {
  return askProcess(["taskset", "-c", processors.join(","), process.execPath, part], job, signal);
}

/** Runs one process on each of these processors at the same time, and adds up their rates. */
async function runAlone(
  processors: readonly number[],
  engine: EngineName,
  seconds: number,
  signal: AbortSignal,
): Promise<readonly CoresFigure[]> {
  const failed = new AbortController();
  const either = AbortSignal.any([signal, failed.signal]);
  const from = Date.now() + startMs;
  const jobs = processors.map((processor) => runOn([processor], { part: "alone", engine, from, seconds }, either));
  try {
    const figures = (await Promise.all(jobs)).flat();
    const sum = (of: (figure: CoresFigure) => number) => figures.reduce((total, figure) => total + of(figure), 0);
    const value = sum((figure) => figure.value);
    const cpuUs = sum((figure) => figure.value * (figure.cpuUs ?? 0)) / value;
    return [{ series: aloneSeries, unit: "signatures/s", value, cpuUs }];
  } catch (error) {
    // Stop the others: their results are useless, and they would slow down the next measurement.
    failed.abort(error);
    await Promise.allSettled(jobs);
    throw error;
  }
}

/** Rates, speed-ups over the fewest cores, and the pool's rate relative to independent processes. */
export function rowsOf(rates: ReadonlyMap<number, readonly CoresFigure[]>, run: number): Row[] {
  const counts = [...rates.keys()].sort((a, b) => a - b);
  const fewest = counts[0] ?? 1;
  const rateOf = (count: number, series: string) =>
    rates.get(count)?.find((figure) => figure.series === series)?.value ?? Number.NaN;
  return counts.flatMap((x) => {
    const at = { xName: "cores", x, run };
    const measured = (rates.get(x) ?? []).flatMap(({ series, unit, value, cpuUs }): Row[] => [
      { series, ...at, metric: "rate", unit, value },
      { series, ...at, metric: "speed-up", unit: "times", value: value / rateOf(fewest, series) },
      ...(cpuUs === undefined ? [] : [{ series, ...at, metric: "CPU per signature", unit: "µs", value: cpuUs }]),
    ]);
    const value = rateOf(x, poolSeries) / rateOf(x, aloneSeries);
    if (Number.isNaN(value)) return measured;
    return [...measured, { series: poolSeries, ...at, metric: "rate / independent processes", unit: "times", value }];
  });
}

function line(figures: readonly CoresFigure[]): string {
  return figures.map(({ series, unit, value }) => `${series} ${Math.round(value)} ${unit}`).join("; ");
}

function pictures({ setup, settings, summary }: RunFile): Picture[] {
  const values = [settings.cores ?? []].flat().map(Number);
  const fewest = Math.min(...values);
  const ideal = values.map((x) => ({ series: "ideal", x, y: x / fewest }));
  const points = pointsOf(ofMetric(summary, "speed-up"));
  const isAbove = points.some(({ x, y }) => y > Number(x) / fewest);
  const x = { title: "cores", values };
  const speedUp: Panel = {
    title: `Speed-up; dashed: ideal${isAbove ? "; above it: noise" : ""}`,
    x,
    y: { title: "times" },
    marks: [
      { kind: "guide", points: ideal },
      { kind: "line", dots: true, points },
    ],
  };
  const threads = ofMetric(summary, "ceiling").map(({ series, median }) =>
    barPanel(
      `${series}: ceiling ${Math.round(median).toLocaleString("en")}/s`,
      ofMetric(summary, threadMetric).filter((one) => one.series === series),
      ({ x }) => (serialThreads.some((name) => name === x) ? String(x) : `${x} (parallel)`),
    ),
  );
  const load = `${workloadTitle(settings)}; nodes and clients share the cores`;
  return [
    picture("cores", setup, ["How much do more cores help?", load], [speedUp]),
    ...(threads.length === 0 ? [] : [picture("cores-threads", setup, ["Which thread limits a node?", load], threads)]),
  ];
}
