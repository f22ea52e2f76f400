/**
 * `juno bench latency`: latency by load, in an open loop at fixed rates until the cluster saturates: by the library, and through the
 * gateway with and without idempotency keys. A latency counts from when its
 * command was due (see open-loop.ts).
 */

import { demoPath } from "../state-machine/demo/front.ts";
import type { BenchCluster } from "./harness/bench-cluster.ts";
import { startBenchGateway } from "./harness/bench-gateway.ts";
import { type SweepFlags, type Via, viaNames, type WorkloadFlags } from "./harness/flags.ts";
import { gatewayDriver, openGatewayAccounts } from "./harness/gateway-driver.ts";
import { drainSeconds, type Tally } from "./harness/generator.ts";
import { percentileCurve, percentileMs, reportedPercentiles } from "./harness/hdr.ts";
import {
  busyMetric,
  extentsOf,
  type FloodFigures,
  floodSeconds,
  type Generated,
  generatorNotes,
  measureFlood,
  measureLoad,
  type Target,
  warmUpCommands,
} from "./harness/measure-flood.ts";
import type { Benchmark, CommonFlags, Session } from "./harness/session.ts";
import { sweepSettings, variantsOf, withVariant } from "./harness/sweep.ts";
import { loadTitle, settingsOf, workloadOf } from "./harness/workloads.ts";
import { type Panel, type Picture, type Point, picture, pointsOf, samplePoints } from "./report/charts.ts";
import { shownWithSpread } from "./report/result-table.ts";
import type { Measured, RunFile } from "./report/run-file.ts";
import { labelled, ofMetric, type Row, type Summary, summarize } from "./report/series.ts";

export type LatencyFlags = CommonFlags &
  WorkloadFlags &
  Omit<SweepFlags, "open" | "batch"> & {
    readonly rates?: readonly number[];
    readonly via?: readonly Via[];
    readonly seconds?: number;
    readonly warmUp?: number;
  };

const full = {
  rates: [50, 100, 200, 500, 1000, 2000, 3000, 4000, 6000, 8000, 12_000, 16_000],
  seconds: floodSeconds,
  runs: 3,
};
const quick = { rates: [50, 500, 2000], seconds: 2, runs: 1 };

/** A rate saturates the cluster when less than this part of it is answered while it is offered ... */
const answeredPartMin = 0.95;
/** ... or when one in a hundred waits longer. */
const p99MsMax = 1000;
/** Consecutive saturating rates after which no higher one is tried; a single one may be due to load from other processes. */
const saturatedMax = 2;
/** Unrecorded time at the start of each rate, for the cluster to adapt to it. */
export const warmUpSeconds = 1;
const seriesName = "open loop";

export const latencyBenchmark: Benchmark<LatencyFlags> = {
  name: "latency",
  headline: latencyTable,
  nodes: "swept",
  measure,
  pictures,
};

/** One way into the cluster. `gatewayUs` is the gateway's processor time so far. */
type Way = { readonly via: Via; readonly target: Target | Generated; readonly gatewayUs?: () => number };

type Sizes = { readonly rates: readonly number[]; readonly seconds: number; readonly runs: number };

/** `label` names the variant of a sweep. */
type Collected = { readonly rows: Row[]; readonly samples: Row[]; readonly label: string };

const titles: Readonly<Record<Via, string>> = { library: "library", gateway: "gateway", keyed: "gateway with keys" };

async function measure(flags: LatencyFlags, session: Session): Promise<Measured> {
  const base = flags.quick ? quick : full;
  const rates = [...(flags.rates ?? base.rates)].sort((a, b) => a - b);
  const sizes = { rates, seconds: flags.seconds ?? base.seconds, runs: flags.runs ?? base.runs };
  const [rows, samples] = [session.keptRows(), session.keptRows("samples")];
  const [workload, variants] = [workloadOf(flags), variantsOf(flags, session)];
  const hasGateway = workload.file === undefined && flags.hosts === undefined && !flags.audit;
  const asked: readonly Via[] = flags.via ?? (hasGateway && variants.length === 1 ? viaNames : ["library"]);
  // A query has no idempotency key.
  const via = asked.filter((name) => name !== "keyed" || workload.name !== "balances");
  if (via.length === 0) throw new Error("queries have no idempotency keys; use --via gateway");
  const overHttp = via.filter((name) => name !== "library");
  const gateway = overHttp.length > 0;
  if (gateway && !hasGateway)
    throw new Error(
      "the gateway is measured only with money, balances or demo, and without --hosts or --audit; use --via library",
    );
  const { warmUp } = extentsOf({ ...flags, ...sizes });
  for (const variant of variants) {
    const collected = { rows, samples, label: variant.label };
    await withVariant(variant, { ...flags, workload, gateway }, session, async ({ driver, generators, ...cluster }) => {
      const target = { ...cluster, generators };
      // Low rates alone would never warm a cluster up.
      for (const batched of [true, false]) await measureFlood(target, { batched, ...warmUp });
      // The gateway applies every command, so it must not run while the library is measured.
      if (gateway && driver) await measureGateway({ ...cluster, driver }, overHttp, sizes, collected, session);
      if (via.includes("library")) await measureWays([{ via: "library", target }], sizes, collected, session);
    });
  }
  const settings = {
    ...settingsOf(workload),
    ...sweepSettings(flags),
    via,
    ...sizes,
    floodWarmUpSeconds: warmUp.seconds ?? 0,
    warmUpSeconds,
    drainSeconds,
    answeredPartMin,
    p99MsMax,
  };
  return { settings, rows, samples, errors: [], notes: latencyNotes(rows, via) };
}

