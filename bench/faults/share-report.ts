/** The table and the picture of `juno bench flood --fault`. */
import { loadTitle } from "../harness/workloads.ts";
import { barPanel, type Panel, type Picture, picture } from "../report/charts.ts";
import { shownWithSpread } from "../report/result-table.ts";
import type { RunFile } from "../report/run-file.ts";
import { ofMetric, type Summary } from "../report/series.ts";
import { momentMetrics, programMetric } from "./fault.ts";
import { faultKinds } from "./fault-kinds.ts";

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
  "faulty program, % of a core": programMetric,
};

export function hasShares(summary: readonly Summary[]): boolean {
  return ofMetric(summary, shareMetrics.whole).length > 0;
}

export function shareTable(summary: readonly Summary[]): string[][] {
  const shown = Object.entries(columns).filter(([, metric]) => ofMetric(summary, metric).length > 0);
  const lines = ofMetric(summary, shareMetrics.whole).map(({ series }) => [
    series,
    ...shown.map(([, metric]) => shownWithSpread(ofMetric(summary, metric).find((figure) => figure.series === series))),
    "",
  ]);
  return [["fault", ...shown.map(([title]) => title), ""], ...lines];
}

export function sharePicture({ benchmark, setup, settings, summary }: RunFile): Picture {
  const titles = { [shareMetrics.whole]: "Over the whole run", [shareMetrics.worst]: "In the worst five seconds" };
  const highest = Math.max(1, ...ofMetric(summary, shareMetrics.whole).map(({ max }) => max));
  const axis = { title: "honest clients' rate, as a share of that without the fault (dashed)", max: highest + 0.1 };
  const panels = Object.entries(titles).map(([metric, title]): Panel => {
    const panel = barPanel(title, ofMetric(summary, metric), ({ series }) => describedSeries(series));
    return {
      ...panel,
      width: 480,
      x: axis,
      y: axis,
      marks: panel.marks.map(({ points }) => ({ kind: "bar", points, reference: 1 })),
    };
  });
  const question = "How much of their rate do honest clients keep when a member is faulty?";
  return picture(benchmark, setup, { question, load: loadTitle(settings) }, panels, 1);
}

function describedSeries(series: string): string {
  const [, kind] = Object.entries(faultKinds).find(([fault]) => series.split(", ").includes(fault)) ?? [];
  return kind === undefined ? series : `${kind.title} (${series})`;
}
