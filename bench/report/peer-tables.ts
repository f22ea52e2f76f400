/** The tables of `juno bench peers`, for the terminal and the pages. The first line of each is its head. */

import { ofMetric, type Summary } from "../data/series.ts";
import { shown, shownWithSpread } from "./result-table.ts";

/** Its rows have the compared metric as their series. */
export function ratioMetric(system: string): string {
  return `Juno / ${system}`;
}

export function peerTables(summary: readonly Summary[]): string[][] {
  const latencies = latencyTable(summary);
  const rates = rateTable(summary);
  return [...ratioTable(summary), ...[rates, latencies].filter(({ length }) => length > 1).flatMap(afterEmptyLine)];
}

function afterEmptyLine(table: readonly string[][]): string[][] {
  return [[], ...table];
}

/** Each ratio is the median of the turns' own ratios. A ratio of two medians could compare a slow minute with a fast one. */
export function ratioTable(summary: readonly Summary[]): string[][] {
  const peers = systemsOf(ofMetric(summary, "rate")).filter((system) => system !== "Juno");
  const lineOf = (own: Summary, title: string): string[] => [
    `${own.x}: ${title}`,
    shown(own.median),
    ...peers.map((peer) => shownWithSpread(figureOf(summary, own.x, ratioMetric(peer), own.metric))),
  ];
  const ofJuno = (metric: string): Summary[] => ofMetric(summary, metric).filter(({ series }) => series === "Juno");
  return [
    ["", "Juno", ...peers.map(ratioMetric)],
    ...ofJuno("rate")
      .filter(isFlood)
      .map((own) => lineOf(own, "commands a second")),
    ...ofJuno("latency p50")
      .filter((own) => !isFlood(own))
      .map((own) => lineOf(own, "median latency in ms")),
  ];
}

/** Each system's rate in the floods. */
export function rateTable(summary: readonly Summary[]): string[][] {
  const rates = ofMetric(summary, "rate").filter(isFlood);
  return tableOf("commands a second", rates, (load, system) =>
    shownWithSpread(figureOf(summary, load, "rate", system)),
  );
}

/** Each system's latency at the steady rates. */
export function latencyTable(summary: readonly Summary[]): string[][] {
  const medians = ofMetric(summary, "latency p50").filter((figure) => !isFlood(figure));
  return tableOf("median; 99th percentile in ms", medians, (load, system) =>
    ["latency p50", "latency p99"]
      .map((metric) => shown(figureOf(summary, load, metric, system)?.median ?? 0))
      .join("; "),
  );
}

function tableOf(
  title: string,
  figures: readonly Summary[],
  cell: (load: Summary["x"], system: string) => string,
): string[][] {
  const systems = systemsOf(figures);
  const loads = [...new Set(figures.map(({ x }) => x))];
  return [[title, ...systems], ...loads.map((load) => [String(load), ...systems.map((system) => cell(load, system))])];
}

function systemsOf(figures: readonly Summary[]): string[] {
  return [...new Set(figures.map(({ series }) => series))];
}

export function isFlood({ traits }: Summary): boolean {
  return traits?.rate === undefined;
}

function figureOf(
  summary: readonly Summary[],
  load: Summary["x"],
  metric: string,
  series: string,
): Summary | undefined {
  return ofMetric(summary, metric).find((figure) => figure.x === load && figure.series === series);
}
