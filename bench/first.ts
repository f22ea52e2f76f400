/** `juno bench first`: floods and latency of the demo on one cluster, in two minutes. */

import { startLoadedCluster } from "./harness/bench-cluster.ts";
import { measureFlood, measureOneByOne } from "./harness/measure-flood.ts";
import type { Benchmark, CommonFlags, Session } from "./harness/session.ts";
import { demoOf } from "./harness/workloads.ts";
import { type Panel, type Picture, picture, pointsOf } from "./report/charts.ts";
import type { Measured, RunFile } from "./report/run-file.ts";

export type FirstFlags = CommonFlags & {
  readonly nodes: number;
  readonly commands?: number;
  readonly threads?: number;
};

/**
 * `warmUp` commands of each kind of flood and `warmUpAlone` single ones run before the first measured command: V8 still compiles hot
 * paths for tens of thousands of commands in a flood, and for some eight thousand single ones, which use other paths.
 */
const full = { commands: 5000, runs: 5, alone: 200, warmUp: 40_000, warmUpAlone: 8000 };
const quick = { commands: 1000, runs: 2, alone: 50, warmUp: 200, warmUpAlone: 10 };

export const firstBenchmark: Benchmark<FirstFlags> = { name: "first", headline: /./, measure, pictures };

async function measure(flags: FirstFlags, session: Session): Promise<Measured> {
  const base = flags.quick ? quick : full;
  const { nodes } = flags;
  const commands = flags.commands ?? base.commands;
  const runs = flags.runs ?? base.runs;
  const alone = Math.min(base.alone, commands);
  const rows = session.keptRows();
  await using cluster = await startLoadedCluster({ nodes, threads: flags.threads }, demoOf(1), session);
  const { warmUp, warmUpAlone } = base;
  const bar = session.bar("commands", 2 * warmUp + warmUpAlone + runs * (2 * commands + alone));
  let before = 0;
  const progress = (done: number) => bar(before + done);
  for (const batched of [true, false]) {
    await measureFlood(cluster, { batched, count: warmUp }, progress);
    before += warmUp;
  }
  await measureOneByOne(cluster, warmUpAlone, progress);
  before += warmUpAlone;
  const addRow = (run: number, metric: string, unit: string, value: number) =>
    rows.push({ series: "", xName: "", x: "", run, metric, unit, value });

  for (let run = 1; run <= runs; run++) {
    // Interleaved and shuffled, so that load from other processes affects all kinds alike.
    for (const kind of session.random.shuffled(["batch", "many", "alone"] as const)) {
      if (kind === "alone") {
        const figures = await measureOneByOne(cluster, alone, progress);
        before += alone;
        addRow(run, "one command at a time, p50", "ms", figures.p50Ms);
        addRow(run, "one command at a time, p99", "ms", figures.p99Ms);
        addRow(run, "CPU of all nodes, one at a time", "µs/command", figures.cpuUsPerCommand);
        continue;
      }
      const figures = await measureFlood(cluster, { batched: kind === "batch", count: commands }, progress);
      before += commands;
      addRow(run, `${kind} test:${commands}`, "commands/s", figures.commandsPerSecond);
      addRow(run, `CPU of all nodes, ${kind}`, "µs/command", figures.cpuUsPerCommand);
    }
  }
  rows.sort((a, b) => order(a.metric) - order(b.metric));
  return { settings: { nodes, commands, runs, alone, warmUp, warmUpAlone }, rows, samples: [], errors: [], notes: [] };
}

const metricsInOrder = [
  "batch test",
  "many test",
  "one command at a time, p50",
  "one command at a time, p99",
  "CPU of all nodes, batch",
  "CPU of all nodes, many",
  "CPU of all nodes, one",
];

function order(metric: string): number {
  return metricsInOrder.findIndex((start) => metric.startsWith(start));
}

function pictures({ setup, settings, summary }: RunFile): Picture[] {
  const panel = (title: string, unit: string): Panel => {
    const points = pointsOf(summary.filter((one) => one.unit === unit).map((one) => ({ ...one, series: one.metric })));
    const axis = { title: unit };
    return { title, height: 120, width: 260, x: axis, y: axis, marks: [{ kind: "bar", points }] };
  };
  const panels = [
    panel("Rate of floods", "commands/s"),
    panel("Latency, one at a time", "ms"),
    panel("Processor time of all nodes", "µs/command"),
  ];
  return [picture("first", setup, `First figures: ${settings.nodes} nodes`, panels)];
}
