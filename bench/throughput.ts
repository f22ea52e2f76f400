/** `juno bench throughput`: throughput by cluster size, for client batching and leader batching, as the original Juno's README plots it. */

import { startLoadedCluster } from "./harness/bench-cluster.ts";
import type { WorkloadFlags } from "./harness/flags.ts";
import { measureFlood } from "./harness/measure-flood.ts";
import type { Benchmark, CommonFlags, Session } from "./harness/session.ts";
import { settingsOf, workloadOf, workloadTitle } from "./harness/workloads.ts";
import { type Panel, type Picture, picture, pointsOf } from "./report/charts.ts";
import type { Measured, RunFile } from "./report/run-file.ts";
import { ofMetric } from "./report/series.ts";

export type ThroughputFlags = CommonFlags &
  WorkloadFlags & {
    readonly nodes?: readonly number[];
    readonly commands?: number;
    readonly threads?: number;
  };

/** `warmUp` commands of each kind run before the first measured one, so that V8 has compiled most hot paths. */
const full = { nodes: [4, 7, 10, 13, 16, 20], commands: 5000, runs: 5, warmUp: 10_000 };
const quick = { nodes: [1, 4, 7], commands: 1000, runs: 1, warmUp: 1000 };

const seriesNames = { batched: "client batching (batch test)", single: "leader batching (many test)" } as const;

export const throughputBenchmark: Benchmark<ThroughputFlags> = { name: "throughput", measure, pictures };

async function measure(flags: ThroughputFlags, session: Session): Promise<Measured> {
  const base = flags.quick ? quick : full;
  const sizes = flags.nodes ?? base.nodes;
  const commands = flags.commands ?? base.commands;
  const runs = flags.runs ?? base.runs;
  const warmUp = Math.min(2 * commands, base.warmUp);
  const rows = session.keptRows();
  const workload = workloadOf(flags);
  const bar = session.bar("commands", runs * sizes.length * 2 * (warmUp + commands));
  let before = 0;
  const progress = (done: number) => bar(before + done);
  // Each run visits all sizes, so that load from other processes affects all alike. Each size gets a new cluster: clusters that run
  // at the same time share the processors.
  for (let run = 1; run <= runs; run++) {
    for (const nodes of session.random.shuffled(sizes)) {
      await using cluster = await startLoadedCluster({ nodes, threads: flags.threads }, workload, session);
      for (const batched of [true, false]) {
        await measureFlood(cluster, { batched, count: warmUp }, progress);
        before += warmUp;
      }
      const rates: string[] = [];
      for (const kind of session.random.shuffled(["batched", "single"] as const)) {
        const figures = await measureFlood(cluster, { batched: kind === "batched", count: commands }, progress);
        before += commands;
        const { commandsPerSecond, cpuUsPerCommand, p50Ms, p99Ms } = figures;
        const row = (metric: string, unit: string, value: number) =>
          rows.push({ series: seriesNames[kind], xName: "nodes", x: nodes, run, metric, unit, value });
        row("throughput", "commands/s", commandsPerSecond);
        row("CPU per command and node", "µs", cpuUsPerCommand / nodes);
        row("latency p50 in the flood", "ms", p50Ms);
        row("latency p99 in the flood", "ms", p99Ms);
        rates.push(`${kind} ${Math.round(commandsPerSecond)}/s`);
      }
      session.say(`run ${run} of ${runs}, ${nodes} nodes: ${rates.join(", ")}`);
    }
  }
  // Metrics keep their order, so the throughput is printed first.
  const metrics = [...new Set(rows.map(({ metric }) => metric))];
  rows.sort(
    (a, b) =>
      metrics.indexOf(a.metric) - metrics.indexOf(b.metric) || a.series.localeCompare(b.series) || a.run - b.run,
  );
  const settings = { ...settingsOf(workload), nodes: sizes, commands, runs, warmUp };
  return { settings, rows, samples: [], errors: [], notes: notesFor(sizes) };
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
  const title = ["How does throughput change with cluster size?", workloadTitle(settings), setup.placed] as const;
  return [
    picture("throughput", setup, title, [
      panel("Throughput", "throughput", "commands/s"),
      panel("Processor time per command and node", "CPU per command and node", "µs"),
    ]),
  ];
}