async function measureGateway(
  cluster: BenchCluster & Target,
  via: readonly Via[],
  sizes: Sizes,
  collected: Collected,
  session: Session,
): Promise<void> {
  const accounts = await openGatewayAccounts(cluster, cluster.driver);
  await using gateway = startBenchGateway(cluster.layout);
  await gateway.untilAnswered({ module: demoPath, expression: "0" }, cluster.signal);
  await gateway.untilWhole(cluster.signal);
  const ways = via.map((name) => {
    const driver = gatewayDriver(cluster.driver, gateway, {
      accounts,
      random: session.random,
      isKeyed: name === "keyed",
    });
    return { via: name, target: { ...cluster, driver }, gatewayUs: gateway.cpuUs };
  });
  for (const { target } of ways)
    await measureLoad(target, { open: 64, perMessage: 1 }, Math.min(warmUpCommands / 8, Math.max(...sizes.rates)));
  await measureWays(ways, sizes, collected, session);
}

/** The ways take turns at each rate. */
export async function measureWays(
  ways: readonly Way[],
  { rates, seconds, runs }: Sizes,
  collected: Collected,
  session: Session,
): Promise<void> {
  const bar = session.bar("seconds", ways.length * runs * rates.length * (seconds + warmUpSeconds));
  const limits = ways.map((way) => ({ way, saturated: 0, highest: Number.POSITIVE_INFINITY }));
  let before = 0;
  for (let run = 1; run <= runs; run++) {
    // The first run ascends to find the saturating rate; later ones shuffle the same rates.
    for (const rate of run === 1 ? rates : session.random.shuffled(rates)) {
      for (const limit of limits.filter(({ highest }) => rate <= highest)) {
        const { way } = limit;
        const figures = await measureRate(way, rate, seconds);
        before += seconds + warmUpSeconds;
        bar(before);
        limit.saturated = isSaturated(figures, rate) ? limit.saturated + 1 : 0;
        if (run === 1 && limit.saturated >= saturatedMax) limit.highest = rate;
        addRows(collected, way.via, rate, run, figures);
        const { p50Ms, p99Ms, commandsPerSecond } = figures;
        const result = `p50 ${p50Ms.toFixed(1)}, p99 ${p99Ms.toFixed(1)} ms; answered ${Math.round(commandsPerSecond)}/s`;
        session.say(`${labelled(collected.label, titles[way.via])}, ${rate}/s, run ${run} of ${runs}: ${result}`);
      }
    }
  }
}

type Figures = FloodFigures & { readonly gatewayUsPerCommand: number };

async function measureRate({ target, gatewayUs = () => 0 }: Way, rate: number, seconds: number): Promise<Figures> {
  await measureFlood(target, { rate, seconds: warmUpSeconds });
  const before = gatewayUs();
  const figures = await measureFlood(target, { rate, seconds });
  return { ...figures, gatewayUsPerCommand: (gatewayUs() - before) / Math.max(1, figures.commands) };
}

export function isSaturated({ commandsPerSecond, p99Ms, unanswered }: Omit<Tally, "busy">, rate: number): boolean {
  return commandsPerSecond < answeredPartMin * rate || p99Ms > p99MsMax || unanswered > 0;
}

function addRows({ rows, samples, label }: Collected, via: Via, rate: number, run: number, figures: Figures): void {
  const row = (series: string, metric: string, unit: string, value: number) =>
    rows.push({ series: labelled(label, series), xName: "offered/s", x: rate, run, metric, unit, value });
  const saturated = Number(isSaturated(figures, rate));
  row(`${titles[via]}, p50`, "latency by way", "ms", figures.p50Ms);
  row(`${titles[via]}, p99`, "latency by way", "ms", figures.p99Ms);
  if (via !== "library") {
    row(titles[via], "answered by the gateway", "commands/s", figures.commandsPerSecond);
    row(titles[via], "CPU of the gateway per command", "µs", figures.gatewayUsPerCommand);
    row(titles[via], "gateway saturated", "0 or 1", saturated);
    row(titles[via], busyMetric, "%", 100 * figures.busy);
    return;
  }
  for (const [name, percent] of reportedPercentiles)
    row(name, "latency", "ms", percentileMs(figures.latencies, percent));
  row(seriesName, "answered", "commands/s", figures.commandsPerSecond);
  // It is unknown for a cluster that the benchmark has not started.
  if (figures.cpuUsPerCommand > 0) row(seriesName, "CPU of all nodes per command", "µs", figures.cpuUsPerCommand);
  row(seriesName, "sent late by the client, p99", "ms", percentileMs(figures.late, 99));
  row(seriesName, "unanswered", "commands", figures.unanswered);
  row(seriesName, "saturated", "0 or 1", saturated);
  row(seriesName, busyMetric, "%", 100 * figures.busy);
  for (const [x, value] of percentileCurve(figures.latencies))
    samples.push({
      series: labelled(label, `${rate}/s`),
      xName: "percentile",
      x,
      run,
      metric: "percentile curve",
      unit: "ms",
      value,
    });
}

