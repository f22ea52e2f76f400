/** Tables for people, with texts on the left and numbers on the right. */
import { visible } from "./print-data.ts";

type Rows = readonly (readonly string[])[];

/** The last `numbers` columns are aligned to the right. */
export type Layout = { readonly widths: number[]; readonly numbers: number };

/** A longer text pushes the rest of its own line aside, and no other. */
const widthMax = 60;

export function layoutOf(numbers: number): Layout {
  return { widths: [], numbers };
}

export function widen({ widths }: Layout, rows: Rows): void {
  for (const row of rows)
    for (const [i, cell] of row.entries())
      widths[i] = Math.max(widths[i] ?? 0, Math.min(widthMax, visible(cell).length));
}

export function showRows({ widths, numbers }: Layout, rows: Rows): string {
  const padded = (cell: string, i: number): string =>
    i < widths.length - numbers ? visible(cell).padEnd(widths[i] ?? 0) : cell.padStart(widths[i] ?? 0);
  return rows.map((row) => `${row.map(padded).join("  ").trimEnd()}\n`).join("");
}

export function showTable(rows: Rows, numbers: number): string {
  const layout = layoutOf(numbers);
  widen(layout, rows);
  return showRows(layout, rows);
}
