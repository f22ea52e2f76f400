/** The pictures that benchmarks draw, as Vega-Lite specifications that contain their data. */

import type { TopLevelSpec } from "vega-lite";
import type { Row, Summary } from "../data/series.ts";
import { commitText, coresText, type Setup } from "../data/setup.ts";
import type { Measurement } from "../data/traits.ts";

/** `name` is the file's name without its extension. */
export type Picture = {
  readonly name: string;
  readonly spec: TopLevelSpec;
  /** Whether the caption covers this measurement or cluster. By default it covers all. */
  readonly shows?: (measurement: Measurement) => boolean;
  /** The caption's words for a measurement. */
  readonly labelOf?: (measurement: Measurement) => string;
};

type Axis = {
  readonly title: string;
  /** `even` puts the values at equal distances. */
  readonly scale?: "linear" | "log" | "even";
  /** Only these values get a tick. */
  readonly values?: readonly number[];
  /** Start of the axis, instead of zero. */
  readonly min?: number;
  /** End of the axis; greater values are cut off. */
  readonly max?: number;
};

export type Panel = {
  readonly title: string;
  readonly width?: number;
  readonly height?: number;
  readonly x: Axis;
  readonly y: Axis;
  readonly marks: readonly Mark[];
};

export type Point = {
  readonly series: string;
  readonly x: number | string;
  readonly y: number;
  /** Ends of the error bar. */
  readonly min?: number;
  readonly max?: number;
  /** Its place in a line that may turn back; otherwise lines follow x. */
  readonly order?: number;
  /** Bars of one group have the same colour. */
  readonly group?: string;
  /** A bar that was computed and not measured is pale. */
  readonly isEstimate?: boolean;
};

type Mark =
  /** A line through points, with a bar from the least to the greatest of several runs. */
  | { readonly kind: "line"; readonly points: readonly Point[]; readonly dots: boolean; readonly dashed?: boolean }
  /** A dashed line, for an ideal or an event. */
  | { readonly kind: "guide"; readonly points: readonly Point[] }
  /** The name of each point's series, above the point. It starts or ends there. */
  | { readonly kind: "label"; readonly points: readonly Point[]; readonly align: "left" | "right" }
  /** Makes these dots of a line hollow. */
  | { readonly kind: "hollow"; readonly points: readonly Point[] }
  /** A row for each x, with a dot for each series. */
  | { readonly kind: "dots"; readonly points: readonly Point[] }
  /** A row for each series, with a dot and its interval, and a dashed line at 1. */
  | { readonly kind: "ratios"; readonly points: readonly Point[] }
  /** Horizontal bars, one for each series; dots on a logarithmic axis. With a `reference`, that value has a dashed line, and each bar shows its own. */
  | {
      readonly kind: "bar";
      readonly points: readonly Point[];
      readonly reference?: number;
      /** Writes each value on its bar, in this format of d3. */
      readonly valueFormat?: string | undefined;
    };

const font = "DejaVu Sans, Verdana, sans-serif";
const panelWidth = 380;
const panelHeight = 260;
/** Okabe and Ito's colours, which colour-blind readers can distinguish. */
const colours = ["#0072B2", "#D55E00", "#009E73", "#CC79A7", "#E69F00", "#56B4E9", "#000000", "#8C6D31"];

/** A panel that is alone in its picture is as wide as the caption. */
export const singlePanel = { title: "", width: 640, height: 300 } as const;
/** The width of two panels with their axes. The machine's line fits with a Xeon's long name. */
export const lineCharactersMax = 142;

type Heading = {
  readonly question: string;
  readonly load: string;
  /** False if no cluster ran, or the cores varied. The caption then does not say where nodes and client ran. */
  readonly isPlaced?: boolean;
  /** Replaces the limit that the run has observed. */
  readonly limit?: string;
  /** Replaces `whiskersText`. */
  readonly whiskers?: string;
  readonly warnings?: readonly string[];
  /** The caption's last line. */
  readonly note?: string;
};

type Caption = Heading & { readonly machine: string; readonly refusals?: string; readonly conditions?: string };

