/** The rows and notes of `juno bench cores`. */

import { usableCoresMetric, validatorSeries } from "../../data/metrics.ts";
import { ofMetric, type Row, type Summary, summarize } from "../../data/series.ts";
import type { WithTraits } from "../../data/traits.ts";
import { serialThreads, type ThreadTimes, threadNames } from "../../testbed/thread-times.ts";
import { aloneSeries, type CoresFigure, poolSeries } from "./cores-part.ts";

export type AddRates = (count: number, run: number, figures: readonly CoresFigure[]) => void;
/** The measurement whose rate a series' speed-ups are relative to. */
type Base = (figure: WithTraits & { readonly series: string }) => { readonly series: string; readonly count: number };
export const threadsName = "verifying threads";
/** Without masks, every node has all cores. A validator's speed-up is then relative to the node with the fewest threads. */
export const maskless = { layout: "single", threads: 1 } as const;
export const threadMetric = "time of a thread";
const shareMetric = "share of a thread";
/** Work that scales perfectly is measured a little above the ideal in half of all runs. */
const noiseShare = 0.05;
const commandCostMetric = "CPU per command";
const signatureCostMetric = "CPU per signature";

/** Each thread's time for a command, its share of all threads' time, and the rate and the cores that the busiest serial one allows. */
export function threadRows(same: Pick<Row, "series" | "traits" | "run">, us: ThreadTimes, commands: number): Row[] {
  const total = threadNames.reduce((sum, name) => sum + us[name], 0);
  const busiestUs = Math.max(...serialThreads.map((name) => us[name]));
  return [
    ...threadNames.flatMap((x) => [
      { ...same, xName: "thread", x, metric: threadMetric, unit: "µs/command", value: us[x] / commands },
      { ...same, xName: "thread", x, metric: shareMetric, unit: "%", value: (100 * us[x]) / total },
    ]),
    {
      ...same,
      xName: "layout",
      x: "spread",
      metric: "ceiling",
      unit: "commands/s",
      value: (1e6 * commands) / busiestUs,
    },
    { ...same, xName: "layout", x: "spread", metric: usableCoresMetric, unit: "cores", value: total / busiestUs },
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

/** A picture's warning, if a speed-up exceeds the ideal by more than noise. */
export function aboveIdealNotes(summary: readonly Summary[]): string[] {
  if (!aboveIdeal(summary).some(({ median, ideal }) => median > (1 + noiseShare) * ideal)) return [];
  return ["a speed-up above the ideal is not scaling: the work differed, or the machine's speed varied."];
}

/** Names each speed-up above the ideal, even within the noise, with the processor time on both sides. */
export function excessNotes(summary: readonly Summary[]): string[] {
  const costs = [...ofMetric(summary, commandCostMetric), ...ofMetric(summary, signatureCostMetric)];
  return aboveIdeal(summary).map(({ series, xName, x, median, min, max, runs, fewest, ideal }) => {
    const range = runs > 1 ? ` (runs: ${min.toFixed(2)} to ${max.toFixed(2)})` : "";
    const excess = `${series}: the speed-up of ${median.toFixed(2)}${range} is above the ideal of ${ideal}.`;
    const base = costs.find((cost) => cost.series === series && cost.x === fewest);
    const own = costs.find((cost) => cost.series === series && cost.x === x);
    if (base === undefined || own === undefined) return excess;
    return `${excess} ${own.metric} is ${own.median.toFixed(1)} µs with ${x} ${xName}, and ${base.median.toFixed(1)} µs with ${fewest}.`;
  });
}

type Excess = Summary & { readonly fewest: number; readonly ideal: number };

/** Compares to two decimal places, as the notes print them. */
function aboveIdeal(summary: readonly Summary[]): Excess[] {
  // More threads for its actors make a validator faster than its verifying threads alone would.
  const speedUps = ofMetric(summary, "speed-up").filter((figure) => !hasMasklessBase(figure.xName, figure));
  const fewest = Math.min(...speedUps.map(({ x }) => Number(x)));
  const rounded = (value: number): number => Number(value.toFixed(2));
  return speedUps
    .map((speedUp) => ({ ...speedUp, fewest, ideal: rounded(Number(speedUp.x) / fewest) }))
    .filter(({ median, ideal }) => rounded(median) > ideal);
}

function costMetricOf(rateUnit: string): string {
  return rateUnit === "commands/s" ? commandCostMetric : signatureCostMetric;
}

export function isOfValidator({ traits }: WithTraits): boolean {
  return traits?.subject === "validator";
}

function hasMasklessBase(xName: string, figure: WithTraits): boolean {
  return xName === threadsName && isOfValidator(figure);
}

export function baseOf(xName: string, fewest: number): Base {
  return (figure) =>
    hasMasklessBase(xName, figure)
      ? { series: `${validatorSeries}, ${maskless.layout}`, count: maskless.threads }
      : { series: figure.series, count: fewest };
}

/** Makes each speed-up the ratio of two median rates, so that it agrees with them. Its range stays that of the runs' own ratios. */
export function withSpeedUpsOfMedians(summary: readonly Summary[]): Summary[] {
  const rates = ofMetric(summary, "rate");
  const rateOf = (series: string, count: Summary["x"]): number | undefined =>
    rates.find((rate) => rate.series === series && rate.x === count)?.median;
  return summary.map((figure) => {
    if (figure.metric !== "speed-up") return figure;
    const counts = rates.filter(({ series }) => series === figure.series).map(({ x }) => Number(x));
    const base = baseOf(figure.xName, Math.min(...counts))(figure);
    const rate = rateOf(figure.series, figure.x);
    const baseRate = rateOf(base.series, base.count);
    return rate === undefined || baseRate === undefined ? figure : { ...figure, median: rate / baseRate };
  });
}

/** Rates, speed-ups, and the pool's rate relative to independent processes. */
export function rowsOf(
  rates: ReadonlyMap<number, readonly CoresFigure[]>,
  run: number,
  base: Base = baseOf("cores", Math.min(...rates.keys())),
): Row[] {
  const counts = [...rates.keys()].sort((a, b) => a - b);
  const rateOf = (count: number, series: string) =>
    rates.get(count)?.find((figure) => figure.series === series)?.value ?? Number.NaN;
  return counts.flatMap((x) => {
    const at = { xName: "cores", x, run };
    const measured = (rates.get(x) ?? []).flatMap((figure): Row[] => {
      const { series, traits, unit, value, cpuUs } = figure;
      const same = { series, ...(traits && { traits }), ...at };
      const speedUp = value / rateOf(base(figure).count, base(figure).series);
      return [
        { ...same, metric: "rate", unit, value },
        { ...same, metric: "speed-up", unit: "times", value: speedUp },
        ...(cpuUs === undefined ? [] : [{ ...same, metric: costMetricOf(unit), unit: "µs", value: cpuUs }]),
      ];
    });
    const value = rateOf(x, poolSeries) / rateOf(x, aloneSeries);
    if (Number.isNaN(value)) return measured;
    return [...measured, { series: poolSeries, ...at, metric: "rate / independent processes", unit: "times", value }];
  });
}
