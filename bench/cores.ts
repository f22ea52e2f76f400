/**
 * `juno bench cores`: one validator, a whole cluster and the verifier pool on 1 to all cores. Nodes stay warm while their CPU mask
 * alternates. Each thread's time for a command gives the ceiling for any number of cores.
 */

import { layouts } from "../config/layouts.ts";
import type { EngineName } from "../pools/engine.ts";
import { aloneSeries, type CoresFigure, type CoresJob, poolSeries } from "./harness/cores-part.ts";
import { coreCounts, setMask, usableProcessors } from "./harness/cpu-mask.ts";
import { type CoresPart, coresPartNames, type ExtentFlags, type WorkloadFlags } from "./harness/flags.ts";
import { moduleFile } from "./harness/installation.ts";
import { busyMetric, type Extents, extentsOf, generatorNotes, measureFlood } from "./harness/measure-flood.ts";
import { askProcess } from "./harness/measuring-process.ts";
import { presignedGenerator } from "./harness/presigned.ts";
import type { Benchmark, CommonFlags, Session } from "./harness/session.ts";
import { type SweptCluster, withVariant } from "./harness/sweep.ts";
import { busiestDuring, serialThreads, type ThreadTimes } from "./harness/thread-times.ts";
import { settingsOf, type Workload, workloadOf, workloadTitle } from "./harness/workloads.ts";
import { barPanel, type Panel, type Picture, picture, pointsOf } from "./report/charts.ts";
import type { Measured, RunFile } from "./report/run-file.ts";
import { ofMetric, type Row, type Summary, summarize } from "./report/series.ts";
import { threadNames } from "./scaling/model.ts";

export type CoresFlags = CommonFlags &
  WorkloadFlags &
  ExtentFlags & {
    readonly nodes: number;
    readonly cores?: readonly number[];
    readonly only?: readonly CoresPart[];
    readonly audit?: boolean;
  };

type Plan = {
  readonly flags: CoresFlags;
  readonly processors: readonly number[];
  readonly counts: readonly number[];
  readonly runs: number;
  readonly extents: Extents;
  readonly rows: Row[];
};

/** With more processors, one is kept for the validator's load generator. */
const sharedProcessorsMax = 4;
const validatorSeries = "one validator";
const threadMetric = "time of a thread";
const shareMetric = "share of a thread";
/** Time for all independent processes to start and warm up. */
const startMs = 1500;
const part = moduleFile("bench/harness/cores-part");

export const coresBenchmark: Benchmark<CoresFlags> = {
  name: "cores",
  headline: /^(rate|speed-up)$/,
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
  const counts = flags.cores ?? coreCounts(processors.length - (processors.length > sharedProcessorsMax ? 1 : 0));
  const tooMany = counts.find((count) => count > processors.length);
  if (tooMany !== undefined)
    throw new Error(`--cores ${tooMany}: only ${processors.length} may be used here; ask for that many at most`);
  const { nodes, runs = flags.quick ? 1 : 3, only = coresPartNames } = flags;
  const [workload, extents, rows] = [workloadOf(flags), extentsOf(flags), session.keptRows()];
  const parts = { validator: measureValidator, cluster: measureCluster, pool: measurePool, threads: measureThreads };
  for (const name of only) await parts[name]({ flags, processors, counts, runs, extents, rows }, session);
  if (rows.length === 0) throw new Error("these parts do not apply to this workload or layout; leave out --only");
  const validatorLoad = workloadTitle(settingsOf(validatorWorkload(flags)));
  const settings = {
    ...settingsOf(only.join() === "validator" ? validatorWorkload(flags) : workload),
    validatorLoad,
    nodes: only.join() === "validator" ? 1 : nodes,
    cores: counts,
    only,
    runs,
    ...extents.settings,
  };
  const feeder = Math.max(...counts) < processors.length ? "runs on other cores" : "shares its cores";
  const notes = {
    validator: `the one validator gets commands that were signed beforehand; their sender ${feeder}.`,
    cluster: "a cluster's nodes and clients share the cores of each measurement.",
    pool: "independent processes check the same signatures as the pool, one process on each core: their sum is what the machine allows.",
    threads: "a cluster's threads are those of the layout spread, each on the node where it is busiest.",
  };
  return {
    settings,
    rows,
    samples: [],
    errors: [],
    notes: [
      ...only.map((name) => notes[name]),
      ...limitNotes(rows),
      ...aboveIdealNotes(summarize(rows)),
      ...generatorNotes(rows),
    ],
  };
}

