/** The first pass over a file: checks the form of each row, stages it, and decides how dates and amounts are written. */

import { unescapeText } from "../../../gateway/csv.ts";
import { type AmountStyle, type DecimalMark, decimalMarks, readDecimal } from "./amounts.ts";
import { assumedOrders, type DateOrder, readDay } from "./dates.ts";
import { addMistake, type Mistake, type Mistakes, quoted } from "./mistakes.ts";
import { chooseNotation, notationsOf, observeCell } from "./notation.ts";
import { type Row, readRows, type Table, type Text } from "./read-table.ts";
import { isRefusedFile } from "./refused-file.ts";
import { type Role, roles } from "./roles.ts";
import type { Staging } from "./staging.ts";

export type Notation = { readonly order: DateOrder; readonly mark: DecimalMark };

export type RowOptions = {
  readonly dates?: DateOrder;
  readonly decimal?: DecimalMark;
  /** The rows get this prefix and their numbers as references. */
  readonly numberRows?: string;
};

export type Sheet = Table & { readonly style: AmountStyle; readonly staging: Staging; readonly mistakes: Mistakes };

/** Undefined if a column is ambiguous, so that the rows cannot be read further. */
export async function stageRows(sheet: Sheet, text: Text, options: RowOptions): Promise<Notation | undefined> {
  const { titles, columns, style, staging, mistakes } = sheet;
  const { dates, decimal, numberRows } = options;
  const orders = notationsOf(dates === undefined ? assumedOrders : [dates], readDay, "--dates");
  const marks = notationsOf(
    decimal === undefined ? decimalMarks : [decimal],
    (cell, mark) => readDecimal(cell, mark, style),
    "--decimal",
  );
  const textOf = isRefusedFile(titles.cells) ? (cell: string) => unescapeText(plainText(cell)) : plainText;
  const used = roles.flatMap((role) => (columns[role] === undefined ? [] : [[role, columns[role].position] as const]));
  let [count, stretch, above, lastDate] = [0, 0, "", ""];
  await readRows(text, sheet.delimiter, (row) => {
    const { line } = row;
    const isTitles = titles.cells.every((title, i) => title === (row.cells[i] ?? ""));
    if (line <= titles.line || isTitles || row.cells.every((cell) => cell.trim() === "")) return;
    count++;
    const flaw = flawOfRow(sheet, row);
    if (flaw !== undefined) return addMistake(mistakes, flaw);
    const cells: Partial<Record<Role, string>> = {};
    for (const [role, position] of used) cells[role] = textOf(row.cells[position] ?? "");
    const { date = "", reference = `${numberRows}${count}` } = cells;
    if (date !== lastDate) observeCell(orders, { line, column: columns.date, text: date });
    lastDate = date;
    for (const role of ["amount", "debit", "credit"] as const)
      if (cells[role]) observeCell(marks, { line, column: columns[role], text: cells[role] });
    const isContinued = reference === "" && above !== "" && columns.account !== undefined;
    if (reference === "" && !isContinued) {
      const remedy = "fill it in, or delete the row if it has totals or remarks";
      return addMistake(mistakes, { line, column: columns.reference, text: `the reference is empty; ${remedy}` });
    }
    if (!isContinued && reference !== above) [stretch, above] = [stretch + 1, reference];
    staging.addRow({ line, ref: above, isContinued, stretch, cells });
  });
  if (count === 0)
    addMistake(mistakes, { line: titles.line, text: "the file has column titles but no rows; export the table again" });
  const [order, mark] = [chooseNotation(orders), chooseNotation(marks)];
  for (const one of [order, mark]) if (typeof one !== "string") addMistake(mistakes, one);
  return typeof order === "string" && typeof mark === "string" ? { order, mark } : undefined;
}

/** Excel's `="007"` keeps leading zeros. macOS stores accents as characters of their own. */
function plainText(cell: string): string {
  return cell
    .trim()
    .replace(/^="([^"]*)"$/, "$1")
    .replaceAll(/\r\n?/g, "\n")
    .normalize("NFC");
}

function flawOfRow({ titles, columns, delimiter }: Sheet, { line, cells }: Row): Mistake | undefined {
  const at = (position: number, text: string): Mistake => ({
    line,
    column: { position, title: titles.cells[position] || "no title" },
    text,
  });
  const damaged = cells.findIndex((cell) => cell.includes("\ufffd"));
  if (damaged >= 0 && Object.values(columns).some(({ position }) => position === damaged))
    return at(damaged, `${quoted(cells[damaged] ?? "")} has a damaged character; retype it, or correct --encoding`);
  // Spreadsheets pad all rows to one width, titles included.
  const width = titles.cells.findLastIndex((title) => title !== "") + 1;
  const split = [columns.amount, columns.debit, columns.credit].find(
    (column) => column !== undefined && delimiter === "," && /^\d/.test(cells[column.position + 1] ?? ""),
  );
  const extra = cells.findIndex((cell, i) => i >= width && cell !== "");
  if (extra >= 0 || (split !== undefined && cells.length > titles.cells.length)) {
    const text = `the row has more cells than there are titles; put a cell that contains ${quoted(delimiter)} in quotes, or add a title`;
    return at(split?.position ?? extra, text);
  }
  const looksLikeRow = (text: string): boolean =>
    text.split(delimiter).length >= width - 1 &&
    assumedOrders.some(
      (order) => readDay(text.split(delimiter)[columns.date?.position ?? 0] ?? "", order) !== undefined,
    );
  const open = cells.findIndex(
    (cell) =>
      /[\r\n]/.test(cell) &&
      cell
        .split(/[\r\n]+/)
        .slice(1)
        .some(looksLikeRow),
  );
  return open < 0
    ? undefined
    : at(open, "a quote is not closed, so this cell contains the next rows; close or double the quote");
}
