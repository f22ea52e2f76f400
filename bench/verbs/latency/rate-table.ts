/** The table of latencies by offered rate, and its notes. */

import type { Via } from "../../data/axes.ts";
import { stageMetric, titles, unansweredMetric } from "../../data/metrics.ts";
import { labelled, ofMetric, type Row, type Summary, summarize } from "../../data/series.ts";
import { isSameVariant, variantLabel } from "../../data/traits.ts";
import { shownWithSpread } from "../../report/result-table.ts";
import { doubtsOf, shownLatency } from "./lower-bounds.ts";
import { stagesNote, stageTable } from "./stage-report.ts";
export const lateMetric = "sent late by the client, p99";

/** On a logarithmic axis, a smaller change of a latency stays within its dot. */
const visibleShare = 0.1;

/** One rate of one way. `way` begins with the variant. */
export type Line = {
  readonly way: string;
  readonly answered: Summary;
  readonly p50: Summary | undefined;
  readonly p99: Summary | undefined;
  readonly unanswered: Summary | undefined;
  readonly doubts: string;
  /** Whether the doubts could visibly move a point of a picture. */
  readonly isDistorted: boolean;
  /** Whether at least half of the runs did not sustain the rate. */
  readonly isOverloaded: boolean;
};

export function linesOf(summary: readonly Summary[]): Line[] {
  return summary
    .filter(({ metric }) => metric.startsWith("answered"))
    .map((answered) => {
      const { via = "library", kind } = answered.traits ?? {};
      const way = labelled(variantLabel(answered.traits), titles[via], kind ?? "");
      const own = summary.filter(
        (one) =>
          one.x === answered.x && isSameVariant(one, answered) && one.traits?.via === via && one.traits.kind === kind,
      );
      const find = (metric: string) => ofMetric(own, metric)[0];
      const latencies = ofMetric(own, kind === undefined ? "latency by way" : "latency by kind");
      const [p50, p99] = [50, 99].map((percent) => latencies.find(({ traits }) => traits?.percentile === percent));
      const share = find(unansweredMetric);
      const percent = share?.max ?? 0;
      const lateMs = find(lateMetric)?.max ?? 0;
      const isDistorted = percent > 0 || lateMs >= visibleShare * (p99?.max ?? 0);
      const doubts = doubtsOf(percent, lateMs, p99?.max ?? 0);
      const saturated = find("saturated") ?? find("gateway saturated");
      const isOverloaded = (saturated?.median ?? 0) >= 0.5;
      return { way, answered, p50, p99, unanswered: share, doubts, isDistorted, isOverloaded };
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
  const limits = [...Map.groupBy(ofMetric(summary, "saturated"), ({ traits }) => variantLabel(traits))].map(
    ([variant, rates]) => {
      const rate = rates.find(({ median }) => median >= 0.5)?.x;
      return `${variant && `${variant}: `}${rate === undefined ? "the library sustained every rate" : `${rate}/s is the first rate that was not sustained`}.`;
    },
  );
  return [
    "latencies count from when a command was due; delays of the client's own sending are included.",
    ...limits,
    ...(via.some((name) => name !== "library")
      ? ["the gateway sends from one key, and has a cluster of its own."]
      : []),
    ...(ofMetric(summary, stageMetric).length > 0 ? [stagesNote] : []),
  ];
}
