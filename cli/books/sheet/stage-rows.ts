/** The first pass over a file: checks the form of each row, stages it, and decides how dates and amounts are written. */

import { unescapeText } from "../../../gateway/csv.ts";
import { type AmountStyle, type DecimalMark, decimalMarks, readDecimal } from "./amounts.ts";
import { hasFreeText, knownTitles, positionsOf, unusedColumns } from "./columns.ts";
import { assumedOrders, type DateOrder, isDay, readDay } from "./dates.ts";
import { emptySigns, flawOfDirection, observeSigns } from "./find-sides.ts";
import { findingsOf, sidesShowBankSigns, watchesOf, watchRow } from "./ignored-columns.ts";
import { addMistake, type Mistake, type Mistakes, quoted, Unreadable } from "./mistakes.ts";
import { chooseNotation, notationsOf, observeCell } from "./notation.ts";
import type { FileOptions } from "./options.ts";
import { plainText, type Row, readRows, type Table, type Text } from "./read-table.ts";
import { type Role, roles, separators } from "./roles.ts";
import type { Staging } from "./staging.ts";

export type Notation = {
  readonly order: DateOrder;
  /** False if the dates are the same in every order. */
  readonly hasOrder: boolean;
  readonly mark: DecimalMark;
  /** True if a column of sides, or else a majority of negative amounts, shows that a minus marks money that leaves the account. */
  readonly hasBankSigns: boolean;
  /** In a file about one account: true if an amount has a minus. */
  readonly hasSigns: boolean;
};

export type Sheet = Table & {
  readonly options: FileOptions;
  /** Set if Juno has written the file: an exported journal, or the postings that the ledger has refused. */
  readonly writer: "export" | "refusal" | undefined;
  readonly style: AmountStyle;
  readonly staging: Staging;
  readonly mistakes: Mistakes;
};

/** Undefined if a column is ambiguous, so that the rows cannot be read further. */
export async function stageRows(sheet: Sheet, text: Text): Promise<Notation | undefined> {
  const { titles, columns, style, staging, mistakes, options } = sheet;
  const { dates, decimal } = options;
  const orders = notationsOf(dates === undefined ? assumedOrders : [dates], readDay, "dates");
  const marks = notationsOf(
    decimal === undefined ? decimalMarks : [decimal],
    (cell, mark) => readDecimal(cell, mark, style),
    "decimal",
  );
  const [cellsOf, watches] = [cellReader(sheet), sheet.writer === undefined && !options.isUndo ? watchesOf(sheet) : []];
  let [count, stretch, section, above, lastDate] = [0, 0, 0, "", ""];
  const signs = emptySigns(sheet);
  let signsSum = 0;
  const isFreeText = hasFreeText(sheet);
  const kept = options.account === undefined ? undefined : unusedColumns(sheet);
  const stage = (row: Row): void => {
    const { line } = row;
    count++;
    const flaw = flawOfRow(sheet, row);
    if (flaw !== undefined) return void addMistake(mistakes, flaw);
    const cells = cellsOf(row);
    const sign = observeSigns(sheet, signs, row);
    watchRow(watches, row, sign);
    const { date = "" } = cells;
    const reference = (isFreeText ? undefined : cells.reference) ?? String(count);
    if (date !== lastDate) observeCell(orders, { line, column: columns.date, text: date });
    lastDate = date;
    for (const role of ["amount", "debit", "credit"] as const)
      if (cells[role]) observeCell(marks, { line, column: columns[role], text: cells[role] });
    signsSum += sign;
    const isContinued = reference === "" && above !== "" && columns.account !== undefined;
    if (reference === "" && !isContinued) {
      const or =
        columns.account === undefined ? ". If this column does not identify payments, add --derive-references" : "";
      const remedy = `fill it in, or delete the row if it has totals or remarks${or}`;
      const proposal = columns.account === undefined && isDay(date) ? { deriveReferences: true } : undefined;
      const text = `the reference is empty; ${remedy}`;
      return void addMistake(mistakes, { line, column: columns.reference, text, proposal });
    }
    if (!isContinued && reference !== above) [stretch, above] = [stretch + 1, reference];
    const unused = kept?.map(({ position }) => plainText(row.cells[position] ?? ""));
    staging.addRow({ line, ref: above, isContinued, stretch, section, cells, ...(unused && { unused }) });
  };
  await readRows(text, sheet.delimiter, (row) => {
    if (row.line <= titles.line) checkHeading(sheet, row);
    else if (isTitles(sheet, row)) [section, stretch] = [section + 1, stretch + 1];
    else if (row.cells.some((cell) => cell.trim() !== "")) stage(row);
    return false;
  });
  if (count === 0)
    addMistake(mistakes, { line: titles.line, text: "the file has column titles but no rows; export the table again" });
  const hasSigns = signs.forms.has("minus");
  const findings = findingsOf(sheet, watches, hasSigns);
  for (const finding of findings) addMistake(mistakes, finding);
  const flaw = findings.some(({ proposal }) => proposal) ? undefined : flawOfDirection(sheet, signs);
  if (flaw !== undefined) addMistake(mistakes, flaw);
  // An export with three decimals would be ambiguous.
  const isExported =
    sheet.writer === "export" && sheet.delimiter === "," && decimal === undefined && !marks.refuted.has("point");
  const [order, mark] = [chooseNotation(orders), isExported ? "point" : chooseNotation(marks)];
  for (const one of [order, mark]) if (typeof one !== "string") addMistake(mistakes, one);
  const hasOrder = dates !== undefined || orders.refuted.size > 0;
  const hasBankSigns = sidesShowBankSigns(watches) ?? signsSum < 0;
  return typeof order === "string" && typeof mark === "string"
    ? { order, hasOrder, mark, hasBankSigns, hasSigns }
    : undefined;
}

