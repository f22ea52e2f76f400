/**
 * Checks that a file about one account shows the direction of each row, and asks for the flags that read it.
 *
 * Rule  amounts without signs all go one way only if no other column may tell the rows apart
 */
import { decimalMarks, directionOf, hasSide, readDecimal, sideOf, signOf } from "./amounts.ts";
import { normalTitle, unusedColumns } from "./columns.ts";
import { type Column, type Mistake, quoted } from "./mistakes.ts";
import type { FileOptions } from "./options.ts";
import { plainText, type Row } from "./read-table.ts";
import type { Sheet } from "./stage-rows.ts";

/** How an amount is written. `side` is a word such as CR; `zero` also stands for a cell that is no amount. */
type Form = "minus" | "plus" | "side" | "bare" | "zero";

/** What the rows of a file show about their directions. */
export type Signs = {
  readonly forms: Set<Form>;
  /** The line in which each value of the column of sides first occurs. */
  readonly sides: Map<string, number>;
  readonly watched: readonly Watched[];
  /** Of the rows that `watched` covers: those that move money, until an amount has a minus. */
  rowCount: number;
};

/** A column that is not imported, or only as the memo. */
type Watched = {
  readonly column: Column;
  readonly isMemo: boolean;
  /** The line in which each value first occurs. */
  readonly values: Map<string, number>;
  /** The lines in which it has an amount other than 0. Undefined if it has text. */
  amountLines: Set<number> | undefined;
};

/** A column with more values has free text, not kinds of payments. */
const valuesMax = 10;

/** These words are no sides, but they suggest that a column has the direction. */
const hint =
  /^(direction|sign|richtung|vorzeichen|refund|return|reversal|repayment|purchase|gutschrift|belastung|lastschrift|storno)$/;

export function emptySigns(sheet: Sheet): Signs {
  const { memo } = sheet.columns;
  const memos: readonly Column[] = memo === undefined ? [] : [memo, ...memo.more];
  const watched = [...unusedColumns(sheet), ...memos].map((column) => ({
    column,
    isMemo: memos.includes(column),
    values: new Map<string, number>(),
    amountLines: new Set<number>(),
  }));
  return { forms: new Set(), sides: new Map(), watched, rowCount: 0 };
}

/** Returns the sign of the row's amount: -1, 0 or 1. */
export function observeSigns({ columns, options, style }: Sheet, signs: Signs, { line, cells }: Row): number {
  const cellIn = (column: Column | undefined): string => (column && plainText(cells[column.position] ?? "")) ?? "";
  const amount = cellIn(columns.amount);
  // A row without a date has totals or remarks, and gets its own mistake.
  if (options.account === undefined || amount === "" || !/\d/.test(cellIn(columns.date))) return 0;
  const form = formOf(amount, style);
  signs.forms.add(form);
  addValue(signs.sides, cellIn(columns.side), line);
  if (form !== "plus" && form !== "bare") return form === "minus" ? -1 : 0;
  if (signs.forms.has("minus")) return 1;
  signs.rowCount++;
  for (const watched of signs.watched) {
    const cell = cellIn(watched.column);
    addValue(watched.values, cell, line);
    if (watched.amountLines === undefined) continue;
    if (formOf(cell, style) !== "zero") watched.amountLines.add(line);
    else if (/[1-9]|\p{L}{4}/u.test(cell)) watched.amountLines = undefined;
  }
  return 1;
}

/** The decimal mark is not known yet, and does not change the form. */
function formOf(cell: string, { currency }: Sheet["style"]): Form {
  const readings = decimalMarks.map((mark) => readDecimal(cell, mark, { currency, hasSides: false }));
  const plain = readings.find((decimal) => decimal !== undefined);
  if (plain === undefined) return hasSide(cell, currency) ? "side" : "zero";
  if (Number(plain) === 0) return "zero";
  if (plain.startsWith("-")) return "minus";
  return cell.includes("+") ? "plus" : "bare";
}

/** 1 if `--money-in` lists this value, and -1 if `--money-out` does. */
export function namedDirection({ moneyIn, moneyOut }: FileOptions, value: string): 1 | -1 | undefined {
  const isIn = (list: string | undefined): boolean => list?.split(",").map(signOf).includes(signOf(value)) ?? false;
  if (isIn(moneyIn)) return 1;
  return isIn(moneyOut) ? -1 : undefined;
}

/** The remedy for a file whose direction neither a flag nor the file gives. */
export function askDirection(account: string, hasSigns: boolean): string {
  return hasSigns
    ? `If positive amounts come into ${account}, add --money-in positive. If they leave it, as a card's charges do, add --money-in negative`
    : `No amount has a sign. If all rows come into ${account}, add --money-in positive. If they all leave it, as a card's charges do, add --money-in negative. If the file has both, name the column that tells them apart with --column side=TITLE`;
}

