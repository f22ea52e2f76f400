/** `juno bench throughput`: throughput by cluster size, for client batching and leader batching, as the original Juno's README plots it. */

import { scaledLimits } from "../../client/client.ts";
import { capacityHere } from "../../cluster/ops/launch/capacity.ts";
import { processesAdvice } from "../../cluster/ops/launch/process-groups.ts";
import { refusalFigures, refusalMetrics } from "../data/refusals.ts";
import type { Measured, RunFile } from "../data/run-file.ts";
import { labelled, ofMetric, type Summary } from "../data/series.ts";
import { type Traits, variantLabel } from "../data/traits.ts";
import { lengthFigures } from "../experiment/figures.ts";
import {
  equalFloods,
  floodTreatment,
  inFlightSetting,
  type Sending,
  sendingTraits,
} from "../experiment/flood-treatment.ts";
import type { Observed } from "../experiment/observe.ts";
import { memoryOf } from "../experiment/room.ts";
import { runExperiment } from "../experiment/run-experiment.ts";
import type { CommonFlags, Session } from "../experiment/session.ts";
import { runsOf, sweepSettings, variantsOf, withMoreTraits, withOneLayout } from "../experiment/sweep.ts";
import { blocksOf, type TreatmentPlan } from "../experiment/treatment.ts";
import type { ExtentFlags, SweepFlags, WorkloadFlags } from "../load/load-flags.ts";
import { busyMetric, extentsOf } from "../load/measure-flood.ts";
import { mixedFigures } from "../load/request-kinds.ts";
import { settingsOf } from "../load/workloads.ts";
import { type Panel, type Picture, picture, pointsOf, singlePanel } from "../report/charts.ts";
import { originalSetup, originalThroughput } from "../report/original-juno.ts";
import { sweepCurve } from "../report/sweep-curve.ts";
import { loadTitle } from "../report/titles.ts";
import { sharedWorkloadOf } from "../testbed/local-generators.ts";
import { allowsSharedProcesses } from "./refused-flags.ts";
import type { Benchmark } from "./run-benchmark.ts";

export type ThroughputFlags = CommonFlags & WorkloadFlags & SweepFlags & ExtentFlags;

const full = { nodes: [4, 7, 10, 13, 16, 20] };
const quick = { nodes: [1, 4, 7] };

/** Next to a larger cluster, the others would not fit in memory, and all would have to warm up again for each turn. */
const alternatingNodesMax = 20;
const separateNote = `clusters of more than ${alternatingNodesMax} nodes did not take turns with other sizes.`;

const batchingNames = { client: "client batching (batch test)", leader: "leader batching (many test)" } as const;

function seriesOf(traits: Traits): string {
  return labelled(variantLabel(traits), traits.batching ? batchingNames[traits.batching] : "");
}

const ceilingMetric = "estimated ceiling";
const bytesMetric = "leader's bytes per command";

