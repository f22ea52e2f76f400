/**
 * `juno bench latency`: latency by load, in an open loop at fixed rates until the cluster saturates: by the library, and through the
 * gateway with and without idempotency keys. A latency counts from when its
 * command was due (see open-loop.ts).
 */

import { demoPath } from "../state-machine/demo/front.ts";
import { type BenchCluster, startLoadedCluster } from "./harness/bench-cluster.ts";
import { startBenchGateway } from "./harness/bench-gateway.ts";
import { type Via, viaNames, type WorkloadFlags } from "./harness/flags.ts";
import { gatewayDriver, openGatewayAccounts } from "./harness/gateway-driver.ts";
import { createLatencyHistogram, percentileCurve, percentileMs, recordMs, reportedPercentiles } from "./harness/hdr.ts";
import { measureLoad, type Target, warmUp, warmUpCommands } from "./harness/measure-flood.ts";
import { type OpenLoop, runOpenLoop } from "./harness/open-loop.ts";
import type { Benchmark, CommonFlags, Session } from "./harness/session.ts";
import { settingsOf, workloadOf, workloadTitle } from "./harness/workloads.ts";
import { type Panel, type Picture, type Point, picture, pointsOf, samplePoints } from "./report/charts.ts";
import type { Measured, RunFile } from "./report/run-file.ts";
import { ofMetric, type Row, summarize } from "./report/series.ts";

export type LatencyFlags = CommonFlags &
  WorkloadFlags & {
    readonly nodes: number;
    readonly rates?: readonly number[];
    readonly via?: readonly Via[];
    readonly seconds?: number;
    readonly threads?: number;
  };

const full = { rates: [50, 100, 200, 500, 1000, 2000, 3000, 4000, 6000, 8000, 12_000, 16_000], seconds: 5, runs: 3 };
const quick = { rates: [50, 500, 2000], seconds: 2, runs: 1 };

/** A rate saturates the cluster when less than this part of it is answered while it is offered ... */
const answeredPartMin = 0.95;
/** ... or when one in a hundred waits longer. */
const p99MsMax = 1000;
/** The answered rate ignores the first quarter of the time: the first answers arrive one latency late. */
const settledPart = 0.25;
/** Consecutive saturating rates after which no higher one is tried; a single one may be due to load from other processes. */
const saturatedMax = 2;
const drainSeconds = 10;
/** Unrecorded time at the start of each rate, for the cluster to adapt to it. */
const warmUpSeconds = 1;
const seriesName = "open loop";

export const latencyBenchmark: Benchmark<LatencyFlags> = { name: "latency", measure, pictures };

type Figures = {
  readonly percentiles: readonly (readonly [name: string, ms: number])[];
  readonly curve: readonly (readonly [percent: number, ms: number])[];
  /** Commands answered per second while commands were offered. */
  readonly answeredRate: number;
  readonly lateP99Ms: number;
  readonly cpuUsPerCommand: number;
  readonly gatewayUsPerCommand?: number;
  readonly unanswered: number;
  readonly refused: number;
  readonly firstError: string | undefined;
  readonly saturated: boolean;
};

/** One way into the cluster. `gatewayUs` is the gateway's processor time so far. */
type Way = { readonly via: Via; readonly target: Target; readonly gatewayUs?: () => number };

type Sizes = { readonly rates: readonly number[]; readonly seconds: number; readonly runs: number };

type Collected = { readonly rows: Row[]; readonly samples: Row[]; readonly errors: string[] };

const titles: Readonly<Record<Via, string>> = { library: "library", gateway: "gateway", keyed: "gateway with keys" };

async function measure(flags: LatencyFlags, session: Session): Promise<Measured> {
  const base = flags.quick ? quick : full;
  const { nodes } = flags;
  const rates = [...(flags.rates ?? base.rates)].sort((a, b) => a - b);
  const sizes = { rates, seconds: flags.seconds ?? base.seconds, runs: flags.runs ?? base.runs };
  const collected: Collected = { rows: session.keptRows(), samples: [], errors: [] };
  const workload = workloadOf(flags);
  // A query has no idempotency key.
  const via = (flags.via ?? viaNames).filter((name) => name !== "keyed" || workload.name !== "balances");
  if (via.length === 0) throw new Error("queries have no idempotency keys; use --via gateway");
  const overHttp = via.filter((name) => name !== "library");
  await using cluster = await startLoadedCluster(
    { nodes, threads: flags.threads, gateway: overHttp.length > 0 },
    workload,
    session,
  );
  // Low rates alone would never warm a cluster up.
  const warmUpCount = Math.min(warmUpCommands, 5 * Math.max(...rates));
  await warmUp(cluster, warmUpCount);
  // The gateway applies every command, so it must not run while the library is measured.
  if (overHttp.length > 0)
    await measureGateway(cluster, overHttp, { ...sizes, warmUpCount: warmUpCount / 8 }, collected, session);
  if (via.includes("library")) await measureWays([{ via: "library", target: cluster }], sizes, collected, session);
  const settings = {
    ...settingsOf(workload),
    nodes,
    via,
    ...sizes,
    warmUpSeconds,
    drainSeconds,
    answeredPartMin,
    p99MsMax,
  };
  return { settings, ...collected, notes: notesOf(collected.rows, via) };
}