/** Few keys, since each sends large batches. */
function validatorWorkload(flags: CoresFlags): Workload {
  const { keys } = workloadOf(flags);
  return workloadOf({ ...flags, keys: flags.keys ?? Math.min(keys, 16) });
}

/** All layouts, or the one that the user has set. */
function layoutsOf({ settings }: Session): readonly string[] {
  return settings.get("threads.layout") ?? layouts;
}

async function measureValidator(plan: Plan, session: Session): Promise<void> {
  const { flags, processors, counts, extents, rows } = plan;
  if (flags.workload === "balances") return;
  const spare = processors.slice(Math.max(...counts));
  const use = { ...flags, workload: validatorWorkload(flags), feed: presignedGenerator };
  for (const layout of layoutsOf(session)) {
    const series = `${validatorSeries}, ${layout}`;
    await withVariant(
      { label: "", nodes: 1, set: [...session.set, `threads.layout=${layout}`] },
      use,
      session,
      async (cluster) => {
        await measureFlood(cluster, { batched: true, ...extents.warmUp });
        await inTurn(plan, session, async (mask, run) => {
          using _moved = moveTo(cluster, mask, spare.length > 0 ? spare : mask, plan);
          const { result, us } = await busiestDuring(cluster.pids, () =>
            measureFlood(cluster, { batched: true, ...extents.measured }),
          );
          if (mask.length === Math.max(...counts)) {
            rows.push(busyRow(series, mask.length, run, result.busy));
            if (layout === "spread") rows.push(...threadRows({ series: validatorSeries, run }, us, result.commands));
          }
          return [{ series, unit: "commands/s", value: result.commandsPerSecond }];
        });
      },
    );
  }
}

function busyRow(series: string, cores: number, run: number, busy: number): Row {
  return { series, xName: "cores", x: cores, run, metric: busyMetric, unit: "%", value: 100 * busy };
}

const batchings = [
  [true, "client batching"],
  [false, "leader batching"],
] as const;

function withWarmCluster(
  { flags, extents }: Plan,
  session: Session,
  more: readonly string[],
  work: (cluster: SweptCluster) => Promise<void>,
): Promise<void> {
  const variant = { label: "", nodes: flags.nodes, set: [...session.set, ...more] };
  return withVariant(variant, { ...flags, workload: workloadOf(flags) }, session, async (cluster) => {
    for (const [batched] of batchings) await measureFlood(cluster, { batched, ...extents.warmUp });
    await work(cluster);
  });
}

function measureCluster(plan: Plan, session: Session): Promise<void> {
  return withWarmCluster(plan, session, [], (cluster) =>
    inTurn(plan, session, async (mask, run) => {
      using _moved = moveTo(cluster, mask, mask, plan);
      const figures: CoresFigure[] = [];
      for (const [batched, name] of batchings) {
        const { commandsPerSecond, busy } = await measureFlood(cluster, { batched, ...plan.extents.measured });
        const series = `${plan.flags.nodes} nodes, ${name}`;
        figures.push({ series, unit: "commands/s", value: commandsPerSecond });
        plan.rows.push(busyRow(series, mask.length, run, busy));
      }
      return figures;
    }),
  );
}

function measurePool(plan: Plan, session: Session): Promise<void> {
  const { engine, signal } = session;
  const { seconds = plan.flags.quick ? 1 : 3 } = plan.extents.measured;
  return inTurn(plan, session, async (mask) => [
    ...(await runOn(mask, { part: "pool", engine, threads: mask.length, seconds }, signal)),
    ...(await runAlone(mask, engine, seconds, signal)),
  ]);
}

async function measureThreads(plan: Plan, session: Session): Promise<void> {
  if (!layoutsOf(session).includes("spread")) return;
  session.say("a cluster with a thread for each actor");
  await withWarmCluster(plan, session, ["threads.layout=spread"], async (cluster) => {
    for (let run = 1; run <= plan.runs; run++) {
      for (const [batched, series] of batchings) {
        const { result, us } = await busiestDuring(cluster.pids, () =>
          measureFlood(cluster, { batched, ...plan.extents.measured }),
        );
        plan.rows.push(...threadRows({ series, run }, us, result.commands));
      }
    }
  });
}

