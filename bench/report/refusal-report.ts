/** The table, the sentence and the picture that a run gets if its workload allows refusals. They are the same for all verbs. */

import { at } from "../data/at.ts";
import { refusalMetrics, refusedPercentOf } from "../data/refusals.ts";
import type { RunFile } from "../data/run-file.ts";
import { labelled, ofMetric, type Summary } from "../data/series.ts";
import { barPanel, type Panel, type Picture, picture, pointsOf } from "./charts.ts";
import { workloadTitle } from "./titles.ts";

/** Begins with an empty line. Empty for a run without these figures. */
export function refusalTable(summary: readonly Summary[], shown: (figure: Summary | undefined) => string): string[][] {
  const lines = ofMetric(summary, refusalMetrics.share).map((share) => {
    const rateOf = (metric: string): Summary | undefined =>
      ofMetric(summary, metric).find(({ series, x }) => series === share.series && x === share.x);
    const figures = [rateOf(refusalMetrics.total), rateOf(refusalMetrics.successful), share];
    return [measurementName(share), ...figures.map(shown), ""];
  });
  return lines.length === 0 ? [] : [[], ["", "all/s", "successful/s", "refused, %", ""], ...lines];
}

function measurementName({ series, xName, x }: Summary): string {
  return labelled(series, `${xName} ${x}`.trim());
}

/** Covers all measurements of the run. Empty for a workload that allows no refusals. */
export function refusalLine({ refusals }: RunFile): string {
  if (refusals === undefined) return "";
  const [commonest] = refusals.reasons;
  if (commonest === undefined) return "The workload allows refusals, but nothing was refused.";
  const share = `${percentText(refusedPercentOf(refusals))} of all requests were refused`;
  const part = percentText((100 * commonest.count) / refusals.refused);
  return `${share}. The most frequent reason (${part} of them): ${commonest.reason}`;
}

function percentText(percent: number): string {
  return `${Number(percent.toPrecision(3))} %`;
}

/** Empty for a run without these figures. */
export function refusalPictures({ benchmark, setup, settings, summary }: RunFile): Picture[] {
  const shares = ofMetric(summary, refusalMetrics.share);
  if (shares.length === 0) return [];
  const isCurve = shares.every(({ x }) => typeof x === "number") && new Set(shares.map(({ x }) => x)).size > 1;
  const heading = { question: "How many of the requests succeed?", load: workloadTitle(settings) };
  const panels = isCurve ? curvePanels(summary) : barPanels(summary);
  return [picture(`${benchmark}-refusals`, setup, heading, panels, isCurve ? 2 : 1)];
}

function curvePanels(summary: readonly Summary[]): Panel[] {
  const shares = ofMetric(summary, refusalMetrics.share);
  const values = [...new Set(shares.map(({ x }) => Number(x)))].sort((a, b) => a - b);
  const x = { title: at(shares, 0).xName, values, scale: "even" } as const;
  const line = (metric: string) => ({ kind: "line", dots: true, points: pointsOf(ofMetric(summary, metric)) }) as const;
  return [
    {
      title: "Solid: successful. Dashed: all",
      x,
      y: { title: "commands/s" },
      marks: [line(refusalMetrics.successful), { ...line(refusalMetrics.total), dashed: true }],
    },
    { title: "Refused", x, y: { title: "% of all requests" }, marks: [line(refusalMetrics.share)] },
  ];
}

function barPanels(summary: readonly Summary[]): Panel[] {
  const rates = summary.filter(({ metric }) => metric === refusalMetrics.total || metric === refusalMetrics.successful);
  const pairs = [...Map.groupBy(rates, measurementName).values()].flat();
  const rateName = (rate: Summary): string =>
    labelled(measurementName(rate), rate.metric === refusalMetrics.total ? "all" : "successful");
  const shares = ofMetric(summary, refusalMetrics.share);
  return [
    barPanel("Throughput", pairs, rateName),
    barPanel("Refused", shares, (share) => measurementName(share) || "refused"),
  ];
}
