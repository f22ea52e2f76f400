/** `juno bench flood`: batch sizes, queues and memory of the nodes during a flood. */

import type { NodeStatus } from "../cluster/status/node-status.ts";
import type { ExtentFlags, SweepFlags, WorkloadFlags } from "./harness/flags.ts";
import { busyMetric, extentsOf, generatorNotes, measureFlood } from "./harness/measure-flood.ts";
import type { Benchmark, CommonFlags, Session } from "./harness/session.ts";
import { type SweptCluster, sweepSettings, type Variant, variantsOf, withVariant } from "./harness/sweep.ts";
import { electionsIn, peakMemoryMiB, type Sample, watchNodes } from "./harness/watch-nodes.ts";
import { loadTitle, settingsOf, workloadOf } from "./harness/workloads.ts";
import { barPanel, type Panel, type Picture, type Point, picture, samplePoints } from "./report/charts.ts";
import type { Measured, RunFile } from "./report/run-file.ts";
import { labelled, ofMetric, type Row } from "./report/series.ts";

export type FloodFlags = CommonFlags &
  WorkloadFlags &
  SweepFlags &
  ExtentFlags & { readonly batched: boolean; readonly every: number };

export const floodBenchmark: Benchmark<FloodFlags> = {
  name: "flood",
  headline: /^(throughput|latency p99|batch size|greatest memory)/,
  nodes: "swept",
  measure,
  pictures,
};

async function measure(flags: FloodFlags, session: Session): Promise<Measured> {
  const { every, runs = flags.quick ? 1 : 3 } = flags;
  const batched = flags.batched || flags.batch !== undefined;
  const [rows, samples] = [session.keptRows(), session.keptRows("samples")];
  const [workload, extents, variants] = [workloadOf(flags), extentsOf(flags), variantsOf(flags, session)];
  const flood = async (cluster: SweptCluster, { label, open, batch }: Variant, run: number): Promise<void> => {
    const row = (metric: string, unit: string, value: number) =>
      rows.push({ series: label, xName: "", x: "", run, metric, unit, value });
    await measureFlood(cluster, { batched, open, batch, ...extents.warmUp });
    if ((flags.seconds ?? 0) >= 60) session.say(`flooding for ${flags.seconds} s`);
    const watch = await watchNodes(cluster, every);
    try {
      const figures = await measureFlood(cluster, { batched, open, batch, ...extents.measured });
      row("throughput", "commands/s", figures.commandsPerSecond);
      row("latency p50", "ms", figures.p50Ms);
      row("latency p99", "ms", figures.p99Ms);
      row("CPU of all nodes per command", "µs", figures.cpuUsPerCommand);
      row(busyMetric, "%", 100 * figures.busy);
      session.say(
        `${labelled(`run ${run} of ${runs}`, label)}: ${Math.round(figures.commandsPerSecond)}/s, p99 ${figures.p99Ms.toFixed(0)} ms`,
      );
    } finally {
      // An interrupted flood keeps its samples too.
      watch.stop();
      const seen = await watch.samples;
      const shifted = seen.map(({ atMs, statuses }) => ({ atMs: atMs - (seen[0]?.atMs ?? 0), statuses }));
      for (const one of sampleRows(shifted, run)) samples.push({ ...one, series: labelled(label, one.series) });
      for (const [metric, unit, value] of totals(shifted)) row(metric, unit, value);
    }
  };
  const bar = session.bar("floods", runs * variants.length);
  let done = 0;
  for (let run = 1; run <= runs; run++) {
    // The first run gives tables their order. Each flood gets a new cluster, whose memory and log come from it alone.
    for (const variant of run === 1 ? variants : session.random.shuffled(variants)) {
      await withVariant(variant, { ...flags, workload }, session, (cluster) => flood(cluster, variant, run));
      bar(++done);
    }
  }
  const settings = { ...settingsOf(workload), ...sweepSettings(flags), ...extents.settings, runs, batched, every };
  const notes = ["a batch is what the leader appends and sends at once.", ...generatorNotes(rows)];
  return { settings, rows, samples, errors: [], notes };
}

/** The samples as rows: queue depths of the fullest node, memory, and the leader's throughput, batches and syncs. */
export function sampleRows(samples: readonly Sample[], run: number): Row[] {
  const rows: Row[] = [];
  let before: Sample | undefined;
  for (const sample of samples) {
    const x = Math.round(sample.atMs);
    const row = (metric: string, series: string, unit: string, value: number) =>
      rows.push({ series, xName: "time (ms)", x, run, metric, unit, value });
    const { statuses } = sample;
    for (const name of Object.keys(statuses[0]?.mailboxes ?? {})) {
      const depths = statuses.map(({ mailboxes }) => mailboxes[name]?.depth ?? 0);
      row("queue depth", name, "messages", Math.max(...depths));
    }
    const memory = statuses.map(({ rssBytes }) => rssBytes / 2 ** 20);
    row("memory", "largest node", "MiB", Math.max(...memory));
    row("memory", "smallest node", "MiB", Math.min(...memory));
    const leader = leaderAmong(statuses);
    const leaderBefore = before?.statuses.find(({ id }) => id === leader?.id);
    if (leader !== undefined && leaderBefore !== undefined && before !== undefined) {
      const seconds = (sample.atMs - before.atMs) / 1000;
      row("throughput", "committed", "commands/s", (leader.commitIndex - leaderBefore.commitIndex) / seconds);
      const batches = counter(leader, "store", "segments") - counter(leaderBefore, "store", "segments");
      const entries = counter(leader, "store", "entries") - counter(leaderBefore, "store", "entries");
      if (batches > 0) row("batch size", "mean since the sample before", "commands", entries / batches);
      const syncs = counter(leader, "log", "syncs") - counter(leaderBefore, "log", "syncs");
      row("syncs", "leader", "1/s", syncs / seconds);
    }
    before = sample;
  }
  return rows;
}

