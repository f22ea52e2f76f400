/** `juno bench flood`: batch sizes, queues and memory of the nodes during a flood. */

import type { NodeStatus } from "../../cluster/status/node-status.ts";
import type { Fault } from "../data/axes.ts";
import { refusalFigures, refusalMetrics } from "../data/refusals.ts";
import type { Measured, RunFile } from "../data/run-file.ts";
import { type Figure, labelled, ofMetric, type Row } from "../data/series.ts";
import { type Traits, variantLabel, variantTitle } from "../data/traits.ts";
import { lengthFigures } from "../experiment/figures.ts";
import { floodTreatment, inFlightSetting, type Sending } from "../experiment/flood-treatment.ts";
import type { Observed } from "../experiment/observe.ts";
import { runExperiment } from "../experiment/run-experiment.ts";
import type { CommonFlags, Session } from "../experiment/session.ts";
import { runsOf, sweepSettings, variantsOf } from "../experiment/sweep.ts";
import type { Answered } from "../load/generator.ts";
import type { ExtentFlags, SweepFlags, WorkloadFlags } from "../load/load-flags.ts";
import { busyMetric, extentsOf } from "../load/measure-flood.ts";
import { mixedFigures, requestKinds } from "../load/request-kinds.ts";
import { settingsOf } from "../load/workloads.ts";
import { barPanel, type Panel, type Picture, picture, pointsOf, samplePoints, singlePanel } from "../report/charts.ts";
import { figureLines } from "../report/result-table.ts";
import { withSameNames } from "../report/same-names.ts";
import { smoothRates } from "../report/smooth-rates.ts";
import { sweepCurve } from "../report/sweep-curve.ts";
import { loadTitle } from "../report/titles.ts";
import { sharedWorkloadOf } from "../testbed/local-generators.ts";
import { electionsIn, peakMemoryMiB, type Sample } from "../testbed/watch-nodes.ts";
import { floodUnderFaults } from "./faults/flood-under-faults.ts";
import { hasShares, sharePicture, shareTable } from "./faults/share-report.ts";
import type { Benchmark } from "./run-benchmark.ts";

export type FloodFlags = CommonFlags &
  WorkloadFlags &
  SweepFlags &
  ExtentFlags & {
    readonly batched: boolean;
    readonly every: number;
    readonly fault?: readonly Fault[];
    readonly quietClient?: boolean;
  };

const headlineMetrics =
  /^(throughput|latency p99|latency p50 of|share of queries|CPU of all|batch size|greatest memory)/;

export const floodBenchmark: Benchmark<FloodFlags> = {
  name: "flood",
  headline: (summary) => (hasShares(summary) ? shareTable(summary) : figureLines(summary, headlineMetrics)),
  nodes: "swept",
  measure,
  pictures,
};

/** `juno bench all` saves its flood with faults under this name, next to the one without. */
export const faultsBenchmark: Benchmark<FloodFlags> = { ...floodBenchmark, name: "faults" };

/** `juno bench all` saves its flood of a lone validator in two layouts under this name. */
export const memoryBenchmark: Benchmark<FloodFlags> = { ...floodBenchmark, name: "memory", pictures: () => [] };