async function measureGateway(
  cluster: BenchCluster & Target,
  via: readonly Via[],
  sizes: Sizes & { readonly warmUpCount: number },
  collected: Collected,
  session: Session,
): Promise<void> {
  const accounts = await openGatewayAccounts(cluster, cluster.driver);
  await using gateway = startBenchGateway(cluster.layout);
  await gateway.untilAnswered({ module: demoPath, expression: "0" }, cluster.signal);
  await gateway.untilWhole(cluster.signal);
  const ways = via.map((name): Way => {
    const driver = gatewayDriver(cluster.driver, gateway, {
      accounts,
      random: session.random,
      isKeyed: name === "keyed",
    });
    return { via: name, target: { ...cluster, driver }, gatewayUs: gateway.cpuUs };
  });
  for (const { target } of ways) await measureLoad(target, { open: 64, perMessage: 1 }, sizes.warmUpCount);
  await measureWays(ways, sizes, collected, session);
}

/** The ways take turns at each rate. */
async function measureWays(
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
        const figures = await measureRate(way, rate, seconds, (done) => bar(Math.round(before + done)));
        before += seconds + warmUpSeconds;
        limit.saturated = figures.saturated ? limit.saturated + 1 : 0;
        if (run === 1 && limit.saturated >= saturatedMax) limit.highest = rate;
        addRows(collected, way.via, rate, run, figures);
        const place = `${titles[way.via]}, ${rate}/s, run ${run}`;
        if (figures.refused > 0)
          collected.errors.push(`${place}: ${figures.refused} commands failed, the first with ${figures.firstError}`);
        session.say(`${place} of ${runs}: ${line(figures)}`);
      }
    }
  }
}

async function measureRate(
  { target: cluster, gatewayUs = () => 0 }: Way,
  rate: number,
  seconds: number,
  progress: (doneSeconds: number) => void,
): Promise<Figures> {
  const { signal, driver } = cluster;
  const onProgress = (offset: number) => (sent: number) => progress(offset + sent / rate);
  await runOpenLoop(driver, { rate, seconds: warmUpSeconds, drainSeconds, signal, onProgress: onProgress(0) });
  const [cpuBefore, gatewayBefore] = [await cluster.cpuMs(), gatewayUs()];
  const loop = await runOpenLoop(driver, {
    rate,
    seconds,
    drainSeconds,
    signal,
    onProgress: onProgress(warmUpSeconds),
  });
  const cpuMs = (await cluster.cpuMs()) - cpuBefore;
  const gatewayUsPerCommand = (gatewayUs() - gatewayBefore) / Math.max(1, loop.sent);
  // Queued behind the unanswered commands, which would otherwise delay the next rate.
  if (loop.unanswered.length > 0)
    await measureLoad(cluster, { open: driver.workload.keys, perMessage: 1 }, driver.workload.keys);
  return { ...figuresOf(loop, rate, seconds, cpuMs), gatewayUsPerCommand };
}

/** Unanswered commands count with the time they waited until the end. */
export function figuresOf(loop: OpenLoop, rate: number, seconds: number, cpuMs: number): Figures {
  const latencies = createLatencyHistogram();
  const late = createLatencyHistogram();
  for (const { dueMs, answeredMs } of loop.answers) recordMs(latencies, answeredMs - dueMs);
  for (const dueMs of loop.unanswered) recordMs(latencies, loop.endedMs - dueMs);
  for (const ms of loop.lateMs) recordMs(late, ms);
  const fromMs = seconds * 1000 * settledPart;
  const settled = loop.answers.filter(({ answeredMs }) => answeredMs > fromMs && answeredMs <= seconds * 1000);
  const answeredRate = settled.length / (seconds * (1 - settledPart));
  const p99Ms = percentileMs(latencies, 99);
  return {
    percentiles: reportedPercentiles.map(([name, percent]) => [name, percentileMs(latencies, percent)] as const),
    curve: percentileCurve(latencies),
    answeredRate,
    lateP99Ms: percentileMs(late, 99),
    cpuUsPerCommand: (cpuMs * 1000) / Math.max(1, loop.sent),
    unanswered: loop.unanswered.length,
    refused: loop.refused,
    firstError: loop.firstError,
    saturated: answeredRate < answeredPartMin * rate || p99Ms > p99MsMax || loop.unanswered.length > 0,
  };
}

