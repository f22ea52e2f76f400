/** The pictures of latencies by rate. */

import { at } from "../../data/at.ts";
import type { RunFile } from "../../data/run-file.ts";
import { ofMetric, type Summary } from "../../data/series.ts";
import { isSameVariant, variantLabel } from "../../data/traits.ts";
import { isLowerBound } from "../../load/lower-bound.ts";
import { type Panel, type Picture, type Point, picture, pointsOf, samplePoints } from "../../report/charts.ts";
import { loadTitle } from "../../report/titles.ts";
import { isMedianLowerBound } from "./lower-bounds.ts";
import { type Line, linesOf } from "./rate-table.ts";
import { stagePictures } from "./stage-report.ts";

const hollowText = "hollow: overloaded";
const logTicks = [1, 3, 10, 30, 100, 300, 1000, 3000, 10_000, 30_000, 100_000];

export function latencyPictures(file: RunFile): Picture[] {
  const { benchmark, setup, settings, summary } = file;
  const [latencies, answered] = [ofMetric(summary, "latency"), ofMetric(summary, "answered")];
  const lines = linesOf(summary).filter((line) => line.answered.metric !== "answered by kind");
  const direct = lines.filter((line) => line.answered.metric === "answered");
  const y = { title: "ms from when due", scale: "log" } as const;
  const curves = (title: string, percentile: number): Panel => {
    const points = direct.flatMap(({ answered: rate, unanswered, isOverloaded }) =>
      latencies
        .filter((one) => one.x === rate.x && isSameVariant(one, rate) && one.traits?.percentile === percentile)
        .map((one) => ({
          ...pointOf(one, unanswered, isOverloaded),
          series: variantLabel(rate.traits),
          x: rate.median,
          order: Number(rate.x),
        })),
    );
    const hasSeveral = new Set(points.map(({ series }) => series)).size > 1;
    // Among several curves, labels would cover each other.
    const key = hasSeveral && points.some(({ isOverloaded }) => isOverloaded) ? ` (${hollowText})` : "";
    // A large cluster's whole curve would lie at the left edge of a linear axis.
    const isLog = Array.isArray(settings.nodes) && points.every(({ x }) => x > 0);
    return {
      title,
      x: { title: `answered, commands/s${key}`, ...(isLog && { scale: "log", values: logTicks }) },
      y,
      marks: marksOf(points, true, !hasSeveral),
    };
  };
  const percentiles: Panel = {
    title: "Percentiles by offered rate (first run)",
    width: 620,
    x: {
      title: "N, where one in N commands waits longer",
      scale: "log",
      values: [1, 2, 10, 100, 1000, 10_000, 100_000],
    },
    y,
    marks: marksOf(percentilePoints(file), false),
  };
  const draw = (name: string, question: string, shown: readonly Line[], ...panels: Panel[]): Picture =>
    picture(
      name,
      setup,
      { question, load: `steady rates of ${loadTitle(settings)}`, warnings: doubtLines(shown) },
      panels,
    );
  const offered = [...new Set(lines.map((line) => Number(line.answered.x)))];
  const ways: Panel = {
    x: { title: "offered, commands/s", scale: "log", values: offered.sort((a, b) => a - b) },
    y,
    title: "Median latency, by library and gateway",
    marks: marksOf(
      lines.flatMap(({ p50, unanswered, isOverloaded }) =>
        p50 === undefined ? [] : pointOf(p50, unanswered, isOverloaded),
      ),
      true,
    ),
  };
  const question = "How does latency grow with throughput?";
  if (latencies.length === 0) return [draw("latency", question, lines, ways)];
  const hasGateway = ofMetric(summary, "answered by the gateway").length > 0;
  return [
    draw(benchmark, question, direct, curves("Median", 50), curves("99th percentile", 99)),
    ...(answered.every(({ traits }) => variantLabel(traits) === "")
      ? [draw(`${benchmark}-percentiles`, "How long do the slowest commands wait?", direct, percentiles)]
      : []),
    ...stagePictures(file),
    ...(hasGateway ? [draw("latency-gateway", "How much latency does the gateway add?", lines, ways)] : []),
  ];
}

/** `isBound` is set if the latency is only a lower bound. */
type LatencyPoint = Point & { readonly isBound?: true; readonly isOverloaded?: true };

function pointOf(latency: Summary, unanswered: Summary | undefined, isOverloaded: boolean): LatencyPoint {
  return {
    ...at(pointsOf([latency]), 0),
    ...(isMedianLowerBound(latency, unanswered) && { isBound: true }),
    ...(isOverloaded && { isOverloaded }),
  };
}

function marksOf(points: readonly LatencyPoint[], dots: boolean, hasLabels = true): Panel["marks"] {
  const bounds = points.filter(({ isBound }) => isBound).map(({ x, y }) => ({ series: "at least", x, y }));
  const overloaded = points.filter(({ isOverloaded }) => isOverloaded);
  const remarks = [
    { kind: "hollow", points: overloaded },
    { kind: "label", align: "left", points: bounds },
    { kind: "label", align: "right", points: hasLabels ? overloadLabels(overloaded) : [] },
  ] as const;
  return [{ kind: "line", dots, points }, ...remarks.filter((mark) => mark.points.length > 0)];
}

/** Explains why a curve rises steeply or turns back. Its leftmost overloaded point has room for the label. */
function overloadLabels(overloaded: readonly Point[]): Point[] {
  return [...Map.groupBy(overloaded, ({ series }) => series).values()].map((points) => {
    const { x, y } = points.reduce((leftmost, point) => (point.x < leftmost.x ? point : leftmost));
    return { series: hollowText, x, y };
  });
}

/** A caption has one line for warnings, so it names the highest of the doubtful rates, and counts the others. */
function doubtLines(lines: readonly Line[]): string[] {
  const [highest, ...others] = lines
    .filter(({ doubts, isDistorted }) => isDistorted && doubts !== "")
    .sort((a, b) => Number(b.answered.x) - Number(a.answered.x));
  if (highest === undefined) return [];
  const { way, answered, doubts } = highest;
  const named =
    answered.runs > 1
      ? `In the worst run at ${answered.x}/s (${way}), ${doubts}.`
      : `${way} at ${answered.x}/s: ${doubts}.`;
  const rates = others.length === 1 ? "One other rate" : `${others.length} other rates`;
  return others.length > 0 ? [named, `${rates} had late or unanswered commands.`] : [named];
}

/** The curves of the first run. Each ends at its first lower bound, since the later ones only show when the wait ended. */
function percentilePoints({ rows, samples }: RunFile): LatencyPoint[] {
  const curves = Map.groupBy(inverse(samplePoints(samples.filter(({ run }) => run === 1))), ({ series }) => series);
  const rateOf = (curve: string) => samples.find(({ series }) => series === curve)?.traits?.rate;
  return [...curves].flatMap(([series, points]) => {
    const counted = rows.find(({ metric, run, x }) => metric === "unanswered" && run === 1 && x === rateOf(series));
    const end = points.findIndex(({ y }) => isLowerBound(y, counted?.value ?? 0));
    return end < 0 ? points : [...points.slice(0, end), { ...at(points, end), isBound: true }];
  });
}

/** Replaces percentile p by 100 / (100 - p), as in "1 in 100"; omits 100, for which that is infinite. */
function inverse(points: readonly Point[]): Point[] {
  return points.filter(({ x }) => Number(x) < 100).map((point) => ({ ...point, x: 100 / (100 - Number(point.x)) }));
}