async function measure(flags: FloodFlags, session: Session): Promise<Measured> {
  if (flags.fault !== undefined) return floodUnderFaults(flags, flags.fault, session);
  const { every } = flags;
  const runs = runsOf(flags);
  const batched = flags.batched || flags.batch !== undefined;
  const [rows, samples] = [session.keptRows(), session.keptRows("samples")];
  const [workload, extents, variants] = [
    sharedWorkloadOf(flags, session),
    extentsOf(flags),
    variantsOf(flags, session),
  ];
  const treatments = variants.map((variant) => {
    const { traits, open, batch } = variant;
    const label = variantLabel(traits);
    const row = (run: number, metric: string, unit: string, value: number) =>
      rows.push({ series: label, traits, xName: "", x: "", run, metric, unit, value });
    const record = (figures: Observed, _: Sending, run: number, waits: readonly Figure[]): void => {
      row(run, "throughput", "commands/s", figures.commandsPerSecond);
      row(run, "latency p50", "ms", figures.p50Ms);
      row(run, "latency p99", "ms", figures.p99Ms);
      for (const figure of [...mixedFigures(figures), ...refusalFigures(figures), ...waits, ...figures.regional])
        row(run, ...figure);
      row(run, "CPU of all nodes per command", "µs", figures.cpuUsPerCommand);
      row(run, busyMetric, "%", 100 * figures.busy);
      for (const figure of lengthFigures(figures)) row(run, ...figure);
    };
    const recordSamples = (seen: readonly Sample[], run: number): void => {
      const shifted = seen.map((sample) => ({ ...sample, atMs: sample.atMs - (seen[0]?.atMs ?? 0) }));
      for (const one of sampleRows(shifted, run))
        samples.push({ ...one, series: labelled(label, one.series), traits: { ...traits, ...one.traits } });
      for (const [metric, unit, value] of totals(shifted)) row(run, metric, unit, value);
    };
    const floods = { [batched ? "batched" : "single"]: { batched, open, batch, ...extents.measured } };
    const sampling = { everyMs: every, record: recordSamples };
    return floodTreatment({ variant, use: { ...flags, workload }, runs, floods, record, sampling }, session);
  });
  const settings = {
    ...settingsOf(workload),
    ...sweepSettings(flags, variants),
    ...inFlightSetting(treatments),
    ...extents.settings,
    runs,
    batched,
    every,
    ...(flags.quietClient && { quietClient: true }),
  };
  const measured = await runExperiment({ settings, treatments, runs, warmUp: extents.warmUp }, session);
  return { ...measured, notes: ["a batch is what the leader appends and sends at once."] };
}

