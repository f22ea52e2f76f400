/** The table of latencies by offered rate, and its notes. */
import type { Via } from "../harness/flags.ts";
import { shownWithSpread } from "../report/result-table.ts";
import { ofMetric, type Row, type Summary, summarize } from "../report/series.ts";
import { doubtsOf, shownLatency } from "./lower-bounds.ts";
import { stagesNote, stageTable } from "./stage-report.ts";
import { stageMetric } from "./stages.ts";

export const seriesName = "open loop";
export const lateMetric = "sent late by the client, p99";
export const unansweredMetric = "unanswered share";
export const titles: Readonly<Record<Via, string>> = {
  library: "library",
  gateway: "gateway",
  keyed: "gateway with keys",
};

/** On a logarithmic axis, a smaller change of a latency stays within its dot. */
const visibleShare = 0.1;

/** The variant of a series whose name ends with `seriesName`. */
export function variantOf(series: string): string {
  return series.slice(0, -`, ${seriesName}`.length);
}

/** One rate of one way. `way` begins with the variant. */
export type Line = {
  readonly way: string;
  readonly answered: Summary;
  readonly p50: Summary | undefined;
  readonly p99: Summary | undefined;
  /** A count in run files before version 0.7, and a share since. */
  readonly unanswered: Summary | undefined;
  readonly doubts: string;
  /** Whether the doubts could visibly move a point of a picture. */
  readonly isDistorted: boolean;
  /** Whether at least half of the runs did not sustain the rate. */
  readonly isOverloaded: boolean;
};

/** `seconds` at each rate are needed only for run files before version 0.7. */
export function linesOf(summary: readonly Summary[], seconds = 1): Line[] {
  return summary
    .filter(({ metric }) => metric.startsWith("answered"))
    .map((answered) => {
      const way = answered.series.replace(seriesName, titles.library);
      const atRate = summary.filter(({ x }) => x === answered.x);
      const find = (metric: string, name: string) => ofMetric(atRate, metric).find(({ series }) => series === name);
      const [p50, p99] = ["p50", "p99"].map((name) => atRate.find(({ series }) => series === `${way}, ${name}`));
      const share = find(unansweredMetric, way);
      const count = find("unanswered", answered.series);
      const percent = share?.max ?? (100 * (count?.max ?? 0)) / (Number(answered.x) * seconds);
      const lateMs = find(lateMetric, answered.series)?.max ?? 0;
      const isDistorted = percent > 0 || lateMs >= visibleShare * (p99?.max ?? 0);
      const doubts = doubtsOf(percent, lateMs, p99?.max ?? 0);
      const saturated = find("saturated", answered.series) ?? find("gateway saturated", answered.series);
      const isOverloaded = (saturated?.median ?? 0) >= 0.5;
      return { way, answered, p50, p99, unanswered: share ?? count, doubts, isDistorted, isOverloaded };
    });
}

export function latencyTable(summary: readonly Summary[]): string[][] {
  const lines = linesOf(summary).map(({ way, answered, p50, p99, unanswered, doubts }) => [
    way,
    String(answered.x),
    shownWithSpread(answered),
    shownLatency(p50, unanswered),
    shownLatency(p99, unanswered),
    doubts,
  ]);
  const stages = stageTable(summary);
  return [
    ["", "offered/s", "answered/s", "p50 in ms", "p99 in ms", ""],
    ...lines,
    ...(stages.length > 0 ? [[], ...stages] : []),
  ];
}

export function latencyNotes(rows: readonly Row[], via: readonly Via[]): string[] {
  const summary = summarize(rows);
  const saturated = summary.filter(({ metric, median }) => metric.endsWith("saturated") && median >= 0.5);
  const firstOf = (series: string) => saturated.find((one) => one.series === series)?.x;
  const limits = [...new Set(ofMetric(summary, "saturated").map(({ series }) => series))].map((series) => {
    const [rate, variant] = [firstOf(series), variantOf(series)];
    return `${variant && `${variant}: `}${rate === undefined ? "the library sustained every rate" : `${rate}/s is the first rate that was not sustained`}.`;
  });
  return [
    "latencies count from when a command was due; delays of the client's own sending are included.",
    ...limits,
    ...(via.some((name) => name !== "library")
      ? ["the gateway sends from one key, and has a cluster of its own."]
      : []),
    ...(ofMetric(summary, stageMetric).length > 0 ? [stagesNote] : []),
  ];
}
