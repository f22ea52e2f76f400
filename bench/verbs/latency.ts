/**
 * `juno bench latency`: latency by load, in an open loop at fixed rates until the cluster saturates: by the library, and through the
 * gateway with and without idempotency keys. A latency counts from when its
 * command was due (see open-loop.ts).
 */

import { demoPath } from "../../state-machine/demo/front.ts";
import { at } from "../data/at.ts";
import { type Via, viaNames } from "../data/axes.ts";
import { recordRefusals } from "../data/journal.ts";
import { seriesName, stageMetric, stageNames, titles, unansweredMetric } from "../data/metrics.ts";
import { refusalFigures } from "../data/refusals.ts";
import type { Measured } from "../data/run-file.ts";
import { labelled, type Row } from "../data/series.ts";
import { nameOf, type Traits, variantLabel } from "../data/traits.ts";
import { comparedOf } from "../experiment/figures.ts";
import { type Observed, observe } from "../experiment/observe.ts";
import { runExperiment } from "../experiment/run-experiment.ts";
import type { CommonFlags, Session } from "../experiment/session.ts";
import { stagesOf } from "../experiment/stages.ts";
import { healthyCluster, type Use, type VariantCluster } from "../experiment/start-variant.ts";
import { p99MsMaxOf, runsOf, sweepSettings, type Variant, variantsOf, withMoreTraits } from "../experiment/sweep.ts";
import type { Treatment } from "../experiment/treatment.ts";
import { drainSeconds, generatorOf, openMin, type Steady } from "../load/generator.ts";
import { percentileCurve, percentileMs, reportedPercentiles } from "../load/hdr.ts";
import type { SweepFlags, WorkloadFlags } from "../load/load-flags.ts";
import { isLowerBound } from "../load/lower-bound.ts";
import {
  busyMetric,
  extentsOf,
  type FloodFigures,
  floodSeconds,
  type Generated,
  measureFlood,
  type Target,
  warmUpSecondsMax,
} from "../load/measure-flood.ts";
import { type KindFigures, mixedKindsOf } from "../load/request-kinds.ts";
import { isSaturated, offeredSeconds } from "../load/saturation.ts";
import { settingsOf } from "../load/workloads.ts";
import { startBenchGateway } from "../testbed/bench-gateway.ts";
import { gatewayDriver, openGatewayAccounts } from "../testbed/gateway-driver.ts";
import { sharedWorkloadOf } from "../testbed/local-generators.ts";
import { type Bound, boundNotes, boundSettings } from "./latency/rate-bounds.ts";
import { latencyPictures } from "./latency/rate-pictures.ts";
import { lateMetric, latencyNotes, latencyTable } from "./latency/rate-table.ts";
import type { Benchmark } from "./run-benchmark.ts";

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
};
const quick = { rates: [50, 500, 2000], seconds: 2 };

/** Rates that are added between the last sustained one and the next, each halving the gap. */
const kneeRates = 2;
/** For the estimate: about so many of the default rates are tried before a cluster saturates. */
const usualRates = 7;
/** Consecutive saturating rates after which no higher one is tried; a single one may be due to load from other processes. */
const saturatedMax = 2;
/** Unrecorded time at the start of each rate, for the cluster to adapt to it. */
export const warmUpSeconds = 1;

export const latencyBenchmark: Benchmark<LatencyFlags> = {
  name: "latency",
  headline: latencyTable,
  nodes: "swept",
  measure,
  pictures: latencyPictures,
};

/** `juno bench all` saves its run with regions under this name. Its only picture is the one that every such run gets. */
export const regionsBenchmark: Benchmark<LatencyFlags> = { ...latencyBenchmark, name: "regions", pictures: () => [] };

/** `juno bench all` saves its latencies of several cluster sizes under this name. */
export const sizesBenchmark: Benchmark<LatencyFlags> = {
  ...latencyBenchmark,
  name: "sizes",
  pictures: (file) => latencyPictures(file).slice(0, 1),
};

/** One way into the cluster. `gatewayUs` is the gateway's processor time so far. */
type Way = {
  readonly via: Via;
  readonly target: Target | Generated;
  readonly p99MsMax: number;
  readonly gatewayUs?: (() => number) | undefined;
  /** Replaces `measureFlood` for the counted time. */
  readonly measure?: (offer: Steady) => Promise<Observed>;
};