/** Panels side by side, or in rows of `columns`. */
export function picture(
  name: string,
  setup: Setup,
  heading: Heading,
  panels: readonly Panel[],
  columns: number = panels.length,
): Picture {
  const machine = machineLine(setup, heading.isPlaced);
  const caption = { ...heading, machine };
  if (panels.some(hasWhiskers)) {
    const { whiskers = whiskersText } = heading;
    const line = `${machine} ${whiskers}`.length <= lineCharactersMax ? "machine" : "load";
    caption[line] = `${sentence(caption[line])} ${whiskers}`;
  }
  const spec = {
    $schema: "https://vega.github.io/schema/vega-lite/v6.json",
    title: captionTitle(caption),
    usermeta: caption,
    background: "white",
    padding: 12,
    columns,
    spacing: 36,
    concat: panels.map(panelSpec),
    resolve: { scale: { color: "independent" } },
    config: {
      font,
      axis: { labelFontSize: 11, titleFontSize: 12, gridColor: "#e6e6e6" },
      legend: { labelFontSize: 11, orient: "bottom", title: null, labelLimit: 0 },
      title: { subtitleFontSize: 11, subtitleColor: "#555555" },
      range: { category: colours },
      view: { stroke: "#cccccc" },
    },
  };
  // Built from the types above; Vega-Lite's compiler reports what it cannot draw.
  return { name, spec: spec as TopLevelSpec };
}

export const whiskersText = "Whiskers span all runs.";

export function machineLine(setup: Setup, isPlaced = true): string {
  const place = isPlaced ? setup.placed : `a machine with ${coresText(setup)}`;
  return sentence(
    `${place}: ${setup.cpu}, ${setup.commit === "unknown" ? `Juno ${setup.juno}, ` : ""}${commitText(setup)}`,
  );
}

