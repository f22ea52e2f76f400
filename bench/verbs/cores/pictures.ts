/** The pictures of `juno bench cores`: lines on logarithmic axes, or bars if there are only two counts. */

import { ceilingMetric, usableCoresMetric } from "../../data/metrics.ts";
import type { RunFile, Settings } from "../../data/run-file.ts";
import { ofMetric, type Summary } from "../../data/series.ts";
import type { Measurement, WithTraits } from "../../data/traits.ts";
import { barPanel, type Panel, type Picture, type Point, picture, pointsOf, singlePanel } from "../../report/charts.ts";
import { runsTitle, workloadTitle } from "../../report/titles.ts";
import { serialThreads } from "../../testbed/thread-times.ts";
import { poolSeries } from "./cores-part.ts";
import { aboveIdealNotes, isOfValidator, threadMetric, threadsName, withSpeedUpsOfMedians } from "./figures.ts";

const layoutTitles: Readonly<Record<string, string>> = {
  single: "one thread",
  packed: "three threads",
  spread: "a thread for each actor",
};
/** Two points would make every series a straight line. */
const barCountsMax = 2;
/** Room above the highest line of a logarithmic axis, for its label. */
const headroom = 1.3;

/** A cluster competes with its clients for the cores, so its speed-up is drawn apart from that of a node. */
export function pictures(file: RunFile): Picture[] {
  const isOfCluster = ({ traits }: WithTraits): boolean => traits?.subject === "cluster";
  const { cluster = [], others = [] } = Object.groupBy(file.summary, (figure) =>
    isOfCluster(figure) ? "cluster" : "others",
  );
  if (ofMetric(others, "speed-up").length === 0) return picturesOf(file);
  return [
    ...picturesOf({ ...file, summary: others }).map((drawn) => ({
      ...drawn,
      shows: (shown: Measurement) =>
        drawn.name === "cores-threads" ? shown.traits?.layout === "spread" : !isOfCluster(shown),
    })),
    ...picturesOf({ ...file, summary: cluster }).map((drawn) => ({
      ...drawn,
      name: "cores-cluster",
      shows: isOfCluster,
    })),
  ];
}

function picturesOf(file: RunFile): Picture[] {
  const { setup, settings, summary } = file;
  const rates = ofMetric(summary, "rate").filter(isOfValidator);
  const speedUps = ofMetric(withSpeedUpsOfMedians(summary), "speed-up");
  const ceilings = ceilingsOf(summary);
  const varied = String(settings.varied ?? "cores");
  const isBars = countsOf([...rates, ...speedUps]).length <= barCountsMax;
  const threads = ofMetric(summary, "ceiling").map(({ series, median }) =>
    barPanel(
      `${series}: ceiling ${rateText(median)}${usableCoresText(summary, series)}`,
      ofMetric(summary, threadMetric).filter((one) => one.series === series),
      ({ x }) => (serialThreads.some((name) => name === x) ? String(x) : `${x} (parallel)`),
    ),
  );
  const draw = (
    name: string,
    question: string,
    shown: readonly Summary[],
    panels: readonly Panel[],
    note = "",
  ): Picture => {
    const warnings = aboveIdealNotes(speedUps.filter(({ series }) => shown.some((figure) => figure.series === series)));
    return {
      ...picture(
        name,
        setup,
        {
          question,
          load: loadOf(shown, settings),
          isPlaced: false,
          warnings: warnings.map((warning) => warning.replace(/^a/, "A").replace(/:.*/, ".")),
          note,
        },
        panels,
        2,
      ),
      labelOf,
    };
  };
  const drawn: Picture[] = [];
  if (rates.length > 0) {
    const panel = isBars ? rateBars(rates, ceilings, speedUps) : rateLines(rates, ceilings, settings);
    const hasSeveralLayouts = new Set(rates.map(layoutTitleOf)).size > 1;
    const note = isBars && isOneSeries(rates) ? ceilingNote(rates, ceilings) : "";
    const subject = hasSeveralLayouts ? "each layout" : "one node";
    drawn.push(draw("cores", `How much do more ${varied} help ${subject}?`, rates, [panel], note));
  }
  if (speedUps.length > 0) {
    const panel = isBars ? speedUpBars(speedUps) : speedUpLines(speedUps, settings);
    drawn.push(
      draw(rates.length > 0 ? "cores-speed-up" : "cores", `How much do more ${varied} help?`, speedUps, [panel]),
    );
  }
  if (threads.length > 0)
    drawn.push(draw("cores-threads", "Which thread limits a node?", ofMetric(summary, "ceiling"), threads));
  return drawn;
}