type Sizes = {
  readonly rates: readonly number[];
  readonly seconds: number;
  readonly runs: number;
  readonly kneeRates?: number;
};

/** `traits` are those of a sweep's variant. */
type Collected = {
  readonly rows: Row[];
  readonly samples: Row[];
  readonly traits?: Traits | undefined;
  readonly hasStages?: boolean;
};

async function measure(flags: LatencyFlags, session: Session): Promise<Measured> {
  const base = flags.quick ? quick : full;
  const rates = [...(flags.rates ?? base.rates)].sort((a, b) => a - b);
  const sizes = {
    rates,
    seconds: flags.seconds ?? base.seconds,
    runs: runsOf(flags),
    // Each checkout would add other rates, which could not be compared.
    kneeRates: flags.quick || flags.against !== undefined ? 0 : kneeRates,
  };
  const [rows, samples] = [session.keptRows(), session.keptRows("samples")];
  const [workload, variants] = [sharedWorkloadOf(flags, session), variantsOf(flags, session)];
  const hasGateway = workload.file === undefined && flags.hosts === undefined && !flags.audit;
  const asked: readonly Via[] =
    flags.via ?? (hasGateway && variants.length === 1 && !session.regions ? viaNames : ["library"]);
  // A query has no idempotency key.
  const via = asked.filter((name) => name !== "keyed" || workload.name !== "balances");
  const overHttp = via.filter((name) => name !== "library");
  const { warmUp } = extentsOf({ ...flags, ...sizes });
  // The gateway applies every command, so the library is measured on a cluster without one.
  const groups = [via.filter((name) => name === "library"), overHttp].filter(({ length }) => length > 0);
  const boundOf = (variant: Variant): Bound => {
    const p99MsMax = p99MsMaxOf(variant, session);
    return { label: variantLabel(variant.traits), p99MsMax, seconds: offeredSeconds(sizes.seconds, p99MsMax) };
  };
  const treatments = variants.flatMap((variant) =>
    groups.map((ways) =>
      treatmentOf(
        { variant, use: { ...flags, workload } },
        ways,
        { ...sizes, seconds: boundOf(variant).seconds },
        { rows, samples, traits: variant.traits, hasStages: workload.name !== "balances" },
        session,
      ),
    ),
  );
  const bounds = variants.map(boundOf);
  const settings = {
    ...settingsOf(workload),
    ...sweepSettings(flags, variants),
    via,
    ...sizes,
    ...(warmUp === "steady" ? { warmUpSecondsMax } : { floodWarmUpSeconds: warmUp.seconds ?? 0 }),
    warmUpSeconds,
    drainSeconds,
    ...boundSettings(bounds),
  };
  const measured = await runExperiment({ settings, treatments, runs: sizes.runs, warmUp }, session);
  return { ...measured, notes: [...latencyNotes(rows, via), ...boundNotes(bounds)] };
}