function addRows({ rows, samples }: Collected, via: Via, rate: number, run: number, figures: Figures): void {
  const row = (series: string, metric: string, unit: string, value: number) =>
    rows.push({ series, xName: "offered/s", x: rate, run, metric, unit, value });
  for (const [name, ms] of figures.percentiles)
    if (name === "p50" || name === "p99") row(`${titles[via]}, ${name}`, "latency by way", "ms", ms);
  if (via !== "library") {
    row(titles[via], "answered by the gateway", "commands/s", figures.answeredRate);
    row(titles[via], "CPU of the gateway per command", "µs", figures.gatewayUsPerCommand ?? 0);
    row(titles[via], "gateway saturated", "0 or 1", figures.saturated ? 1 : 0);
    return;
  }
  for (const [name, ms] of figures.percentiles) row(name, "latency", "ms", ms);
  row(seriesName, "answered", "commands/s", figures.answeredRate);
  row(seriesName, "CPU of all nodes per command", "µs", figures.cpuUsPerCommand);
  row(seriesName, "sent late by the client, p99", "ms", figures.lateP99Ms);
  row(seriesName, "unanswered", "commands", figures.unanswered);
  row(seriesName, "saturated", "0 or 1", figures.saturated ? 1 : 0);
  for (const [percent, ms] of figures.curve) {
    const metric = "percentile curve";
    samples.push({ series: `${rate}/s`, xName: "percentile", x: percent, run, metric, unit: "ms", value: ms });
  }
}

function line({ percentiles, answeredRate, saturated }: Figures): string {
  const shown = percentiles.map(([name, ms]) => `${name} ${ms.toFixed(1)}`).join(", ");
  return `${shown} ms; answered ${Math.round(answeredRate)}/s${saturated ? ": saturated" : ""}`;
}

function notesOf(rows: readonly Row[], via: readonly Via[]): string[] {
  const base = "latencies count from when a command was due; delays of the client's own sending are included.";
  const saturating = summarize(rows).find(({ metric, median }) => metric === "saturated" && median > 0.5);
  const limit =
    saturating === undefined ? "no rate saturates the cluster." : `${saturating.x}/s saturates the cluster.`;
  const ofGateway = "the gateway sends from one key, and runs only while it is measured.";
  return [
    base,
    ...(via.includes("library") ? [limit] : []),
    ...(via.some((name) => name !== "library") ? [ofGateway] : []),
  ];
}

function pictures({ setup, settings, summary, samples }: RunFile): Picture[] {
  const latencies = ofMetric(summary, "latency");
  const offered: Panel = {
    title: "Latency at each offered rate",
    x: { title: "offered, commands/s", scale: "log" },
    y: { title: "ms from when due", scale: "log" },
    marks: [{ kind: "line", dots: true, points: pointsOf(latencies) }],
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
  const draw = (name: string, question: string, panel: Panel): Picture =>
    picture(name, setup, [question, `${settings.nodes} nodes, ${workloadTitle(settings)}`, setup.placed], [panel]);
  const byWay = ofMetric(summary, "latency by way").filter(({ series }) => series.endsWith("p50"));
  const ways: Panel = {
    ...offered,
    title: "Median latency, by library and gateway",
    marks: [{ kind: "line", dots: true, points: pointsOf(byWay) }],
  };
  const question = "How does latency grow with the load?";
  if (latencies.length === 0) return [draw("latency", question, ways)];
  const hasGateway = ofMetric(summary, "answered by the gateway").length > 0;
  return [
    draw("latency", question, offered),
    draw("latency-percentiles", "How long do the slowest commands wait?", percentiles),
    ...(hasGateway ? [draw("latency-gateway", "How much latency does the gateway add?", ways)] : []),
  ];
}

/** Replaces percentile p by 100 / (100 - p), as in "1 in 100"; omits 100, for which that is infinite. */
function inverse(points: readonly Point[]): Point[] {
  return points.filter(({ x }) => Number(x) < 100).map((point) => ({ ...point, x: 100 / (100 - Number(point.x)) }));
}
