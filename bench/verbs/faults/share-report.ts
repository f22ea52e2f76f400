/** The table and the picture of `juno bench flood --fault`. */

import { victimMetric } from "../../data/metrics.ts";
import type { RunFile } from "../../data/run-file.ts";
import { ofMetric, type Summary } from "../../data/series.ts";
import { momentMetrics, programMetric } from "../../faults/fault.ts";
import { causesText, faultKinds } from "../../faults/fault-kinds.ts";
import { barPanel, type Panel, type Picture, picture } from "../../report/charts.ts";
import { shownWithSpread } from "../../report/result-table.ts";
import { timeText } from "../../report/story-words.ts";
import { loadTitle } from "../../report/titles.ts";

export const calmMetric = "throughput without the fault";
export const shareMetrics = {
  whole: "share of the rate",
  worst: "share in the worst five seconds",
  afterwards: "share under the next leader",
} as const;

const columns = {
  "commands/s before": calmMetric,
  share: shareMetrics.whole,
  "worst 5 s": shareMetrics.worst,
  "under the next leader": shareMetrics.afterwards,
  "replaced, ms": momentMetrics.replaced,
  "censored client waits, ms": victimMetric,
  "faulty program, % of a core": programMetric,
};

export function hasShares(summary: readonly Summary[]): boolean {
  return ofMetric(summary, shareMetrics.whole).length > 0;
}

export function shareTable(summary: readonly Summary[]): string[][] {
  const shown = Object.entries(columns).filter(([, metric]) => ofMetric(summary, metric).length > 0);
  const lines = ofMetric(summary, shareMetrics.whole).map(({ series }) => [
    series,
    ...shown.map(([, metric]) => shownWithSpread(figureOf(summary, metric, series))),
    "",
  ]);
  return [["fault", ...shown.map(([title]) => title), ""], ...lines];
}

/** A sentence for each series whose flood ended before the next leader's rate could be measured. */
export function lateChanges(summary: readonly Summary[]): string[] {
  return ofMetric(summary, momentMetrics.replaced).flatMap(({ series, runs, max }) => {
    const late = runs - (figureOf(summary, shareMetrics.afterwards, series)?.runs ?? 0);
    if (late === 0) return [];
    const when = runs === 1 ? `after ${timeText(max)}` : `after up to ${timeText(max)}`;
    const which = runs === 1 ? "" : ` in ${late} of ${runs} runs`;
    return `With ${series}, the shares do not cover the change of the leader${which}: it came ${when}.`;
  });
}

function figureOf(summary: readonly Summary[], metric: string, series: string): Summary | undefined {
  return ofMetric(summary, metric).find((figure) => figure.series === series);
}

export function sharePicture({ benchmark, setup, settings, summary }: RunFile): Picture {
  const whole =
    settings.seconds === undefined ? "Over the whole run" : `Over the first ${settings.seconds} seconds of the fault`;
  const titles = { [shareMetrics.whole]: whole, [shareMetrics.worst]: "In the worst five seconds" };
  const highest = Math.max(1, ...ofMetric(summary, shareMetrics.whole).map(({ max }) => max));
  const axis = { title: "honest clients' rate, as a share of that without the fault (dashed)", max: highest + 0.1 };
  const panels = Object.entries(titles).map(([metric, title]): Panel => {
    const panel = barPanel(title, ofMetric(summary, metric), (figure) => describedSeries(figure, summary));
    return {
      ...panel,
      width: 480,
      x: axis,
      y: axis,
      marks: panel.marks.map(({ points }) => ({ kind: "bar", points, reference: 1 })),
    };
  });
  const faults = summary.map(({ traits }) => traits?.fault).filter((fault) => fault !== undefined);
  const question = `How much of their rate do honest clients keep when ${causesText(faults, "a member is faulty")}?`;
  return picture(benchmark, setup, { question, load: loadTitle(settings), warnings: lateChanges(summary) }, panels, 1);
}

/** A bar leaves out the censored client, which gets no answer at all. So its name gives that client's wait. */
function describedSeries({ series, traits }: Summary, summary: readonly Summary[]): string {
  const victim = figureOf(summary, victimMetric, series);
  if (victim !== undefined)
    return `One ignored client waits ${timeText(victim.median)}; the bar shows the others (${series})`;
  return traits?.fault === undefined ? series : `${faultKinds[traits.fault].title} (${series})`;
}