/** `vias` are the library, or ways through the gateway. */
function treatmentOf(
  { variant, use }: { readonly variant: Variant; readonly use: Use },
  vias: readonly Via[],
  sizes: Sizes,
  collected: Collected,
  session: Session,
): Treatment<VariantCluster> {
  const isDirect = vias.includes("library");
  let overHttp: { readonly generators: Generated["generators"]; readonly cpuUs: () => number } | undefined;
  const feed: Use["feed"] = async (cluster, cleaning, pids) => {
    const { driver, layout, signal } = cluster;
    const accounts = await openGatewayAccounts(cluster, driver);
    const gateway = cleaning.use(startBenchGateway(layout, variant.checkout));
    pids.add(gateway.pid);
    await gateway.untilAnswered({ module: demoPath, expression: "0" }, signal);
    await gateway.untilWhole(signal);
    const drivers = vias.map((via) =>
      gatewayDriver(driver, gateway, { accounts, random: session.random, isKeyed: via === "keyed" }),
    );
    overHttp = { generators: drivers.map((way) => generatorOf(way, signal)), cpuUs: gateway.cpuUs };
    // The warm-up takes all ways.
    return generatorOf({ ...driver, send: (key, count) => at(drivers, key).send(key, count) }, signal);
  };
  const tried = vias.map((): number[] => []);
  const rates = Math.min(sizes.rates.length, usualRates) + (sizes.kneeRates ?? 0);
  return {
    ...(isDirect
      ? healthyCluster(variant, use, session)
      : healthyCluster(withMoreTraits(variant, { via: "gateway" }), { ...use, gateway: true, feed }, session)),
    // Low rates alone would never warm a cluster up.
    floods: [{ batched: false, open: openMin }],
    turnSeconds: vias.length * rates * (sizes.seconds + warmUpSeconds),
    measure: async (cluster, run) => {
      for (const [i, via] of vias.entries()) {
        const target = overHttp === undefined ? cluster : { ...cluster, generators: [at(overHttp.generators, i)] };
        const observed = async (offer: Steady): Promise<Observed> => {
          const { side } = variant;
          const traits = { ...variant.traits, via };
          const figures = await observe({ ...target, gatewayUs: overHttp?.cpuUs }, offer, traits, session.journal);
          const name = labelled(nameOf(traits), `${offer.rate}/s`);
          if (side !== undefined) session.journal.turns.push({ side, name, run, ...comparedOf(figures, "steady") });
          return figures;
        };
        await measureWay(
          { via, target, p99MsMax: p99MsMaxOf(variant, session), gatewayUs: overHttp?.cpuUs, measure: observed },
          { ...sizes, run, tried: at(tried, i) },
          collected,
          session,
        );
      }
    },
  };
}

/** The first run ascends to the saturating rates, and adds the rates that it measures to `tried`. Later runs shuffle those. */
export async function measureWay(
  way: Way,
  { run, tried, ...sizes }: Sizes & { readonly run: number; readonly tried: number[] },
  collected: Collected,
  session: Session,
): Promise<void> {
  const saturates = async (rate: number): Promise<boolean> => {
    const figures = await measureRate(way, rate, sizes.seconds);
    // A way with its own measurement records them there.
    if (way.measure === undefined) recordRefusals(session.journal, figures);
    const isOverloaded = isSaturated(figures, { rate, seconds: sizes.seconds }, way.p99MsMax);
    addRows(collected, way.via, rate, run, { ...figures, isOverloaded });
    const { p50Ms, p99Ms, commandsPerSecond } = figures;
    const shown = (ms: number): string => `${isLowerBound(ms, figures.unanswered) ? "at least " : ""}${ms.toFixed(1)}`;
    const result = `p50 ${shown(p50Ms)}, p99 ${shown(p99Ms)} ms; answered ${Math.round(commandsPerSecond)}/s`;
    session.say(
      `${labelled(variantLabel(collected.traits), titles[way.via])}, ${rate}/s, run ${run} of ${sizes.runs}: ${result}`,
    );
    return isOverloaded;
  };
  if (run === 1) tried.push(...(await ascend(sizes.rates, sizes.kneeRates ?? 0, saturates)));
  else for (const rate of session.random.shuffled(tried)) await saturates(rate);
}

/** Tries rates until they saturate, and then up to `added` more around the knee. Returns all that it has tried. */
export async function ascend(
  rates: readonly number[],
  added: number,
  saturates: (rate: number) => Promise<boolean>,
): Promise<number[]> {
  const tried: number[] = [];
  let sustained = 0;
  const above = (): number[] => tried.filter((rate) => rate > sustained);
  const attempt = async (rate: number): Promise<void> => {
    tried.push(rate);
    if (!(await saturates(rate))) sustained = rate;
  };
  for (const rate of rates) if (above().length < saturatedMax) await attempt(rate);
  for (let i = 0; i < added && sustained > 0 && above().length > 0; i++) {
    const middle = Math.round((sustained + Math.min(...above())) / 2);
    if (!tried.includes(middle)) await attempt(middle);
  }
  return tried;
}

type Figures = FloodFigures &
  Partial<Pick<Observed, "durations" | "regional">> & { readonly gatewayUsPerCommand: number };