export const throughputBenchmark: Benchmark<ThroughputFlags> = {
  name: "throughput",
  headline: /^(throughput|latency p\d+ of|share of queries|estimated ceiling|leader's bytes)| per batch$/,
  nodes: "swept",
  measure,
  pictures,
};

/** `juno bench all` saves its run with a process for each node under this name. */
export const separateBenchmark: Benchmark<ThroughputFlags> = { ...throughputBenchmark, name: "separate" };

/** `juno bench all` saves its run of examples/workload/smallbank.mjs under this name. */
export const smallbankBenchmark: Benchmark<ThroughputFlags> = { ...throughputBenchmark, name: "smallbank" };

async function measure(flags: ThroughputFlags, session: Session): Promise<Measured> {
  const base = flags.quick ? quick : full;
  const sizes = flags.nodes ?? [
    ...new Set(base.nodes.map((nodes) => Math.min(nodes, session.hosts?.nodesMax ?? nodes))),
  ];
  const runs = runsOf(flags);
  const rows = session.keptRows();
  const [workload, extents] = [sharedWorkloadOf(flags, session), extentsOf(flags)];
  const variants = withOneLayout(
    sizes.flatMap((nodes) => variantsOf({ ...flags, nodes: [nodes] }, session)),
    session,
  );
  const treatments = variants.map((variant) => {
    const { nodes, down = 0, open, batch } = variant;
    const record = (figures: Observed, sending: Sending, run: number): void => {
      const traits: Traits = { ...variant.traits, ...sendingTraits[sending] };
      const row = (metric: string, unit: string, value: number) =>
        rows.push({ series: seriesOf(traits), traits, xName: "nodes", x: nodes, run, metric, unit, value });
      row("throughput", "commands/s", figures.commandsPerSecond);
      // The time of a thread that nodes share says nothing about one node on a machine of its own.
      if (flags.processes === undefined) row(ceilingMetric, "commands/s", figures.ceiling);
      row(bytesMetric, "bytes", figures.leaderBytes);
      for (const figure of figures.ofBatch) row(...figure);
      row("CPU per command and node", "µs", figures.cpuUsPerCommand / (nodes - down));
      row("latency p50 in the flood", "ms", figures.p50Ms);
      row("latency p99 in the flood", "ms", figures.p99Ms);
      for (const figure of [...mixedFigures(figures), ...refusalFigures(figures), ...figures.regional]) row(...figure);
      row(busyMetric, "%", 100 * figures.busy);
      for (const figure of lengthFigures(figures)) row(...figure);
    };
    const floods = equalFloods(workload, { open, batch, ...extents.measured });
    // Rows have the size as their x, but observations need it among their traits.
    const sized = withMoreTraits(variant, { swept: { nodes: String(nodes), ...variant.traits?.swept } });
    const treatment = floodTreatment({ variant: sized, use: { ...flags, workload }, runs, floods, record }, session);
    return { ...treatment, block: String(Math.max(nodes, alternatingNodesMax)) };
  });
  const settings = {
    ...settingsOf(workload),
    ...sweepSettings(flags, variants),
    nodes: sizes,
    ...inFlightSetting(treatments),
    ...extents.settings,
    runs,
  };
  const advice = adviceFor(treatments, flags, session);
  if (advice !== undefined) session.say(advice);
  const measured = await runExperiment({ settings, treatments, runs, warmUp: extents.warmUp }, session);
  // Metrics keep their order, so the throughput is printed first.
  const metrics = [...new Set(rows.map(({ metric }) => metric))];
  rows.sort(
    (a, b) =>
      metrics.indexOf(a.metric) - metrics.indexOf(b.metric) ||
      a.series.localeCompare(b.series, "en", { numeric: true }) ||
      a.run - b.run,
  );
  return {
    ...measured,
    rows,
    notes: [
      ...(session.hosts ? [] : notesFor(sizes)),
      ...(blocksOf(treatments).length > 1 ? [separateNote] : []),
      flags.processes ? sharingNote : ceilingNote,
    ],
  };
}

/** Suggests `--processes` where it would help, and is possible. */
function adviceFor(treatments: readonly TreatmentPlan[], flags: ThroughputFlags, session: Session): string | undefined {
  if (flags.processes !== undefined || !allowsSharedProcesses(flags, session.settings)) return undefined;
  const lacksMemory = Math.max(...treatments.map(memoryOf)) > capacityHere().memoryBytes;
  return processesAdvice(Math.max(...treatments.map(({ variant }) => variant.nodes)), lacksMemory);
}

function notesFor(sizes: readonly number[]): string[] {
  const largest = Math.max(...sizes);
  return [
    `every node checks every command's signature, and all nodes share this machine: with ${largest} nodes each command ` +
      `is checked ${largest} times by the same processors. On machines of their own the curve would be flatter.`,
  ];
}

const ceilingNote =
  "the ceiling is an estimate for a machine for each node: the rate that the busiest thread of this layout allows.";

const sharingNote = "nodes of one process share compiled code and threads, but no verdict, hash or state.";

function pictures(file: RunFile): Picture[] {
  const { benchmark, setup, settings } = file;
  const values = [...new Set(file.summary.map(({ x }) => Number(x)))].sort((a, b) => a - b);
  const curve = values.length === 1 ? sweepCurve(file, seriesOf) : undefined;
  const { x, summary } = curve ?? { x: { title: "nodes", values }, summary: file.summary };
  const line = (metric: string) => ({ kind: "line", dots: true, points: pointsOf(ofMetric(summary, metric)) }) as const;
  const panel = (title: string, metric: string, unit: string): Panel => ({
    title,
    x,
    y: { title: unit },
    marks: [line(metric)],
  });
  const measured = panel("Throughput", "throughput", "commands/s");
  const cost = panel("Processor time per command and node", "CPU per command and node", "µs");
  const question = curve
    ? `How does throughput change in a cluster of ${values[0]}?`
    : "How does throughput change with cluster size?";
  const title = { question, load: `floods of ${loadTitle(settings)}` };
  const hasCeiling = ofMetric(summary, ceilingMetric).length > 0;
  // Such a run file lacks the leader's bytes too.
  if (!hasCeiling && settings.processes === undefined) return [picture(benchmark, setup, title, [measured, cost])];
  const logarithmic: Panel = { ...measured, y: { title: "commands/s (logarithmic)", scale: "log" } };
  const withCeiling: Panel = {
    ...logarithmic,
    title: "Dashed: estimate with a machine for each node",
    marks: [...measured.marks, { ...line(ceilingMetric), dashed: true }],
  };
  const successful: Panel = {
    ...measured,
    title: "Solid: successful commands. Dashed: all",
    marks: [line(refusalMetrics.successful), { ...line(refusalMetrics.total), dashed: true }],
  };
  const panels: Panel[] = [
    hasCeiling ? withCeiling : logarithmic,
    ...(ofMetric(summary, refusalMetrics.successful).length > 0 ? [successful] : []),
    { ...cost, title: "A node's processor time for a command" },
    panel("Leader's bytes for a command", bytesMetric, "bytes to the other nodes"),
  ];
  if (!hasOriginalLoad(file)) return [picture(benchmark, setup, title, panels, 2)];
  const original = originalThroughput.filter((figure) => Number(figure.x) <= Math.max(...values));
  // Equal names give each kind of batching one colour.
  const byKind = (figure: Summary): Summary => ({ ...figure, series: `${figure.traits?.batching} batching` });
  const ours = pointsOf(ofMetric(summary, "throughput").map(byKind));
  const theirs = pointsOf(original.map(byKind));
  const compared: Panel = {
    ...measured,
    ...singlePanel,
    // On a linear axis, the small clusters of a wide range would be too close to tell apart.
    x: Math.max(...values) > 8 * Math.min(...values) ? { ...x, title: "nodes (logarithmic)", scale: "log" } : x,
    title: `Solid: this Juno. Dashed: the original Juno (${originalSetup})`,
    marks: [
      { kind: "line", dots: true, points: ours },
      { kind: "line", dots: true, dashed: true, points: theirs },
    ],
  };
  return [
    picture(benchmark, setup, title, [compared]),
    picture(
      `${benchmark}-costs`,
      setup,
      { ...title, question: "What does a larger cluster cost each node?" },
      panels,
      2,
    ),
  ];
}

/** Whether the run is a plain `batch test` and `many test` on one machine, with at least two of the original's cluster sizes. */
function hasOriginalLoad({ settings, setup, summary }: RunFile): boolean {
  const isPlain = ["open", "batch", "delay", "regions", "down", "set"].every((name) => settings[name] === undefined);
  const shared = ofMetric(summary, "throughput").filter(
    ({ traits, x }) =>
      traits?.batching === "leader" &&
      variantLabel(traits) === "" &&
      originalThroughput.some((figure) => figure.x === x),
  );
  // Several generators share the commands in flight of the one client.
  const isOneClient = settings.keys === 1 || settings.inFlight === scaledLimits().requestsMax;
  return settings.workload === "demo" && isOneClient && isPlain && !setup.hosts && shared.length > 1;
}
