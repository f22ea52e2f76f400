/** Tables for people, with texts on the left and numbers on the right. */
import { visible } from "./print-data.ts";

type Rows = readonly (readonly string[])[];

/** The columns that are aligned to the right: a count of the last ones, or a list of positions. */
type Numbers = number | readonly number[];

/** A text that is longer than `widthMax` pushes the rest of its own line aside, and no other. */
export type Layout = { readonly widths: number[]; readonly numbers: Numbers; readonly widthMax: number };

export function layoutOf(numbers: Numbers, widthMax = 60): Layout {
  return { widths: [], numbers, widthMax };
}

export function widen({ widths, widthMax }: Layout, rows: Rows): void {
  for (const row of rows)
    for (const [i, cell] of row.entries())
      widths[i] = Math.max(widths[i] ?? 0, Math.min(widthMax, visible(cell).length));
}

export function showRows({ widths, numbers }: Layout, rows: Rows): string {
  const isText = (i: number): boolean =>
    typeof numbers === "number" ? i < widths.length - numbers : !numbers.includes(i);
  const padded = (cell: string, i: number): string =>
    isText(i) ? visible(cell).padEnd(widths[i] ?? 0) : cell.padStart(widths[i] ?? 0);
  return rows.map((row) => `${row.map(padded).join("  ").trimEnd()}\n`).join("");
}

export function showTable(rows: Rows, numbers: Numbers, widthMax?: number): string {
  const layout = layoutOf(numbers, widthMax);
  widen(layout, rows);
  return showRows(layout, rows);
}
