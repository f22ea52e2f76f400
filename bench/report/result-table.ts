/** Renders a run's medians and spreads as a text table. */

import { setupLine } from "../harness/setup.ts";
import type { RunFile } from "./run-file.ts";
import type { Summary } from "./series.ts";

/** Renders a line for each series and x of the metrics that match, and then the setup. */
export function renderResult({ setup, settings, summary, notes, errors }: RunFile, headline: RegExp): string {
  const asked = Object.entries(settings).map(([name, value]) => `${name} ${[value].flat().join(",")}`);
  const chosen = [...Map.groupBy(summary, ({ metric }) => metric)].flatMap(([metric, all]) =>
    headline.test(metric) ? all : [],
  );
  // An interrupted run may not have reached them.
  const lines = (chosen.length > 0 ? chosen : summary).map((one) => [
    titleOf(one),
    shown(one.median),
    shown(one.min),
    shown(one.max),
    one.unit,
  ]);
  return [
    ...renderTable([["", "median", "min", "max", ""], ...lines]),
    ...notes.map((note) => `Note: ${note}`),
    ...errors.map((error) => `ERROR: ${error}`),
    "",
    `${"setup".padEnd(10)} ${setupLine(setup)}`,
    `${"settings".padEnd(10)} ${asked.join("; ")}`,
    "",
  ].join("\n");
}

/** Aligns columns: the first and the last to the left, the others to the right. */
export function renderTable(lines: readonly (readonly string[])[]): string[] {
  const widths = (lines[0] ?? []).map((_, column) => Math.max(...lines.map((line) => line[column]?.length ?? 0)));
  return lines.map((line) =>
    line
      .map((text, column) => {
        const left = column === 0 || column === line.length - 1;
        return left ? text.padEnd(widths[column] ?? 0) : text.padStart(widths[column] ?? 0);
      })
      .join("  ")
      .trimEnd(),
  );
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