/** The variant of a series whose name ends with `seriesName`. */
function variantOf(series: string): string {
  return series.slice(0, -`, ${seriesName}`.length);
}

export function latencyTable(summary: readonly Summary[]): string[][] {
  const lines = summary
    .filter(({ metric }) => metric.startsWith("answered"))
    .map((answered) => {
      const way = answered.series.replace(seriesName, titles.library);
      const ms = ["p50", "p99"].map((name) =>
        summary.find(({ series, x }) => series === `${way}, ${name}` && x === answered.x),
      );
      return [way, String(answered.x), ...[answered, ...ms].map(shownWithSpread), ""];
    });
  return [["", "offered/s", "answered/s", "p50 in ms", "p99 in ms", ""], ...lines];
}

export function latencyNotes(rows: readonly Row[], via: readonly Via[]): string[] {
  const summary = summarize(rows);
  const saturated = summary.filter(({ metric, median }) => metric.endsWith("saturated") && median > 0.5);
  const firstOf = (series: string) => saturated.find((one) => one.series === series)?.x;
  const limits = [...new Set(ofMetric(summary, "saturated").map(({ series }) => series))].map((series) => {
    const [rate, variant] = [firstOf(series), variantOf(series)];
    return `${variant && `${variant}: `}${rate === undefined ? "every rate was sustained" : `${rate}/s is the first rate that was not sustained`}.`;
  });
  return [
    "latencies count from when a command was due; delays of the client's own sending are included.",
    ...limits,
    ...generatorNotes(rows.filter(({ series, x }) => x === firstOf(series))),
    ...(via.some((name) => name !== "library")
      ? ["the gateway sends from one key, and runs only while it is measured."]
      : []),
  ];
}

function pictures({ benchmark, setup, settings, summary, samples }: RunFile): Picture[] {
  const [latencies, answered] = [ofMetric(summary, "latency"), ofMetric(summary, "answered")];
  const y = { title: "ms from when due", scale: "log" } as const;
  const curves = (title: string, percentile: string): Panel => {
    const points = answered.flatMap(({ series, x, median }) => {
      const found = latencies.filter((one) => one.x === x && one.series === labelled(variantOf(series), percentile));
      return pointsOf(found).map((point) => ({ ...point, series: variantOf(series), x: median, order: Number(x) }));
    });
    return { title, x: { title: "answered, commands/s" }, y, marks: [{ kind: "line", dots: true, points }] };
  };
  const percentiles: Panel = {
    title: "Percentiles by offered rate (first run)",
    width: 620,
    x: {
      title: "N, where one in N commands waits longer",
      scale: "log",
      values: [1, 2, 10, 100, 1000, 10_000, 100_000],
    },
    y: { title: "ms from when due", scale: "log" },
    marks: [{ kind: "line", dots: false, points: inverse(samplePoints(samples.filter(({ run }) => run === 1))) }],
  };
  const draw = (name: string, question: string, ...panels: Panel[]): Picture =>
    picture(name, setup, [question, loadTitle(settings), setup.placed], panels);
  const byWay = ofMetric(summary, "latency by way").filter(({ series }) => series.endsWith("p50"));
  const ways: Panel = {
    x: { title: "offered, commands/s", scale: "log" },
    y,
    title: "Median latency, by library and gateway",
    marks: [{ kind: "line", dots: true, points: pointsOf(byWay) }],
  };
  const question = "How does latency grow with throughput?";
  if (latencies.length === 0) return [draw("latency", question, ways)];
  const hasGateway = ofMetric(summary, "answered by the gateway").length > 0;
  return [
    draw(benchmark, question, curves("Median", "p50"), curves("99th percentile", "p99")),
    ...(answered.every(({ series }) => series === seriesName)
      ? [draw(`${benchmark}-percentiles`, "How long do the slowest commands wait?", percentiles)]
      : []),
    ...(hasGateway ? [draw("latency-gateway", "How much latency does the gateway add?", ways)] : []),
  ];
}

/** Replaces percentile p by 100 / (100 - p), as in "1 in 100"; omits 100, for which that is infinite. */
function inverse(points: readonly Point[]): Point[] {
  return points.filter(({ x }) => Number(x) < 100).map((point) => ({ ...point, x: 100 / (100 - Number(point.x)) }));
}
