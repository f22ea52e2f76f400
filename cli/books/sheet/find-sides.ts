/**
 * Checks that a file about one account shows the direction of each row, and asks for the flags that read it.
 *
 * Rule  amounts without signs all go one way only if no other column may tell the rows apart
 */
import { type Currency, decimalMarks, directionOf, hasSide, readDecimal, sideOf, signOf } from "./amounts.ts";
import { normalTitle, unusedColumns } from "./columns.ts";
import { isDay } from "./dates.ts";
import { type Column, type Mistake, quoted } from "./mistakes.ts";
import type { FileOptions } from "./options.ts";
import { plainText, type Row } from "./read-table.ts";
import type { Sheet } from "./stage-rows.ts";

/** How an amount is written. `side` is a word such as CR; `zero` also stands for a cell that is no amount. */
type Form = "minus" | "plus" | "side" | "bare" | "zero";

/** The values of a column, each with the line in which it first occurs, and with the number of its rows. */
type Values = Map<string, { readonly line: number; count: number }>;

/** What the rows of a file show about their directions. */
export type Signs = {
  readonly forms: Set<Form>;
  readonly sides: Values;
  readonly watched: readonly Watched[];
  /** Of the rows that `watched` covers: those that move money, until an amount has a minus. */
  rowCount: number;
};

/** A column that is not imported, or only as the memo. */
type Watched = {
  readonly column: Column;
  readonly isMemo: boolean;
  readonly values: Values;
  /** True if it has an amount that is not the row's own, such as a tip. */
  hasOtherAmounts?: boolean;
  /** The lines in which it has an amount other than 0. Undefined if it has text. */
  amountLines: Set<number> | undefined;
};

/** A column with more values has free text, not kinds of payments. */
const valuesMax = 10;

/** The name of a kind of payment, such as "Incoming transfer", is no longer. */
const valueLengthMax = 20;

/** The value of a cell in a column of sides that has an amount, as under "Credit" in the rows of refunds. */
const filled = "filled";

/** These words are no sides, but they suggest that a column has the direction. */
const hints = {
  title: /^(direction|sign|richtung|vorzeichen)$/,
  incoming: /^(refund|return|reversal|repayment|gutschrift|storno)$/,
  outgoing: /^(purchase|belastung|lastschrift)$/,
};

