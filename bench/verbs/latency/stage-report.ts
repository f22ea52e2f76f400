/** The table and the picture of a median latency by stage. */

import { stageMetric, stageNames } from "../../data/metrics.ts";
import type { RunFile } from "../../data/run-file.ts";
import { labelled, ofMetric, type Summary } from "../../data/series.ts";
import { isSameVariant, variantLabel } from "../../data/traits.ts";
import { type Picture, picture } from "../../report/charts.ts";
import { shown } from "../../report/result-table.ts";
import { loadTitle } from "../../report/titles.ts";

/** One rate of one variant. `stages` follows `stageNames`; it and `measured` are in milliseconds, or in percent. */
type Bar = {
  readonly name: string;
  readonly stages: readonly number[];
  readonly measured: number;
  readonly isSaturated: boolean;
};

export const stagesNote =
  "each stage is a median of its own. The time that they leave of the measured median is not attributed: it includes the client's work, the way to the leader and back, and the waits between threads.";

function barsOf(summary: readonly Summary[]): Bar[] {
  return ofMetric(summary, stageMetric)
    .filter(({ traits }) => traits?.stage === 0)
    .map((first) => {
      const own = summary.filter((one) => one.x === first.x && isSameVariant(one, first));
      const stages = ofMetric(own, stageMetric);
      return {
        name: labelled(variantLabel(first.traits), `${first.x.toLocaleString("en")}/s`),
        stages: stageNames.map((_, stage) => stages.find(({ traits }) => traits?.stage === stage)?.median ?? 0),
        measured: ofMetric(own, "latency").find(({ traits }) => traits?.percentile === 50)?.median ?? 0,
        isSaturated: ofMetric(own, "saturated").some(({ median }) => median >= 0.5),
      };
    });
}

/** Empty for a run without stages. */
export function stageTable(summary: readonly Summary[]): string[][] {
  const lines = barsOf(summary).map(({ name, stages, measured }) => [name, ...[...stages, measured].map(shown), ""]);
  return lines.length === 0 ? [] : [["median in ms", ...stageNames, "measured", ""], ...lines];
}

/** Empty for a run without stages. */
export function stagePictures({ setup, settings, summary }: RunFile): Picture[] {
  const bars = barsOf(summary);
  if (bars.length === 0) return [];
  // In milliseconds, the bar of a saturated cluster would make the others invisible.
  const sustained = bars.filter(({ isSaturated }) => !isSaturated);
  const concat = [
    ...(sustained.length > 0 ? [panelOf("At the sustained rates", "ms from when due", sustained)] : []),
    panelOf("Shares at all rates", "% of the measured median", bars.map(inPercent)),
  ];
  const load = `${loadTitle(settings)}. Black marks are the measured medians`;
  const { name, spec } = picture("latency-stages", setup, { question: "Where does a command's time go?", load }, [], 1);
  // Vega-Lite's compiler reports what it cannot draw.
  const stacked = { ...spec, concat, resolve: { scale: { color: "shared" } } } as Picture["spec"];
  return [{ name, spec: stacked, shows: ({ traits }) => (traits?.via ?? "library") === "library" }];
}

function inPercent(bar: Bar): Bar {
  const { name, stages, measured } = bar;
  return {
    ...bar,
    name: `${name}: ${shown(measured)} ms`,
    stages: stages.map((ms) => (100 * ms) / measured),
    measured: 100,
  };
}

function panelOf(title: string, unit: string, bars: readonly Bar[]): object {
  const y = { field: "name", type: "nominal", sort: null, axis: { title: null, labelLimit: 520 } };
  const x = {
    field: "value",
    type: "quantitative",
    scale: { nice: false },
    axis: { title: unit, tickCount: 10, format: ",.12~r" },
  };
  const parts = bars.flatMap(({ name, stages }) =>
    stages.map((value, order) => ({ name, value, order, stage: stageNames[order] })),
  );
  const color = { field: "stage", type: "nominal", scale: { domain: stageNames }, legend: { columns: 3 } };
  const layer = [
    { data: { values: parts }, mark: "bar", encoding: { x, y, color, order: { field: "order", type: "ordinal" } } },
    {
      data: { values: bars.map(({ name, measured }) => ({ name, value: measured })) },
      mark: { type: "tick", color: "black", thickness: 2, size: 26, opacity: 1 },
      encoding: { x, y },
    },
  ];
  return {
    title: { text: title, fontSize: 13, anchor: "start", frame: "group" },
    width: 720,
    height: 28 * bars.length,
    layer,
  };
}