function cellReader({ columns, writer }: Sheet): (row: Row) => Partial<Record<Role, string>> {
  const textOf =
    writer === "export"
      ? unescapeText
      : writer === "refusal"
        ? (cell: string) => unescapeText(plainText(cell))
        : plainText;
  const used = roles.flatMap((role) => (columns[role] === undefined ? [] : [{ role, ...columns[role] }]));
  return (row) => {
    const cells: Partial<Record<Role, string>> = {};
    for (const { role, position, more } of used) {
      cells[role] = textOf(row.cells[position] ?? "");
      if (more.length === 0) continue;
      const all = [cells[role], ...more.map((one) => textOf(row.cells[one.position] ?? ""))];
      const filled = all.filter((one) => one !== "");
      // An empty part keeps its place in a reference, or two references could become one.
      const parts = role === "memo" ? [...new Set(filled)] : role === "reference" && filled.length > 0 ? all : filled;
      cells[role] = parts.join(separators[role]);
    }
    return cells;
  };
}

/** The rows up to the titles are not imported, so none of them may be a posting. */
function checkHeading({ titles, columns, style, options }: Sheet, { line, cells }: Row): void {
  if (line === titles.line || options.titlesLine !== undefined) return;
  // An export with another delimiter has all its cells in one.
  const ways = [cells, ...[",", ";", "\t", "|"].map((other) => cells.join().replaceAll('"', "").split(other))];
  const isNumber = (cell: string): boolean => decimalMarks.some((mark) => readDecimal(cell, mark, style) !== undefined);
  for (const way of ways) {
    const position = way.findIndex(isDay);
    const isWide = way.filter((cell) => cell !== "").length >= (position === columns.date?.position ? 2 : 4);
    if (position < 0 || !isWide || !way.some((cell, i) => i !== position && isNumber(cell))) continue;
    const remedy = `import each export as a file of its own. If it only belongs to a heading, add --titles-line ${titles.line}`;
    const text = `this looks like a posting, but is above the titles in line ${titles.line}; ${remedy}`;
    throw new Unreadable({
      line,
      column: { position, title: way[position] ?? "" },
      text,
      proposal: { titlesLine: titles.line },
    });
  }
}

/** True if the row repeats the titles. Throws if it has other titles, since the rows below it would be misread. */
function isTitles({ titles, columns, options, style }: Sheet, { line, cells }: Row): boolean {
  const widest = cells.length > titles.cells.length ? cells : titles.cells;
  const plain = (cell = ""): string => cell.replace(/^\ufeff"?(.*?)"?$/, "$1");
  const position = widest.findIndex((_, i) => plain(cells[i]) !== (titles.cells[i] ?? ""));
  if (position < 0) return true;
  if (!/^\D+$/.test(cells[columns.date?.position ?? 0] ?? "")) return false;
  if (knownTitles(cells, { options: { ...options, column: [] }, currency: style.currency }) < 3) return false;
  const text = `these titles differ from those in line ${titles.line}; import each export as a file of its own`;
  throw new Unreadable({ line, column: { position, title: cells[position] || "no title" }, text });
}

function flawOfRow({ titles, columns, delimiter, writer }: Sheet, { line, cells }: Row): Mistake | undefined {
  const at = (position: number, text: string): Mistake => ({
    line,
    column: { position, title: titles.cells[position] || "no title" },
    text,
  });
  const damaged = cells.findIndex((cell, i) => cell.includes("\ufffd") && positionsOf(columns).has(i));
  if (damaged >= 0 && writer !== "export")
    return at(damaged, `${quoted(cells[damaged] ?? "")} has a damaged character; retype it`);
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
    text.split(delimiter).length >= width - 1 && isDay(text.split(delimiter)[columns.date?.position ?? 0] ?? "");
  const open = cells.findIndex(
    (cell) =>
      /[\r\n]/.test(cell) &&
      cell
        .split(/[\r\n]+/)
        .slice(1)
        .some(looksLikeRow),
  );
  return open < 0 || writer === "export"
    ? undefined
    : at(open, "a quote is not closed, so this cell contains the next rows; close or double the quote");
}