/** Each run visits all numbers of cores, so that a speed-up compares neighbouring measurements. */
async function inTurn(
  { processors, counts, runs, rows }: Plan,
  session: Session,
  measureOn: (mask: readonly number[], run: number) => Promise<readonly CoresFigure[]>,
): Promise<void> {
  for (let run = 1; run <= runs; run++) {
    const rates = new Map<number, readonly CoresFigure[]>();
    try {
      for (const count of session.random.shuffled(counts)) {
        const figures = await measureOn(processors.slice(0, count), run);
        rates.set(count, figures);
        session.say(`run ${run} of ${runs}, ${count} of ${processors.length} cores: ${line(figures)}`);
      }
    } finally {
      // An interrupted run may lack the base of its speed-ups.
      rows.push(...rowsOf(rates, run).filter(({ metric }) => metric !== "speed-up" || rates.size === counts.length));
    }
  }
}

/** Sets the masks of the nodes and of this process, which gets all processors back afterwards. */
function moveTo(
  { pids }: SweptCluster,
  mask: readonly number[],
  own: readonly number[],
  { processors }: Plan,
): Disposable {
  for (const pid of pids) setMask(pid, mask);
  setMask(process.pid, own);
  return { [Symbol.dispose]: () => setMask(process.pid, processors) };
}

/** Each thread's time for a command, its share of all threads' time, and the rate that the busiest serial one allows. */
export function threadRows(same: Pick<Row, "series" | "run">, us: ThreadTimes, commands: number): Row[] {
  const total = threadNames.reduce((sum, name) => sum + us[name], 0);
  const ceiling = (1e6 * commands) / Math.max(...serialThreads.map((name) => us[name]));
  return [
    ...threadNames.flatMap((x) => [
      { ...same, xName: "thread", x, metric: threadMetric, unit: "µs/command", value: us[x] / commands },
      { ...same, xName: "thread", x, metric: shareMetric, unit: "%", value: (100 * us[x]) / total },
    ]),
    { ...same, xName: "layout", x: "spread", metric: "ceiling", unit: "commands/s", value: ceiling },
  ];
}

export function limitNotes(rows: readonly Row[]): string[] {
  const summary = summarize(rows);
  return ofMetric(summary, "ceiling").map(({ series, median }) => {
    const shares = ofMetric(summary, shareMetric)
      .filter((one) => one.series === series)
      .sort((a, b) => b.median - a.median);
    const limit = shares.find(({ x }) => serialThreads.some((name) => name === x));
    const verifiers = Math.ceil((shares.find(({ x }) => x === "verifier")?.median ?? 0) / (limit?.median ?? 1));
    const condition = verifiers > 1 ? `, if verifier.threads is at least ${verifiers}` : "";
    const all = shares.map((one) => `${one.x} ${Math.round(one.median)} %`).join(", ");
    return `${series}: the ${limit?.x} thread allows ${Math.round(median).toLocaleString("en")}/s on any number of cores${condition}. Shares: ${all}.`;
  });
}

export function aboveIdealNotes(summary: readonly Summary[]): string[] {
  const speedUps = ofMetric(summary, "speed-up");
  const fewest = Math.min(...speedUps.map(({ x }) => Number(x)));
  if (!speedUps.some(({ x, median }) => median > Number(x) / fewest)) return [];
  return [
    "a speed-up above the ideal is not scaling: the fewest cores were overloaded, or the machine's speed varied.",
  ];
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
  const x = { title: "cores", values };
  const speedUp: Panel = {
    title: "Speed-up; dashed: ideal",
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
  const ofValidator = pointsOf(ofMetric(summary, "rate").filter(({ series }) => series.startsWith(validatorSeries)));
  const rates: Panel = {
    title: "One validator, by layout",
    x,
    y: { title: "commands/s" },
    marks: [{ kind: "line", dots: true, points: ofValidator }],
  };
  const loads = [
    ...(ofValidator.length > 0 ? [`${validatorSeries}: ${settings.validatorLoad}, signed beforehand`] : []),
    ...(summary.some(({ series }) => series.endsWith("batching"))
      ? [`${settings.nodes} nodes: ${workloadTitle(settings)}; nodes and clients share the cores`]
      : []),
  ];
  const panels = ofValidator.length > 0 ? [rates, speedUp] : [speedUp];
  return [
    ...(points.length === 0
      ? []
      : [picture("cores", setup, ["How much do more cores help?", ...loads, ...aboveIdealNotes(summary)], panels)]),
    ...(threads.length === 0
      ? []
      : [picture("cores-threads", setup, ["Which thread limits a node?", ...loads], threads, 2)]),
  ];
}