export function emptySigns(sheet: Sheet): Signs {
  const { memo } = sheet.columns;
  const memos: readonly Column[] = memo === undefined ? [] : [memo, ...memo.more];
  const watched = [...unusedColumns(sheet), ...memos].map((column) => ({
    column,
    isMemo: memos.includes(column),
    values: new Map(),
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
  addValue(signs.sides, sideValueOf(options, cellIn(columns.side), amount), line);
  if (form !== "plus" && form !== "bare") return form === "minus" ? -1 : 0;
  if (signs.forms.has("minus")) return 1;
  signs.rowCount++;
  for (const watched of signs.watched) {
    const cell = cellIn(watched.column);
    const value = sideValueOf(options, cell, amount);
    addValue(watched.values, value, line);
    watched.hasOtherAmounts ||= value === filled && cell !== amount;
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

/** Amounts differ from row to row, so they all count as one value, and zeros as empty. `amount` is the row's own. */
export function sideValueOf(options: FileOptions, cell: string, amount: string): string {
  const isAmount = /^[^\p{L}]*\d[.,]\d+[^\p{L}\d]*$/u.test(cell) || (cell === amount && cell.length > 1);
  if (!isAmount || isDay(cell) || (namedDirection(options, cell) ?? sideOf(cell)) !== undefined) return cell;
  return /[1-9]/.test(cell) ? filled : "";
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
  if (columns.side !== undefined) return findUnknownSides(sheet, columns.side, signs.sides);
  const at = { line: titles.line || 1, column: columns.amount };
  const isUnsigned = columns.amount !== undefined && !forms.has("minus") && !forms.has("side");
  const mayHideSides = isUnsigned && !options.isUndo;
  const found = mayHideSides ? findSides(sheet, signs) : undefined;
  if (found !== undefined) return found;
  if (moneyOut !== undefined || !["positive", "negative", "credit", "debit"].includes(moneyIn))
    return {
      ...at,
      text: "without a column of sides, --money-in is positive, negative, credit or debit, and --money-out has no meaning; correct them, or add --column side=TITLE",
    };
  if (mayHideSides && forms.has("plus") && forms.has("bare"))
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
function findUnknownSides(sheet: Sheet, column: Column, values: Values): Mistake | undefined {
  const known = (value: string): number | undefined => namedDirection(sheet.options, value) ?? bankDirection(value);
  const [unknown, first] = values.entries().find(([value]) => known(value) === undefined) ?? [];
  if (unknown === undefined || first === undefined) return undefined;
  const all = [...values.keys()].sort();
  const remedy = "name those of money that comes in with --money-in, and the others with --money-out";
  const text = `${quoted(unknown)} is not a known side. The column has the values ${all.map(quoted).join(", ")}; ${remedy}, separated by commas`;
  if (values.size > valuesMax) return { line: first.line, column, text };
  const likely = (value: string): number | undefined =>
    known(value) ?? (value === filled ? directionOfTitle(column, sheet.style.currency) : likelyDirection(value));
  // If no flag or word names a value that goes out, the proposal has the most frequent one do so.
  const countOf = (value: string): number => values.get(value)?.count ?? 0;
  const open = all.filter((value) => likely(value) === undefined).sort((a, b) => countOf(a) - countOf(b));
  const named = all.filter((value) => likely(value) === -1);
  const outgoing = named.length > 0 ? named : open.slice(-1);
  const incoming = all.filter((value) => !outgoing.includes(value));
  const answer = (moneyIn: readonly string[], moneyOut: readonly string[]): FileOptions => ({
    ...(moneyIn.length > 0 && { moneyIn: moneyIn.join() }),
    ...(moneyOut.length > 0 && { moneyOut: moneyOut.join() }),
  });
  const opposite = open.length === all.length && all.length > 1 ? answer(outgoing, incoming) : undefined;
  return { line: first.line, column, text, proposal: answer(incoming, outgoing), opposite };
}

/** Only for questions and proposals. */
function likelyDirection(word: string): number | undefined {
  if (hints.incoming.test(signOf(word))) return 1;
  return hints.outgoing.test(signOf(word)) ? -1 : bankDirection(word);
}

export function directionOfTitle({ title }: Column, currency: Currency): number | undefined {
  const words = normalTitle(title, currency).split(" ");
  return words.map(likelyDirection).find((direction) => direction !== undefined);
}

/** As a bank means it: a credit comes in. */
function bankDirection(word: string): number | undefined {
  const side = sideOf(word);
  return directionOf(word) ?? (side && -side);
}

function addValue(values: Values, value: string, line: number): void {
  const seen = values.get(value);
  if (seen !== undefined) seen.count++;
  else if (values.size <= valuesMax) values.set(value, { line, count: 1 });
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
  const candidates = new Set([
    ...watched.filter((candidate) => namesSides(sheet, candidate)),
    ...watched.filter(hasTwoKinds),
  ]);
  const [found, ...others] = candidates;
  if (found === undefined) return undefined;
  const { column, values } = found;
  const side = String(column.position + 1);
  const choices = others.map(
    (other) => `, or --column side=${other.column.position + 1} for ${quoted(other.column.title)}`,
  );
  const ignoring = [found, ...others].map((candidate) => `--ignore ${candidate.column.position + 1}`).join(" ");
  const direction = sheet.options.moneyIn === undefined ? ", and --money-in positive or --money-in negative" : "";
  const remedy = `add --column side=${side}${choices.join("")}. If all rows go the same way, add ${ignoring} instead${direction}`;
  return {
    line: [...values.values()][1]?.line ?? 1,
    column,
    text: `no amount has a sign, and ${[...values.keys()].map(quoted).join(" or ")} may give the direction; ${remedy}`,
    proposal: { column: [{ side }] },
  };
}

/** No list has the words for both directions in every language, so any two short values may be these. */
function hasTwoKinds({ isMemo, values, hasOtherAmounts }: Watched): boolean {
  if (isMemo || hasOtherAmounts || values.size !== 2) return false;
  const kinds = [...values.keys()];
  // In a file of two rows, nearly every column has two values.
  const areKinds = values.values().some(({ count }) => count > 1) || kinds.every((kind) => /^\p{L}$/u.test(kind));
  return areKinds && kinds.every((kind) => kind.length <= valueLengthMax && !isDay(kind));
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
function namesSides({ style }: Sheet, { column, isMemo, values }: Watched): boolean {
  if (values.size < 2 || values.size > valuesMax) return false;
  const isKnown = (word: string): boolean => likelyDirection(word) !== undefined || hints.title.test(signOf(word));
  // One memo such as "Deposit" is ordinary among takings.
  if (isMemo) return [...values.keys()].filter((value) => value.length > 1 && isKnown(value)).length > 1;
  const words = normalTitle(column.title, style.currency).split(" ");
  const isTitled = words.every(isKnown) || words.some((word) => word.length > 2 && isKnown(word));
  return isTitled || values.keys().some((value) => isKnown(value) && (values.size === 2 || value.length > 1));
}
