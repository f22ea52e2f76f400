/** `juno bench throughput`: throughput by cluster size, for client batching and leader batching, as the original Juno's README plots it. */

import type { ExtentFlags, SweepFlags, WorkloadFlags } from "./harness/flags.ts";
import { busyMetric, extentsOf, generatorNotes, measureFlood } from "./harness/measure-flood.ts";
import type { Benchmark, CommonFlags, Session } from "./harness/session.ts";
import { type SweptCluster, sweepSettings, type Variant, variantsOf, withVariant } from "./harness/sweep.ts";
import { loadTitle, settingsOf, workloadOf } from "./harness/workloads.ts";
import { type Panel, type Picture, picture, pointsOf } from "./report/charts.ts";
import type { Measured, RunFile } from "./report/run-file.ts";
import { labelled, ofMetric } from "./report/series.ts";

export type ThroughputFlags = CommonFlags & WorkloadFlags & SweepFlags & ExtentFlags;

const full = { nodes: [4, 7, 10, 13, 16, 20], runs: 3 };
const quick = { nodes: [1, 4, 7], runs: 1 };

const seriesNames = { batched: "client batching (batch test)", single: "leader batching (many test)" } as const;

export const throughputBenchmark: Benchmark<ThroughputFlags> = {
  name: "throughput",
  headline: /^throughput$/,
  nodes: "swept",
  measure,
  pictures,
};

async function measure(flags: ThroughputFlags, session: Session): Promise<Measured> {
  const base = flags.quick ? quick : full;
  const sizes = flags.nodes ?? [
    ...new Set(base.nodes.map((nodes) => Math.min(nodes, session.hosts?.nodesMax ?? nodes))),
  ];
  const runs = flags.runs ?? base.runs;
  const rows = session.keptRows();
  const [workload, extents] = [workloadOf(flags), extentsOf(flags)];
  const variants = sizes.flatMap((nodes) => variantsOf({ ...flags, nodes: [nodes] }, session));
  const flood = async (
    cluster: SweptCluster,
    { label, nodes, down = 0, open, batch }: Variant,
    run: number,
  ): Promise<void> => {
    const rates: string[] = [];
    for (const batched of [true, false]) await measureFlood(cluster, { batched, open, batch, ...extents.warmUp });
    for (const kind of session.random.shuffled(["batched", "single"] as const)) {
      const figures = await measureFlood(cluster, { batched: kind === "batched", open, batch, ...extents.measured });
      const row = (metric: string, unit: string, value: number) =>
        rows.push({ series: labelled(label, seriesNames[kind]), xName: "nodes", x: nodes, run, metric, unit, value });
      row("throughput", "commands/s", figures.commandsPerSecond);
      row("CPU per command and node", "µs", figures.cpuUsPerCommand / (nodes - down));
      row("latency p50 in the flood", "ms", figures.p50Ms);
      row("latency p99 in the flood", "ms", figures.p99Ms);
      row(busyMetric, "%", 100 * figures.busy);
      rates.push(`${kind} ${Math.round(figures.commandsPerSecond)}/s`);
    }
    session.say(`${labelled(`run ${run} of ${runs}, ${nodes} nodes`, label)}: ${rates.join(", ")}`);
  };
  const bar = session.bar("clusters", runs * variants.length);
  let done = 0;
  // Each run visits all variants, so that load from other processes affects all alike.
  for (let run = 1; run <= runs; run++) {
    for (const variant of session.random.shuffled(variants)) {
      await withVariant(variant, { ...flags, workload }, session, (cluster) => flood(cluster, variant, run));
      bar(++done);
    }
  }
  // Metrics keep their order, so the throughput is printed first.
  const metrics = [...new Set(rows.map(({ metric }) => metric))];
  rows.sort(
    (a, b) =>
      metrics.indexOf(a.metric) - metrics.indexOf(b.metric) ||
      a.series.localeCompare(b.series, "en", { numeric: true }) ||
      a.run - b.run,
  );
  const settings = { ...settingsOf(workload), ...sweepSettings(flags), nodes: sizes, ...extents.settings, runs };
  return {
    settings,
    rows,
    samples: [],
    errors: [],
    notes: [...(session.hosts ? [] : notesFor(sizes)), ...generatorNotes(rows)],
  };
}

function notesFor(sizes: readonly number[]): string[] {
  const largest = Math.max(...sizes);
  return [
    `every node checks every command's signature, and all nodes share this machine: with ${largest} nodes each command ` +
      `is checked ${largest} times by the same processors. On machines of their own the curve would be flatter.`,
  ];
}

function pictures({ setup, settings, summary }: RunFile): Picture[] {
  const values = [...new Set(summary.map(({ x }) => Number(x)))].sort((a, b) => a - b);
  const x = { title: "nodes", values };
  const panel = (title: string, metric: string, unit: string): Panel => ({
    title,
    x,
    y: { title: unit },
    marks: [{ kind: "line", dots: true, points: pointsOf(ofMetric(summary, metric)) }],
  });
  const title = ["How does throughput change with cluster size?", loadTitle(settings), setup.placed] as const;
  return [
    picture("throughput", setup, title, [
      panel("Throughput", "throughput", "commands/s"),
      panel("Processor time per command and node", "CPU per command and node", "µs"),
    ]),
  ];
}