async function measureRate(
  { target, gatewayUs = () => 0, measure: counted }: Way,
  rate: number,
  seconds: number,
): Promise<Figures> {
  await measureFlood(target, { rate, seconds: warmUpSeconds });
  const before = gatewayUs();
  const figures = await (counted?.({ rate, seconds }) ?? measureFlood(target, { rate, seconds }));
  return { ...figures, gatewayUsPerCommand: (gatewayUs() - before) / Math.max(1, figures.commands) };
}

function addRows(
  { rows, samples, traits, hasStages }: Collected,
  via: Via,
  rate: number,
  run: number,
  figures: Figures & { readonly isOverloaded: boolean },
): void {
  const label = variantLabel(traits);
  const same = { xName: "offered/s", x: rate, run };
  const row = (series: string, metric: string, unit: string, value: number, more?: Traits) =>
    rows.push({ series: labelled(label, series), traits: { ...traits, via, ...more }, ...same, metric, unit, value });
  const saturated = Number(figures.isOverloaded);
  row(`${titles[via]}, p50`, "latency by way", "ms", figures.p50Ms, { percentile: 50 });
  row(`${titles[via]}, p99`, "latency by way", "ms", figures.p99Ms, { percentile: 99 });
  const unansweredOf = ({ commands, unanswered }: KindFigures): number => (100 * unanswered) / Math.max(1, commands);
  row(titles[via], unansweredMetric, "%", unansweredOf(figures));
  if (via !== "library") {
    row(titles[via], lateMetric, "ms", percentileMs(figures.late, 99));
    row(titles[via], "answered by the gateway", "commands/s", figures.commandsPerSecond);
    // Only Linux shows it.
    if (figures.gatewayUsPerCommand > 0)
      row(titles[via], "CPU of the gateway per command", "µs", figures.gatewayUsPerCommand);
    row(titles[via], "gateway saturated", "0 or 1", saturated);
    row(titles[via], busyMetric, "%", 100 * figures.busy);
    return;
  }
  for (const [name, percent] of reportedPercentiles)
    row(name, "latency", "ms", percentileMs(figures.latencies, percent), { percentile: percent });
  row(seriesName, "answered", "commands/s", figures.commandsPerSecond);
  // It is unknown for a cluster that the benchmark has not started.
  if (figures.cpuUsPerCommand > 0) row(seriesName, "CPU of all nodes per command", "µs", figures.cpuUsPerCommand);
  row(seriesName, lateMetric, "ms", percentileMs(figures.late, 99));
  row(seriesName, "unanswered", "commands", figures.unanswered);
  row(seriesName, "saturated", "0 or 1", saturated);
  row(seriesName, busyMetric, "%", 100 * figures.busy);
  for (const figure of refusalFigures(figures)) row(titles.library, ...figure);
  for (const figure of figures.regional ?? []) row("", ...figure);
  for (const [kind, part] of mixedKindsOf(figures)) {
    const way = labelled(titles.library, kind);
    row(way, "answered by kind", `${kind}/s`, part.commandsPerSecond, { kind });
    row(`${way}, p50`, "latency by kind", "ms", part.p50Ms, { kind, percentile: 50 });
    row(`${way}, p99`, "latency by kind", "ms", part.p99Ms, { kind, percentile: 99 });
    row(way, unansweredMetric, "%", unansweredOf(part), { kind });
    if (kind === "queries") row(seriesName, "share of queries", "%", (100 * part.commands) / figures.commands);
  }
  // Queries take another path, and a lower bound has no parts.
  if (hasStages && !figures.kinds?.queries.commands && !isLowerBound(figures.p50Ms, figures.unanswered)) {
    const stages = stagesOf(figures.durations ?? [], { p50Ms: figures.p50Ms, lateMs: percentileMs(figures.late, 50) });
    if (stages !== undefined)
      for (const [stage, name] of stageNames.entries()) row(name, stageMetric, "ms", stages[name], { stage });
  }
  for (const [x, value] of percentileCurve(figures.latencies))
    samples.push({
      series: labelled(label, `${rate}/s`),
      traits: { ...traits, via, rate },
      xName: "percentile",
      x,
      run,
      metric: "percentile curve",
      unit: "ms",
      value,
    });
}