/** The samples as rows: the clients' answers, queue depths of the fullest node, memory, and the leader's batches and syncs. */
export function sampleRows(samples: readonly Sample[], run: number): Row[] {
  const rows: Row[] = [];
  const answeredBetween = (kind: keyof Answered, first?: Sample, last?: Sample): number =>
    answeredIn(last, kind) - answeredIn(first, kind);
  const isMixed = requestKinds.every((kind) => answeredBetween(kind, samples[0], samples.at(-1)) > 0);
  let before: Sample | undefined;
  for (const sample of samples) {
    const x = Math.round(sample.atMs);
    const row = (metric: string, series: string, unit: string, value: number, traits?: Traits) =>
      rows.push({ series, xName: "time (ms)", x, run, metric, unit, value, ...(traits && { traits }) });
    const { statuses } = sample;
    for (const name of Object.keys(statuses[0]?.mailboxes ?? {})) {
      const depths = statuses.map(({ mailboxes }) => mailboxes[name]?.depth ?? 0);
      row("queue depth", name, "messages", Math.max(...depths));
    }
    const memory = statuses.map(({ rssBytes }) => rssBytes / 2 ** 20);
    row("memory", `largest ${memoryHolder(statuses)}`, "MiB", Math.max(...memory));
    row("memory", `smallest ${memoryHolder(statuses)}`, "MiB", Math.min(...memory));
    const seconds = (sample.atMs - (before?.atMs ?? 0)) / 1000;
    // Counted by the clients, as in the table: the log has no queries, and has the validators' reports.
    if (before !== undefined)
      for (const kind of ["all", ...(isMixed ? requestKinds : [])] as const) {
        const rate = answeredBetween(kind, before, sample) / seconds;
        row("throughput", kind, "commands/s", rate, kind === "all" ? undefined : { kind });
      }
    const leader = leaderAmong(statuses);
    const leaderBefore = before?.statuses.find(({ id }) => id === leader?.id);
    if (leader !== undefined && leaderBefore !== undefined) {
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

/** Only the memory of a whole process can be measured. */
function memoryHolder(statuses: readonly NodeStatus[]): "node" | "process" {
  return statuses.some(({ processNodes }) => processNodes !== undefined) ? "process" : "node";
}

function answeredIn(sample: Sample | undefined, kind: keyof Answered): number {
  return (sample?.answered ?? []).reduce((sum, counts) => sum + counts[kind], 0);
}

function totals(samples: readonly Sample[]): (readonly [metric: string, unit: string, value: number])[] {
  // Every node stores the same batches, so the first leader may hand over meanwhile.
  const [first] = samples.flatMap(({ statuses }) => leaderAmong(statuses) ?? []);
  const last = samples.flatMap(({ statuses }) => statuses).findLast(({ id }) => id === first?.id);
  const always = [
    [`greatest memory of a ${memoryHolder(samples[0]?.statuses ?? [])}`, "MiB", peakMemoryMiB(samples)],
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

function pictures(run: RunFile): Picture[] {
  const file = withSameNames(run);
  const { setup, settings, summary } = file;
  if (hasShares(summary)) return [sharePicture(file)];
  if (summary.every(({ series }) => series === "")) return overTime(file);
  const titles = {
    "batch size, mean": "Mean batch size of the leader",
    throughput: "Throughput",
    "latency p99": "Latency, p99",
    ...(ofMetric(summary, "greatest memory of a process").length > 0
      ? { "greatest memory of a process": "Greatest memory of a process" }
      : { "greatest memory of a node": "Greatest memory of a node" }),
    ...(ofMetric(summary, refusalMetrics.share).length > 0 && {
      [refusalMetrics.successful]: "Successful throughput",
      [refusalMetrics.share]: "Refused",
    }),
    ...(ofMetric(summary, "share of queries").length > 0 && {
      "throughput of commands": "Throughput of commands",
      "throughput of queries": "Throughput of queries",
      "latency p99 of commands": "Latency of commands, p99",
      "latency p99 of queries": "Latency of queries, p99",
    }),
  };
  const curve = sweepCurve(file);
  const panels = Object.entries(titles).map(([metric, title]): Panel => {
    const figures = ofMetric(curve?.summary ?? summary, metric);
    if (curve === undefined) return barPanel(title, figures, ({ series }) => series);
    const isLog = curve.x.scale === "log" && !metric.includes("memory") && figures.every(({ min }) => min > 0);
    return {
      title,
      height: 180,
      x: curve.x,
      y: { title: figures[0]?.unit ?? "", scale: isLog ? "log" : "linear" },
      marks: [{ kind: "line", dots: true, points: pointsOf(figures) }],
    };
  });
  const flood = `a flood of ${settings.batched === true ? "batched" : "single"} commands`;
  const question = Array.isArray(settings.open)
    ? `How do the leader's batches grow in ${flood}?`
    : `How does each variant handle ${flood}?`;
  const draw = (name: string, text: string, drawn: readonly Panel[]): Picture => ({
    ...picture(name, setup, { question: text, load: loadTitle(settings) }, drawn, 2),
    labelOf: variantTitle,
  });
  const [batches, ...others] = panels;
  const variesOnlyLoad = Array.isArray(settings.open) && curve?.summary.every(({ series }) => series === "");
  if (!variesOnlyLoad || batches === undefined) return [draw("flood", question, panels)];
  return [
    draw("flood", question, [
      withValues({
        ...batches,
        ...singlePanel,
        x: { ...batches.x, title: `${settings.batched ? "batches" : "commands"} in flight (sent, not yet answered)` },
        y: {
          ...batches.y,
          title: "mean commands per batch",
          ...(batches.y.scale === "log" && { values: [1, 10, 100, 1000, 10_000] }),
        },
      }),
    ]),
    draw("flood-effects", "How do throughput, latency and memory follow the load?", others),
  ];
}

/** Values are hard to read from a logarithmic axis. */
function withValues(panel: Panel): Panel {
  const points = panel.marks
    .flatMap((mark) => mark.points)
    .map(({ x, y }) => ({ x, y, series: Math.round(y).toLocaleString("en") }));
  return { ...panel, marks: [...panel.marks, { kind: "label", align: "right", points }] };
}

function overTime({ setup, settings, samples }: RunFile): Picture[] {
  const runs = samples.at(-1)?.run;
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
  const isMixed = of("throughput").some(({ traits }) => traits?.kind === "queries");
  const hasQueries = isMixed || settings.workload === "balances";
  const throughput = panel(
    isMixed ? "Throughput (last run)" : "Throughput",
    "throughput",
    hasQueries ? "answers/s" : "commands/s",
  );
  const kind = settings.batched === true ? "batched" : "single";
  const title = `How does a cluster handle a flood of ${kind} commands?`;
  return [
    picture(
      "flood",
      setup,
      { question: title, load: loadTitle(settings) },
      [
        { ...throughput, marks: throughput.marks.map((mark) => ({ ...mark, points: smoothRates(mark.points) })) },
        panel("Batch size of the leader", "batch size", "commands"),
        shownQueues,
        panel("Memory (last run)", "memory", "MiB"),
        // Without points there would be no scale.
      ].filter(({ marks }) => marks.some(({ points: shown }) => shown.length > 0)),
      2,
    ),
  ];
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