function usableCoresText(summary: readonly Summary[], series: string): string {
  const cores = ofMetric(summary, usableCoresMetric).find((figure) => figure.series === series);
  return cores === undefined ? "" : ` on ${cores.median.toFixed(1)} cores`;
}

function loadOf(shown: readonly Summary[], settings: Settings): string {
  const names = shown.map(({ series }) => series);
  return [
    shown.some(isOfValidator) && `one node is flooded with ${settings.validatorLoad}`,
    names.includes(poolSeries) && "the pool checks signatures",
    shown.some(({ traits }) => traits?.batching !== undefined) &&
      `${settings.nodes} nodes share the cores with their load: ${workloadTitle(settings)}`,
    settings.processors && `with the threads for contracts that ${settings.processors} processors would get`,
    settings.varied === threadsName && "always on all cores",
    !names.includes(poolSeries) && runsTitle(settings),
  ]
    .filter(Boolean)
    .join("; ");
}

function layoutTitleOf(figure: WithTraits): string | undefined {
  return isOfValidator(figure) ? layoutTitles[figure.traits?.layout ?? ""] : undefined;
}

function labelOf(measurement: Measurement): string {
  const { cores, batching } = measurement.traits ?? {};
  if (cores === undefined) return measurement.name;
  return `"${layoutTitleOf(measurement) ?? `${batching} batching`}" on ${cores} ${cores === 1 ? "core" : "cores"}`;
}

/** Of each layout. */
function ceilingsOf(summary: readonly Summary[]): Summary[] {
  return ofMetric(summary, ceilingMetric).filter(isOfValidator);
}

function rateLines(rates: readonly Summary[], ceilings: readonly Summary[], settings: Settings): Panel {
  const counts = countsOf(rates);
  const ends = [Math.min(...counts), Math.max(...counts)];
  const points = pointsOf(rates.map(titled));
  const limits = ceilings.map(titled).flatMap(({ series, median }) => ends.map((x) => ({ series, x, y: median })));
  // Layouts that the same actor limits have similar ceilings, whose labels would overlap.
  const highest = limits.toSorted((a, b) => b.y - a.y).slice(0, 1);
  const labels = highest.map((point) => ({ ...point, series: `ceiling: ${rateText(point.y)}` }));
  return linePanel(
    {
      title: `One validator${limits.length > 0 ? "; dashed: what its busiest thread allows" : ""}`,
      unit: "commands/s",
    },
    [
      { kind: "line", dots: true, points },
      { kind: "line", dots: false, dashed: true, points: limits },
      { kind: "label", align: "left", points: labels },
    ],
    counts,
    settings,
  );
}

function speedUpLines(speedUps: readonly Summary[], settings: Settings): Panel {
  const counts = countsOf(speedUps);
  const ideal = counts.map((x) => ({ series: "ideal", x, y: x / Math.min(...counts) }));
  const title = `Speed-up; dashed: ${settings.varied === threadsName ? "ideal for verifying alone" : "ideal"}`;
  return linePanel(
    { title, unit: "times" },
    [
      { kind: "guide", points: ideal },
      { kind: "line", dots: true, points: pointsOf(speedUps.map(titled)) },
    ],
    counts,
    settings,
  );
}

/** Both axes are logarithmic, and a line marks where second hardware threads begin. */
function linePanel(
  { title, unit }: { readonly title: string; readonly unit: string },
  marks: Panel["marks"],
  counts: readonly number[],
  { varied = "cores", physicalCores }: Settings,
): Panel {
  const heights = marks.flatMap(({ points }) => points.flatMap(({ y, min = y, max = y }) => [min, max]));
  const min = Math.min(...heights) / headroom;
  const max = Math.max(...heights) * headroom;
  const x = Number(physicalCores);
  const border = [min, max].map((y) => ({ series: "second hardware threads →", x, y }));
  const borderMarks: Panel["marks"] = [
    { kind: "guide", points: border },
    { kind: "label", align: "right", points: border.slice(0, 1) },
  ];
  return {
    ...singlePanel,
    title,
    x: { title: String(varied), scale: "log", values: counts },
    y: { title: unit, scale: "log", min, max, values: ticksBetween(min, max) },
    marks: [...marks.filter(({ points }) => points.length > 0), ...(x < Math.max(...counts) ? borderMarks : [])],
  };
}

