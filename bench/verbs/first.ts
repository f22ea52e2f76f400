/** `juno bench first`: floods and latency of the demo on one cluster, in two minutes. */

import type { Measured, RunFile } from "../data/run-file.ts";
import { floodTreatment, type Sending } from "../experiment/flood-treatment.ts";
import type { Observed } from "../experiment/observe.ts";
import { runExperiment } from "../experiment/run-experiment.ts";
import type { CommonFlags, Session } from "../experiment/session.ts";
import { extentsOf } from "../load/measure-flood.ts";
import { demoOf } from "../load/workloads.ts";
import { type Panel, type Picture, picture, pointsOf } from "../report/charts.ts";
import type { Benchmark } from "./run-benchmark.ts";

export type FirstFlags = CommonFlags & {
  readonly nodes: number;
  readonly commands?: number;
  readonly threads?: number;
};

const full = { commands: 5000, runs: 5, alone: 200 };
const quick = { commands: 1000, runs: 2, alone: 50 };

/** The words of the original Juno's client. */
const sendingWords = { batched: "batch", single: "many", alone: "one at a time" } as const;

export const firstBenchmark: Benchmark<FirstFlags> = { name: "first", headline: /./, measure, pictures };

async function measure(flags: FirstFlags, session: Session): Promise<Measured> {
  const base = flags.quick ? quick : full;
  const { nodes } = flags;
  const commands = flags.commands ?? base.commands;
  const runs = flags.runs ?? base.runs;
  const alone = Math.min(base.alone, commands);
  const rows = session.keptRows();
  const record = (figures: Observed, sending: Sending, run: number): void => {
    const row = (metric: string, unit: string, value: number) =>
      rows.push({ series: "", xName: "", x: "", run, metric, unit, value });
    if (sending === "alone") {
      row("one command at a time, p50", "ms", figures.p50Ms);
      row("one command at a time, p99", "ms", figures.p99Ms);
    } else row(`${sendingWords[sending]} test:${commands}`, "commands/s", figures.commandsPerSecond);
    row(`CPU of all nodes, ${sendingWords[sending]}`, "µs/command", figures.cpuUsPerCommand);
  };
  const floods = {
    batched: { batched: true, count: commands },
    single: { batched: false, count: commands },
    alone: { batched: false, open: 1, count: alone },
  };
  const use = { ...flags, workload: demoOf(1) };
  const treatment = floodTreatment({ variant: { nodes, set: session.set }, use, runs, floods, record }, session);
  const extents = extentsOf({ ...flags, commands });
  const settings = { nodes, ...extents.settings, runs, alone };
  const measured = await runExperiment({ settings, treatments: [treatment], runs, warmUp: extents.warmUp }, session);
  return { ...measured, rows: rows.toSorted((a, b) => order(a.metric) - order(b.metric)) };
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
  return [
    picture(
      "first",
      setup,
      { question: "First figures", load: `the demo's transfers on ${settings.nodes} nodes` },
      panels,
    ),
  ];
}