export function flawOfDirection(sheet: Sheet, signs: Signs): Mistake | undefined {
  const { forms } = signs;
  const { columns, options, titles } = sheet;
  const { account, moneyIn = "positive", moneyOut } = options;
  if (account === undefined) return undefined;
  if (columns.side !== undefined) return findUnknownSides(options, columns.side, signs.sides);
  const at = { line: titles.line || 1, column: columns.amount };
  const isUnsigned = columns.amount !== undefined && !forms.has("minus") && !forms.has("side");
  const found = isUnsigned ? findSides(sheet, signs) : undefined;
  if (found !== undefined) return found;
  if (moneyOut !== undefined || !["positive", "negative", "credit", "debit"].includes(moneyIn))
    return {
      ...at,
      text: "without a column of sides, --money-in is positive, negative, credit or debit, and --money-out has no meaning; correct them, or add --column side=TITLE",
    };
  if (isUnsigned && forms.has("plus") && forms.has("bare"))
    return { ...at, text: "only some amounts have a plus, and none has a minus; give a minus to those that leave" };
  if (forms.has("minus") && (moneyIn === "debit" || moneyIn === "credit"))
    return {
      ...at,
      text: "the amounts have signs, not sides; use --money-in positive or --money-in negative",
      proposal: { moneyIn: "positive" },
    };
  return undefined;
}

/** Asks for the values of a column of sides that neither a flag nor the lists of words explain. */
function findUnknownSides(options: FileOptions, column: Column, values: Signs["sides"]): Mistake | undefined {
  const known = (value: string): number | undefined => namedDirection(options, value) ?? bankDirection(value);
  const [unknown, line] = values.entries().find(([value]) => known(value) === undefined) ?? [];
  if (unknown === undefined || line === undefined) return undefined;
  const all = [...values.keys()];
  const remedy = "name those of money that comes in with --money-in, and the others with --money-out";
  const text = `${quoted(unknown)} is not a known side. The column has the values ${all.map(quoted).join(", ")}; ${remedy}, separated by commas`;
  // The proposal keeps what the flags and the known words say, and otherwise has the first value go out.
  const hasOutgoing = all.some((value) => known(value) === -1);
  const outgoing = all.filter((value) => known(value) === -1 || (!hasOutgoing && value === unknown));
  const incoming = all.filter((value) => !outgoing.includes(value));
  const proposal = { ...(incoming.length > 0 && { moneyIn: incoming.join() }), moneyOut: outgoing.join() };
  return { line, column, text, ...(values.size <= valuesMax && { proposal }) };
}

/** As a bank means it: a credit comes in. */
function bankDirection(word: string): number | undefined {
  const side = sideOf(word);
  return directionOf(word) ?? (side && -side);
}

function addValue(values: Map<string, number>, value: string, line: number): void {
  if (values.size <= valuesMax && !values.has(value)) values.set(value, line);
}

/** Finds a column that may have the sides, or two that may have the debits and the credits. */
function findSides(sheet: Sheet, { watched, rowCount }: Signs): Mistake | undefined {
  const { titles } = sheet;
  const pair = findTurns(watched, rowCount);
  if (pair !== undefined) {
    const debit = String(pair[0].position + 1);
    const credit = String(pair[1].position + 1);
    const remedy = `add --column debit=${debit} --column credit=${credit}. If they do not matter, add --ignore ${debit} --ignore ${credit}`;
    return {
      line: titles.line || 1,
      column: pair[0],
      text: `no amount has a sign, and this column takes turns with ${quoted(pair[1].title)}, so they may give the direction; ${remedy}`,
      proposal: { column: [{ debit }, { credit }] },
    };
  }
  const found = watched.find((candidate) => mayHaveSides(sheet, candidate));
  if (found === undefined) return undefined;
  const { column, values } = found;
  const side = String(column.position + 1);
  const remedy = `add --column side=${side}. If the column does not matter, add --ignore ${side}`;
  return {
    line: [...values.values()][1] ?? 1,
    column,
    text: `no amount has a sign, and ${[...values.keys()].map(quoted).join(" or ")} may give the direction; ${remedy}`,
    proposal: { column: [{ side }] },
  };
}

/** Two neighbours among the columns of amounts, of which no row fills both. A pending payment may fill neither. */
function findTurns(watched: readonly Watched[], rowCount: number): readonly [Column, Column] | undefined {
  const numeric = watched.filter(({ amountLines }) => amountLines?.size);
  for (const [i, { column, amountLines }] of numeric.entries()) {
    const next = numeric[i + 1];
    if (amountLines === undefined || next?.amountLines === undefined) break;
    const coversMost = 2 * (amountLines.size + next.amountLines.size) > rowCount;
    if (coversMost && amountLines.isDisjointFrom(next.amountLines)) return [column, next.column];
  }
  return undefined;
}

/** A single letter, such as S, is common in other columns. So it counts only as one of two values, or in a title such as D/K. */
function mayHaveSides({ style }: Sheet, { column, isMemo, values }: Watched): boolean {
  if (values.size < 2 || values.size > valuesMax) return false;
  const isKnown = (word: string): boolean => bankDirection(word) !== undefined || hint.test(signOf(word));
  // One memo such as "Deposit" is ordinary among takings.
  if (isMemo) return [...values.keys()].filter((value) => value.length > 1 && isKnown(value)).length > 1;
  const words = normalTitle(column.title, style.currency).split(" ");
  const isTitled = words.every(isKnown) || words.some((word) => word.length > 2 && isKnown(word));
  return isTitled || values.keys().some((value) => isKnown(value) && (values.size === 2 || value.length > 1));
}
