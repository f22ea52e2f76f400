/** Proposes flags for the columns whose titles are unknown, from the file's first rows. A proposal is only printed, never used for an import. */
import { type Currency, decimalMarks, readDecimal } from "./amounts.ts";
import { normalTitle, ofOriginal } from "./columns.ts";
import { isDay } from "./dates.ts";
import type { FileOptions } from "./options.ts";
import type { Role } from "./roles.ts";

/** `number` counts from 1. */
type Sampled = { readonly number: string; readonly title: string; readonly cells: readonly string[] };

/** Undefined unless each of the `missing` roles gets a column. `rows` have a day. */
export function proposeColumns(
  titles: readonly string[],
  rows: readonly (readonly string[])[],
  missing: readonly Role[],
  currency: Currency,
): FileOptions | undefined {
  const sampled = titles.map((title, i) => ({
    number: String(i + 1),
    title: normalTitle(title, currency),
    cells: rows.map((row) => row[i] ?? "").filter((cell) => cell !== ""),
  }));
  const isFull = ({ cells }: Sampled): boolean => 2 * cells.length > rows.length;
  const isAmount = (cell: string): boolean =>
    decimalMarks.some((mark) => readDecimal(cell, mark, { currency, hasSides: true }) !== undefined);
  const dates = sampled.filter((column) => isFull(column) && column.cells.every(isDay));
  // Whole numbers without a sign are more often identifiers.
  const [first, second] = sampled.filter(
    ({ title, cells }) => !ofOriginal.test(title) && cells.every(isAmount) && cells.some((cell) => /[-.,]/.test(cell)),
  );
  const takeTurns = first && second && first.cells.length + second.cells.length === rows.length;
  const lettersOf = ({ cells }: Sampled): number => cells.join().match(/\p{L}/gu)?.length ?? 0;
  const [memo] = sampled
    .filter((column) => !dates.includes(column) && lettersOf(column) > 3 * rows.length)
    .sort((a, b) => lettersOf(b) - lettersOf(a));
  const proposed: Partial<Record<Role, FileOptions["column"]>> = {
    date: dates[0] && [{ date: dates[0].number }],
    amount: takeTurns ? [{ debit: first.number }, { credit: second.number }] : first && [{ amount: first.number }],
    memo: memo ? [{ memo: memo.number }] : [],
  };
  const column = missing.map((role) => proposed[role]);
  return column.every((choices) => choices !== undefined) ? { column: column.flat() } : undefined;
}
