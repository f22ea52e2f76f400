/** The pictures of `juno bench recovery`. */

import type { Fault } from "../../data/axes.ts";
import { waitMetric } from "../../data/metrics.ts";
import type { RunFile } from "../../data/run-file.ts";
import { labelled, ofMetric, type Row, type Spread, type Summary, spreadOf } from "../../data/series.ts";
import { isSameVariant, variantLabel } from "../../data/traits.ts";
import { type Moment, momentMetrics } from "../../faults/fault.ts";
import { causesText, faultKinds } from "../../faults/fault-kinds.ts";
import { type Panel, type Picture, picture, samplePoints } from "../../report/charts.ts";
import { timeText } from "../../report/story-words.ts";
import { loadTitle } from "../../report/titles.ts";
import { calmWarnings } from "./calm-report.ts";

export const victimSeries = "censored client";

const limitText = "Limited by the time that followers need to notice the fault and elect a leader.";

const momentLabels: readonly (readonly [Moment, string])[] = [
  ["noticed", "noticed"],
  ["replaced", "replaced"],
  ["restarted", "started again"],
  ["caughtUp", "caught up"],
  ["returned", "links returned"],
];

export function pictures(file: RunFile): Picture[] {
  const { setup, settings, summary } = file;
  const latencies = file.samples.filter(({ metric }) => metric === "latency");
  if (latencies.length === 0) return throughputPictures(file);
  // The mark spans all values, which gives all panels the same scale.
  const { min, max } = spreadOf(latencies.map(({ value }) => value));
  const hasMoments = momentLabels.some(([moment]) => ofMetric(summary, momentMetrics[moment]).length > 0);
  // The labels of moments stand above all curves. They are placed by the ends of the axis, which are powers of ten.
  const span = hasMoments
    ? { min: 10 ** Math.floor(Math.log10(min)), max: 10 ** Math.ceil(Math.log10(4 * max)) }
    : { min, max };
  const mark = [span.min, span.max].map((y) => ({ series: "fault", x: 0, y }));
  const waits = ofMetric(summary, waitMetric);
  const faultOf = ({ traits }: Pick<Row, "traits">): Fault => traits?.fault ?? "kill";
  const runs = Number(settings.runs);
  const panels = waits.map((wait): Panel => {
    const { series, median } = wait;
    const rows = latencies.filter((row) => isSameVariant(row, wait));
    const own = summary.filter((figure) => figure.series === series);
    const lineOf = (row: Row): string => labelled(`run ${row.run}`, row.traits?.isVictim ? victimSeries : "");
    const swept = variantLabel({ swept: wait.traits?.swept ?? {} });
    return {
      title: `${faultKinds[faultOf(wait)].title}${swept && ` (${swept})`}: longest wait ${Math.round(median).toLocaleString("en")} ms${runs === 1 ? "" : ", as the median of the runs"}`,
      width: 760,
      height: 150,
      x: { title: "when the command was due, in seconds from the fault (dashed)" },
      y: { title: "latency, ms", scale: "log" },
      marks: [
        {
          kind: "line",
          dots: false,
          points: rows.map((row) => ({ series: lineOf(row), x: Number(row.x) / 1000, y: row.value })),
        },
        { kind: "guide", points: mark },
        ...momentMarks(own, runs, span),
      ],
    };
  });
  const load = `${settings.rate} a second of ${loadTitle(settings)}; the slowest command of every ${settings.binMs} ms`;
  const faults = waits.map(faultOf);
  const onlyStop = faults.every((fault) => faultKinds[fault].onlyStops || faultKinds[fault].splits);
  const question = `How long do commands wait when ${causesText(faults, onlyStop ? "the leader fails" : "a member is faulty")}?`;
  const limit = faults.every((fault) => faultKinds[fault].culprit === "leader") ? limitText : "";
  return [picture("recovery", setup, { question, load, limit, warnings: calmWarnings(file.rows) }, panels, 1)];
}

/** A dashed line for each moment, at the median of the runs that had it. Each is lower than the one before, so that no label crosses a line. */
function momentMarks(figures: readonly Summary[], runs: number, span: Omit<Spread, "median">): Panel["marks"] {
  const moments = momentLabels.flatMap(([moment, label]) =>
    ofMetric(figures, momentMetrics[moment]).map((figure) => ({ ...figure, label })),
  );
  return moments.flatMap((moment, place): Panel["marks"] => {
    const x = moment.median / 1000;
    const top = span.max / (span.max / span.min) ** (0.1 * (place + 1));
    const where = moment.runs < runs ? `, in ${moment.runs} of ${runs} runs` : "";
    const series = `${moment.label} after ${timeText(moment.median)}${where}`;
    return [
      { kind: "guide", points: [span.min, top].map((y) => ({ series, x, y })) },
      { kind: "label", align: "left", points: [{ series, x, y: top }] },
    ];
  });
}

/** Run files before version 0.6 have no latencies. */
function throughputPictures({ setup, settings, summary, samples }: RunFile): Picture[] {
  const gap = summary.find(({ metric }) => metric.startsWith("gap"));
  const until = Number(settings.secondsAfter) * 1000;
  const shown = samples.filter(({ x }) => Number(x) <= until);
  // Waiting commands are all answered at once; the full peak would flatten the rest of the curve.
  const highest = Number(settings.rate) * 3;
  const kill = [0, highest].map((y) => ({ series: "kill", x: 0, y }));
  const panels = Array.from({ length: Number(settings.runs) }, (_, i): Panel => {
    const rows = shown.filter(({ run }) => run === i + 1);
    return {
      title: `Run ${i + 1}`,
      width: 680,
      height: 110,
      x: { title: "ms from the kill of the leader" },
      y: { title: "commands/s", max: highest },
      marks: [
        { kind: "line", dots: false, points: samplePoints(rows) },
        { kind: "guide", points: kill },
      ],
    };
  });
  const gapText = gap === undefined ? "" : `: median gap ${Math.round(gap.median)} ms`;
  const title = "How long does the cluster pause when its leader is killed?";
  const load = `${settings.nodes} nodes at ${settings.rate} commands/s${gapText}`;
  return [picture("recovery", setup, { question: title, load, limit: limitText }, panels, 1)];
}