function totals(samples: readonly Sample[]): (readonly [metric: string, unit: string, value: number])[] {
  // Every node stores the same batches, so the first leader may hand over meanwhile.
  const [first] = samples.flatMap(({ statuses }) => leaderAmong(statuses) ?? []);
  const last = samples.flatMap(({ statuses }) => statuses).findLast(({ id }) => id === first?.id);
  const always = [
    ["greatest memory of a node", "MiB", peakMemoryMiB(samples)],
    ["elections", "terms", electionsIn(samples)],
    ["planned hand-overs", "terms", electionsIn(samples, "planned")],
  ] as const;
  if (first === undefined || last === undefined) return [...always];
  const grown = (actor: string, name: string) => counter(last, actor, name) - counter(first, actor, name);
  const batches = grown("store", "segments");
  if (batches === 0) return [...always];
  const syncs = grown("log", "syncs");
  return [
    ["batch size, mean", "commands", grown("store", "entries") / batches],
    ["commands for each sync", "commands", grown("store", "entries") / Math.max(1, syncs)],
    ...always,
  ];
}

function leaderAmong(statuses: readonly NodeStatus[]): NodeStatus | undefined {
  return statuses.find(({ role }) => role === "leader");
}

function counter(status: NodeStatus, actor: string, name: string): number {
  return status.counters[actor]?.[name] ?? 0;
}

function pictures(file: RunFile): Picture[] {
  const { setup, settings, summary } = file;
  if (ofMetric(summary, "throughput").length < 2) return overTime(file);
  const titles = {
    throughput: "Throughput",
    "latency p99": "Latency, p99",
    "batch size, mean": "Mean batch size of the leader",
    "greatest memory of a node": "Greatest memory of a node",
  };
  const panels = Object.entries(titles).map(([metric, title]) =>
    barPanel(title, ofMetric(summary, metric), ({ series }) => series),
  );
  return [
    picture("flood", setup, ["Which variant handles a flood best?", loadTitle(settings), setup.placed], panels, 2),
  ];
}

function overTime({ setup, settings, samples }: RunFile): Picture[] {
  const runs = Number(settings.runs);
  const of = (metric: string) =>
    samples.filter((row) => row.metric === metric).map((row) => ({ ...row, x: Number(row.x) / 1000 }));
  // A metric with one series gets a line for each run; one with several shows the last run only.
  const points = (metric: string) => {
    const rows = of(metric);
    const several = new Set(rows.map(({ series }) => series)).size > 1;
    const chosen = several ? rows.filter(({ run }) => run === runs) : rows;
    return samplePoints(several ? chosen : chosen.map((row) => ({ ...row, series: `run ${row.run}` })));
  };
  const panel = (title: string, metric: string, unit: string): Panel => ({
    title,
    height: 180,
    x: { title: "seconds from the start of the flood" },
    y: { title: unit },
    marks: [{ kind: "line", dots: false, points: points(metric) }],
  });
  const queues = panel("Queues (fullest node, last run)", "queue depth", "waiting messages");
  const fullest = fullestSeries(of("queue depth"), queuesShown);
  const shownQueues: Panel = {
    ...queues,
    marks: queues.marks.map((mark) => ({ ...mark, points: mark.points.filter(({ series }) => fullest.has(series)) })),
  };
  const throughput = panel("Throughput", "throughput", "commands/s");
  const kind = settings.batched === true ? "batched" : "single";
  const title = `How does a cluster handle a flood of ${kind} commands?`;
  return [
    picture(
      "flood",
      setup,
      [title, loadTitle(settings), setup.placed],
      [
        { ...throughput, marks: throughput.marks.map((mark) => ({ ...mark, points: overLastSecond(mark.points) })) },
        panel("Batch size of the leader", "batch size", "commands"),
        shownQueues,
        panel("Memory (last run)", "memory", "MiB"),
        // Without points there would be no scale.
      ].filter(({ marks }) => marks.some(({ points: shown }) => shown.length > 0)),
      2,
    ),
  ];
}

/** A sample often has one batch more or less than the next, which says nothing about the rate. */
function overLastSecond(points: readonly Point[]): Point[] {
  return points.map((point) => {
    const near = points.filter(
      ({ series, x }) => series === point.series && x <= point.x && Number(x) > Number(point.x) - 1,
    );
    return { ...point, y: near.reduce((sum, { y }) => sum + y, 0) / near.length };
  });
}

/** More lines are hard to distinguish; the CSV has them all. */
const queuesShown = 6;

function fullestSeries(rows: readonly Row[], count: number): Set<string> {
  const peaks = new Map<string, number>();
  for (const { series, value } of rows) peaks.set(series, Math.max(value, peaks.get(series) ?? 0));
  const fullest = [...peaks].sort(([, a], [, b]) => b - a).slice(0, count);
  const least = (fullest[0]?.[1] ?? 0) / 100;
  return new Set(fullest.filter(([, peak]) => peak > least).map(([series]) => series));
}