/** 1, 2 and 5 times the powers of ten, and more if that leaves fewer than three. */
function ticksBetween(min: number, max: number): number[] {
  const first = Math.floor(Math.log10(min));
  const powers = Array.from({ length: Math.ceil(Math.log10(max)) - first + 1 }, (_, i) => 10 ** (first + i));
  const ticksOf = (steps: readonly number[]): number[] =>
    powers.flatMap((power) => steps.map((step) => step * power)).filter((tick) => tick >= min && tick <= max);
  const few = ticksOf([1, 2, 5]);
  return few.length >= 3 ? few : ticksOf([1, 1.5, 2, 3, 4, 5, 7]);
}

function isOneSeries(rates: readonly Summary[]): boolean {
  return new Set(rates.map(({ series }) => series)).size === 1;
}

/** A lone layout's estimate has no other to compare with, and its bar would dwarf the measured ones. So the caption has it. */
function ceilingNote(rates: readonly Summary[], ceilings: readonly Summary[]): string {
  const ceiling = ceilings.find(({ series }) => series === rates[0]?.series);
  if (ceiling === undefined) return "";
  return `Estimated ceiling with enough cores and an instant disk: ${rateText(Number(ceiling.median.toPrecision(2)))}.`;
}

/** The range of the runs' own speed-ups. Without masks, those may have another layout as their base, and are left out. */
function rangeText(fewer: Summary, more: Summary, speedUps: readonly Summary[]): string {
  const own = speedUps.filter(({ series }) => series === more.series);
  const speedUp = own.find(({ x }) => x === more.x);
  const hasOwnBase = own.some((figure) => figure.x === fewer.x && isBase(figure));
  if (speedUp === undefined || speedUp.runs < 2 || !hasOwnBase) return "";
  return ` (runs: ${speedUp.min.toFixed(2)} to ${speedUp.max.toFixed(2)})`;
}

function isBase({ min, max }: Summary): boolean {
  return min === 1 && max === 1;
}

function measuredBars(rates: readonly Summary[], speedUps: readonly Summary[]): Panel {
  const [fewer, more] = rates;
  const title =
    fewer === undefined || more === undefined
      ? ""
      : `${countText(more)} give ${(more.median / fewer.median).toFixed(2)} times the rate of ${countText(fewer)}${rangeText(fewer, more, speedUps)}`;
  const bars = rates.map((rate) => barOf(rate, countText(rate)));
  return barsPanel(title, "commands/s", bars, ",.0f");
}

function rateBars(rates: readonly Summary[], ceilings: readonly Summary[], speedUps: readonly Summary[]): Panel {
  if (isOneSeries(rates)) return measuredBars(rates, speedUps);
  const bars = [...Map.groupBy(rates, ({ series }) => series)].flatMap(([series, measured]) => [
    ...measured.map((rate) => barOf(rate, countText(rate))),
    ...ceilings
      .filter((ceiling) => ceiling.series === series)
      .map((ceiling) => ({ ...barOf(ceiling, "estimated ceiling"), isEstimate: true })),
  ]);
  return barsPanel(
    ceilings.length > 0 ? "Pale: estimate for enough cores and an instant disk" : "",
    "commands/s",
    bars,
  );
}

function speedUpBars(speedUps: readonly Summary[]): Panel {
  // A series' own base is always 1, and gets a bar only if the series has no other.
  const bars = [...Map.groupBy(speedUps, ({ series }) => series).values()]
    .flatMap((all) => (all.every(isBase) ? all : all.filter((speedUp) => !isBase(speedUp))))
    .map((speedUp) => barOf(speedUp, countText(speedUp)));
  const counts = countsOf(speedUps);
  const ideal = Number((Math.max(...counts) / Math.min(...counts)).toFixed(2));
  return barsPanel(speedUps[0]?.xName === threadsName ? "Speed-up" : `Speed-up; ideal: ${ideal}`, "times", bars, ".2f");
}

function barsPanel(title: string, unit: string, points: readonly Point[], valueFormat?: string): Panel {
  const axis = { title: unit };
  return {
    title,
    width: 440,
    height: 26 * points.length,
    x: axis,
    y: axis,
    marks: [{ kind: "bar", points, valueFormat }],
  };
}

function barOf(figure: Summary, detail: string): Point {
  const { series, x, median, min, max } = titled(figure);
  return { series: `${series}: ${detail}`, group: series, x, y: median, min, max };
}

function countText({ x, xName }: Summary): string {
  return `${x} ${x === 1 ? xName.replace(/s$/, "") : xName}`;
}

function titled(figure: Summary): Summary {
  return { ...figure, series: layoutTitleOf(figure) ?? figure.series };
}

function countsOf(figures: readonly Summary[]): number[] {
  return [...new Set(figures.map(({ x }) => Number(x)))].sort((a, b) => a - b);
}

function rateText(rate: number): string {
  return `${Math.round(rate).toLocaleString("en")}/s`;
}