function sentence(text: string): string {
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}${text.endsWith(".") ? "" : "."}`;
}

function hasWhiskers({ marks }: Panel): boolean {
  return marks.some(({ points }) => points.some(({ min, max }) => min !== max));
}

/** The title and the lines below it, as `picture` wrote them. */
export function headingOf({ spec }: Pick<Picture, "spec">): Caption {
  return Object(spec.usermeta);
}

/** Adds the run's limit, warnings, refusals and conditions to the caption. */
export function annotated(
  { name, spec }: Picture,
  limit: string,
  warnings: readonly string[],
  isIncomplete: boolean,
  refusals = "",
  conditions = "",
): Picture {
  const own = headingOf({ spec });
  const question = isIncomplete ? `${own.question} (incomplete)` : own.question;
  const title = captionTitle({
    limit,
    refusals,
    conditions,
    ...own,
    question,
    warnings: [...warnings, ...(own.warnings ?? [])],
  });
  return { name, spec: { ...spec, title } };
}

/** A line each for load, machine, limit with conditions, and refusals, and one for all warnings. */
function captionTitle({
  question,
  load,
  machine,
  conditions = "",
  limit = "",
  refusals = "",
  warnings = [],
  note = "",
}: Caption): NonNullable<TopLevelSpec["title"]> {
  const warning = warnings.length === 0 ? "" : `Warning: ${warnings.join(" ")}`;
  return titleOf(question, [sentence(load), machine, `${limit} ${conditions}`.trim(), refusals, warning, note]);
}

/** Wraps long lines, and leaves out empty ones. */
export function titleOf(text: string, lines: readonly string[]): NonNullable<TopLevelSpec["title"]> {
  const piece = new RegExp(`\\S.{0,${lineCharactersMax - 1}}(?= |$)|\\S+`, "g");
  const subtitle = lines.flatMap((line) => line.match(piece) ?? []);
  return { text, subtitle, anchor: "start", fontSize: 16, offset: 14 };
}

/** Summaries as points: medians with their spread. */
export function pointsOf(summaries: readonly Summary[]): Point[] {
  return summaries.map(({ series, x, median, min, max }) => ({ series, x, y: median, min, max }));
}

/** A bar for each summary, named by its x and its series unless `nameOf` says otherwise. */
export function barPanel(
  title: string,
  summaries: readonly Summary[],
  nameOf: (summary: Summary) => string = ({ series, x }) => `${x}: ${series}`,
): Panel {
  const axis = { title: summaries[0]?.unit ?? "" };
  const points = pointsOf(summaries.map((one) => ({ ...one, series: nameOf(one) })));
  return { title, width: 260, height: 22 * points.length, x: axis, y: axis, marks: [{ kind: "bar", points }] };
}

/** A row for each x and a colour for each series, on a logarithmic axis. */
export function dotPanel(title: string, summaries: readonly Summary[]): Panel {
  const axis = { title: `${summaries[0]?.unit ?? ""} (logarithmic)`, scale: "log" } as const;
  const height = 48 * new Set(summaries.map(({ x }) => x)).size;
  return { title, width: 520, height, x: axis, y: axis, marks: [{ kind: "dots", points: pointsOf(summaries) }] };
}

/** Each row as a point. */
export function samplePoints(rows: readonly Row[]): Point[] {
  return rows.map(({ series, x, value }) => ({ series, x, y: value }));
}

function panelSpec({ title, width = panelWidth, height = panelHeight, x, y, marks }: Panel): object {
  // The lines of a panel share one legend.
  const lines = marks.flatMap(({ kind, points }) => (kind === "line" ? points : []));
  const hasLegend = new Set(lines.map(({ series }) => series)).size > 1;
  const legend = hasLegend ? { columns: lines.some(({ series }) => series.length > 24) ? 1 : 2 } : null;
  const layer = marks.flatMap((mark) => layersOf(mark, x, y, legend));
  return {
    ...(title && {
      title: { text: title.includes("\n") ? title.split("\n") : title, fontSize: 13, anchor: "start", frame: "group" },
    }),
    width,
    height,
    layer,
  };
}

function dotLayers(points: readonly Point[], axis: Axis): object[] {
  const data = { values: points };
  const series = { field: "series", type: "nominal", sort: null };
  const rows = { title: null, labelLimit: 520, grid: true, tickBand: "extent" };
  const place = { y: { field: "x", type: "nominal", sort: null, axis: rows }, yOffset: series, color: series };
  return [
    { data, mark: { type: "point", filled: true, size: 70, opacity: 1 }, encoding: { ...place, x: encode("y", axis) } },
    { data, mark: { type: "rule" }, encoding: { ...place, x: encode("min", axis), x2: { field: "max" } } },
  ];
}

function ratioLayers(points: readonly Point[], axis: Axis): object[] {
  const data = { values: points };
  const place = {
    y: { field: "series", type: "nominal", sort: null, axis: { title: null, labelLimit: 520 } },
    color: { field: "group", type: "nominal", sort: null, legend: null, scale: { range: [colours[0], "#888888"] } },
  };
  const x = encode("y", axis);
  return [
    { data: { values: [{ y: 1 }] }, mark: { type: "rule", strokeDash: [5, 4], color: "#777777" }, encoding: { x } },
    {
      data,
      mark: { type: "rule", strokeWidth: 2, clip: true },
      encoding: { ...place, x: encode("min", axis), x2: { field: "max" } },
    },
    { data, mark: { type: "point", filled: true, size: 70, opacity: 1 }, encoding: { ...place, x } },
  ];
}

function referenceLayers(points: readonly Point[], reference: number, rows: object, axis: Axis): object[] {
  const line = { type: "rule", strokeDash: [5, 4], color: "#777777" };
  const text = { type: "text", align: "right", x: "width", dx: -4, fontSize: 11 };
  return [
    { data: { values: [{ y: reference }] }, mark: line, encoding: { x: encode("y", axis) } },
    {
      data: { values: points },
      mark: text,
      encoding: { y: rows, text: { field: "y", type: "quantitative", format: ".2f" } },
    },
  ];
}

function valueLayer(points: readonly Point[], format: string, rows: object): object {
  return {
    data: { values: points },
    mark: { type: "text", align: "left", x: 0, dx: 6, fontSize: 11, fontWeight: "bold", color: "white" },
    encoding: { y: rows, text: { field: "y", type: "quantitative", format } },
  };
}

function layersOf(mark: Mark, x: Axis, y: Axis, legend: object | null): object[] {
  if (mark.kind === "dots") return dotLayers(mark.points, y);
  if (mark.kind === "ratios") return ratioLayers(mark.points, y);
  const data = { values: mark.points };
  const color = { field: "series", type: "nominal", sort: null, legend };
  if (mark.kind === "bar") {
    const named = { field: "series", type: "nominal", sort: null, axis: { title: null, labelLimit: 520 } };
    const spread = { y: named, x: encode("min", y), x2: { field: "max" } };
    const grouped = mark.points[0]?.group === undefined ? {} : { color: { ...color, field: "group", legend: null } };
    const pale = { opacity: { condition: { test: "datum.isEstimate", value: 0.35 }, value: 1 } };
    // A bar starts at zero, which a logarithmic axis does not have.
    const kind = y.scale === "log" ? { type: "point", filled: true, size: 70, opacity: 1 } : { type: "bar" };
    return [
      {
        data,
        mark: { ...kind, color: colours[0] ?? "" },
        encoding: { y: named, x: encode("y", y), ...grouped, ...pale },
      },
      { data, mark: { type: "rule", color: "#444444" }, encoding: spread },
      ...(mark.reference === undefined ? [] : referenceLayers(mark.points, mark.reference, named, y)),
      ...(mark.valueFormat === undefined ? [] : [valueLayer(mark.points, mark.valueFormat, named)]),
    ];
  }
  const at = { x: encode("x", x), y: encode("y", y) };
  if (mark.kind === "hollow")
    return [{ data, mark: { type: "circle", color: "white", size: 20, opacity: 1 }, encoding: at }];
  if (mark.kind === "label") {
    const dx = mark.align === "left" ? 4 : -4;
    const text = { type: "text", align: mark.align, baseline: "bottom", dx, dy: -3, fontSize: 10, color: "#555555" };
    return [{ data, mark: text, encoding: { ...at, text: { field: "series" } } }];
  }
  if (mark.kind === "guide") {
    const grey = { type: "line", strokeDash: [5, 4], color: "#777777", clip: true };
    return [{ data, mark: grey, encoding: { ...at, detail: { field: "series" } } }];
  }
  // The frame would cut points on its edge in half; only an axis that ends early has points to cut off.
  const isCut = x.max !== undefined || y.max !== undefined;
  const point = mark.dots
    ? { ...(mark.dashed ? { filled: false, fill: "white" } : { filled: true }), size: 45, clip: isCut }
    : false;
  const line = {
    data,
    mark: {
      type: "line",
      point,
      clip: true,
      strokeWidth: mark.dots ? 2 : 1.3,
      ...(mark.dashed && { strokeDash: [6, 4] }),
    },
    encoding: {
      ...at,
      color,
      ...(mark.points[0]?.order !== undefined && { order: { field: "order", type: "quantitative" } }),
    },
  };
  if (!mark.points.some(({ min }) => min !== undefined)) return [line];
  const bars = { x: at.x, y: encode("min", y), y2: { field: "max" }, color };
  return [{ data, mark: { type: "rule", strokeWidth: 1.3 }, encoding: bars }, line];
}

function encode(field: string, { title, scale = "linear", values, min, max }: Axis): object {
  if (scale === "even") return { field, type: "ordinal", axis: { title, format: ",.12~r", labelAngle: 0, grid: true } };
  const log = scale === "log";
  return {
    field,
    type: "quantitative",
    scale: {
      type: scale,
      nice: field === "x" ? !log && values === undefined : !log || values === undefined,
      ...(log ? {} : { zero: values === undefined && min === undefined }),
      ...(values !== undefined && { padding: 12 }),
      ...(min !== undefined && { domainMin: min }),
      ...(max === undefined ? {} : { domainMax: max }),
    },
    axis: {
      title,
      // Full numbers: in milliseconds, 20k is easily misread. Without a precision, a tick at 32 may be labelled 30.
      format: ",.12~r",
      ...(values === undefined ? {} : { values }),
      ...(log && values === undefined ? { tickCount: 6 } : {}),
    },
  };
}
