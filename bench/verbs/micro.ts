/** `juno bench micro`: single parts on one thread, such as signature engines, codec, hashes, hops between threads, and the store. */

import { type EngineName, engineNames } from "../../pools/engine.ts";
import { isInstalled } from "../data/installation.ts";
import type { Measured, RunFile } from "../data/run-file.ts";
import { ofMetric, type Row } from "../data/series.ts";
import type { CommonFlags, Session } from "../experiment/session.ts";
import { type Panel, type Picture, picture, pointsOf } from "../report/charts.ts";
import { type MicroTask, microTasks } from "./parts/micro-tasks.ts";
import { yieldToSignals } from "./parts/yield-to-signals.ts";
import type { Benchmark } from "./run-benchmark.ts";

export type MicroFlags = CommonFlags & { readonly sizes?: readonly number[]; readonly ms?: number };

const full = { sizes: [1, 8, 64, 256, 1000], ms: 200, runs: 5 };
const quick = { sizes: [1, 64], ms: 40, runs: 1 };

export const microBenchmark: Benchmark<MicroFlags> = { name: "micro", headline: /./, nodes: "none", measure, pictures };

async function measure(flags: MicroFlags, session: Session): Promise<Measured | undefined> {
  if (!isInstalled("tinybench")) {
    session.say("micro: skipped, since it needs one more package: npm install tinybench");
    return undefined;
  }
  const base = flags.quick ? quick : full;
  const sizes = flags.sizes ?? base.sizes;
  const ms = flags.ms ?? base.ms;
  const runs = flags.runs ?? base.runs;
  const engines = flags.engine === undefined ? engineNames : [flags.engine];
  const rows = await measureMicro(session, engines, sizes, ms, runs);
  const settings = { sizes, ms, runs, engines };
  const notes = ["each figure is the median of its run; signatures are of four clients, checked on one thread."];
  return { settings, rows, samples: [], errors: [], notes };
}

/** Measures all parts in each run, in shuffled order. */
async function measureMicro(
  session: Session,
  engines: readonly EngineName[],
  sizes: readonly number[],
  ms: number,
  runs: number,
): Promise<Row[]> {
  const { tasks, close } = await microTasks(engines, sizes);
  const bar = session.bar("measurements", runs * tasks.length);
  const rows = session.keptRows();
  let done = 0;
  try {
    for (let run = 1; run <= runs; run++) {
      for (const task of session.random.shuffled(tasks)) {
        await yieldToSignals(session.signal);
        const { metric, series, xName, x, unit } = task;
        rows.push({ series, xName, x, run, metric, unit, value: await measureTask(task, ms) });
        bar(++done);
      }
    }
  } finally {
    await close();
  }
  // In the order of `tasks`, not of measuring.
  const place = new Map(tasks.map((task, i) => [`${task.metric} ${task.series}`, i]));
  return rows.sort((a, b) => (place.get(`${a.metric} ${a.series}`) ?? 0) - (place.get(`${b.metric} ${b.series}`) ?? 0));
}

/** The median over all calls within `ms` milliseconds, at least three. */
export async function measureTask({ metric, run, before, count, unit }: MicroTask, ms: number): Promise<number> {
  const { Bench } = await import("tinybench");
  const bench = new Bench({ time: ms, iterations: 3, warmupTime: ms / 4, warmupIterations: 1 });
  bench.add(metric, run, before === undefined ? {} : { beforeEach: before });
  await bench.run();
  const [task] = bench.tasks;
  const result = task?.result;
  if (result?.state === "errored") throw result.error;
  if (result?.state !== "completed") throw new Error(`${metric}: ${result?.state}`);
  const us = (result.latency.p50 * 1000) / count;
  return unit === "µs" ? us : 1_000_000 / us;
}

function pictures({ setup, settings, summary }: RunFile): Picture[] {
  const engines: Panel = {
    title: "Signatures checked on one thread",
    x: { title: "signatures in a batch", scale: "log", values: [settings.sizes ?? []].flat().map(Number) },
    y: { title: "signatures/s", scale: "log" },
    marks: [{ kind: "line", dots: true, points: pointsOf(ofMetric(summary, "signatures checked")) }],
  };
  const others = summary.filter(({ unit }) => unit === "µs").map((one) => ({ ...one, series: one.metric }));
  const parts: Panel = {
    title: "Time of each step",
    x: { title: "µs", scale: "log" },
    y: { title: "µs", scale: "log" },
    marks: [{ kind: "bar", points: pointsOf(others) }],
  };
  const caption = { load: `each task runs alone; median of ${settings.runs} runs`, isPlaced: false };
  return [
    picture(
      "micro",
      setup,
      {
        ...caption,
        question: "How fast does each engine check signatures?",
        limit: "Limited by the one thread that checks them.",
      },
      [engines],
    ),
    picture("micro-parts", setup, { ...caption, question: "How long do the other steps of a command take?" }, [parts]),
  ];
}
