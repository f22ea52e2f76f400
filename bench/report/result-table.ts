/** Renders a run's medians and spreads as a text table. */

import { showTable } from "../../cli/text-table.ts";
import { isRefusalFigure } from "../data/refusals.ts";
import type { RunFile } from "../data/run-file.ts";
import type { Summary } from "../data/series.ts";
import { setupLine } from "../data/setup.ts";
import { comparisonTables, verdictLines } from "./comparison-report.ts";
import { findingsOf } from "./findings.ts";
import { refusalTable } from "./refusal-report.ts";
import { isRegionFigure, regionTables } from "./region-report.ts";

/** Matches metrics, or makes a table whose first line is its head. After an empty line, another table begins. */
export type Headline = RegExp | ((summary: readonly Summary[]) => string[][]);

/** A line for each series and x of the metrics that match; all metrics if none does, as in an interrupted run. One run gets one column. */
export function figureLines(summary: readonly Summary[], metrics: RegExp): string[][] {
  const chosen = [...Map.groupBy(summary, ({ metric }) => metric)].flatMap(([metric, all]) =>
    metrics.test(metric) ? all : [],
  );
  const figures = chosen.length > 0 ? chosen : summary;
  const hasSpreads = figures.some(({ runs }) => runs > 1);
  const lines = figures.map((figure) => {
    const values = hasSpreads ? [figure.median, figure.min, figure.max] : [figure.median];
    const areCounts = values.every(Number.isInteger);
    return [
      titleOf(figure),
      ...values.map((value) => (areCounts ? value.toLocaleString("en") : shown(value))),
      figure.unit,
    ];
  });
  return [["", ...(hasSpreads ? ["median", "min", "max"] : ["value"]), ""], ...lines];
}

/** A median, with the least and greatest value if they differ. */
export function shownWithSpread(one: Summary | undefined): string {
  if (one === undefined) return "-";
  const [median, min, max] = [one.median, one.min, one.max].map((value) => (value === 0 ? "0" : shown(value)));
  return min === max ? `${median}` : `${median} (${min} to ${max})`;
}

/** The headline's figures, and those of regions and refusals. */
function figureTables(file: RunFile, headline: Headline): string[][] {
  const summary = file.summary.filter((figure) => !isRegionFigure(figure, file.settings) && !isRefusalFigure(figure));
  return [
    ...(headline instanceof RegExp ? figureLines(summary, headline) : headline(summary)),
    ...regionTables(file, shownWithSpread),
    ...refusalTable(file.summary, shownWithSpread),
  ];
}

/** The tables that `renderResult` shows. */
export function resultTables(file: RunFile, headline: Headline): Table[] {
  return splitTables([...figureTables(file, headline), ...comparisonTables(file, shown)]).filter(
    ({ length }) => length > 0,
  );
}

type Table = readonly (readonly string[])[];

/** An empty line ends a table. */
function splitTables(lines: Table): Table[] {
  const end = lines.findIndex(({ length }) => length === 0);
  return end < 0 ? [lines] : [lines.slice(0, end), ...splitTables(lines.slice(end + 1))];
}

/** Renders the headline's figures, the notes, and the setup. */
export function renderResult(file: RunFile, headline: Headline): string {
  const { setup, settings, notes, errors } = file;
  const asked = Object.entries(settings).map(([name, value]) => `${name} ${[value].flat().join(",")}`);
  return [
    ...storyLines(file),
    ...renderTable(figureTables(file, headline)),
    ...findingsOf(file),
    ...notes.map((note) => `Note: ${note}`),
    ...errors.map((error) => `ERROR: ${error}`),
    ...renderTable(comparisonTables(file, shown)),
    ...(file.comparison ? ["", ...verdictLines(file)] : []),
    "",
    `${"setup".padEnd(10)} ${setupLine(setup)}`,
    `${"settings".padEnd(10)} ${asked.join("; ")}`,
    "",
  ].join("\n");
}

/** The story of each fault's first run. The run file has those of all runs. */
function storyLines({ conditions }: RunFile): string[] {
  const lines: string[] = [];
  for (const [name, runs] of Map.groupBy(conditions.clusters, (cluster) => cluster.name)) {
    const story = runs[0]?.story;
    if (story === undefined) continue;
    lines.push(
      "",
      `${story.title} (${name}${runs.length > 1 ? ", run 1" : ""})`,
      ...story.lines.map((line) => `  ${line}`),
    );
  }
  return lines.length === 0 ? [] : [...lines, ""];
}

/** Aligns columns: the first and the last to the left, the others to the right. */
export function renderTable(lines: Table): string[] {
  const texts = splitTables(lines).map((table) => {
    const inner = [...(table[0] ?? []).keys()].slice(1, -1);
    return showTable(table, inner, Number.POSITIVE_INFINITY);
  });
  return texts.join("\n").split("\n").slice(0, -1);
}

/** The name of a figure: metric, series and x. */
export function titleOf({ series, xName, x, metric }: Summary): string {
  return [metric, series, xName === "" ? "" : `${xName} ${x}`].filter((part) => part !== "").join(", ");
}

/** Formats a number with three significant digits, and whole numbers in full. */
export function shown(value: number): string {
  const digits = Math.abs(value) >= 100 ? 0 : Math.abs(value) >= 10 ? 1 : 2;
  return value.toFixed(digits).replace(/\B(?=(\d{3})+(?!\d)(?<!\.\d*))/g, ",");
}
