/** The second pass over a file: makes a posting of each reference's rows, and checks it as `std/books` would. */
import { readAmount, showAmount } from "../../../sdk/decimals.ts";
import { flawOfName, limits } from "../limits.ts";
import { readDecimal, sideOf, signOf, whyNoAmount } from "./amounts.ts";
import { readDay, whyNoDay } from "./dates.ts";
import { addMistake, quoted } from "./mistakes.ts";
import type { Role } from "./roles.ts";
import type { Notation, Sheet } from "./stage-rows.ts";
import type { StagedRow } from "./staging.ts";

export type Checking = Sheet & Notation & { readonly decimals: number; readonly keepsReferences: boolean };

/** The sum of the debits lets an accountant compare the file with its source. */
export type Totals = { postings: number; debits: bigint; firstDay: string; lastDay: string };

type Leg = { readonly account: string; readonly units: bigint };

class Wrong extends Error {
  readonly row: StagedRow;
  readonly role: Role;

  constructor(row: StagedRow, role: Role, text: string) {
    super(text);
    this.row = row;
    this.role = role;
  }
}

/** Stages the postings that are right, and reports the first mistake of each row and of each posting. */
export function checkPostings(checking: Checking): Totals {
  const totals = { postings: 0, debits: 0n, firstDay: "9999", lastDay: "" };
  const readers = readersOf(checking);
  for (const rows of groupsOf(checking.staging.rows())) {
    const read = rows.map((row) => reported(checking, () => readers.row(row)));
    if (!read.every((one) => one !== undefined)) continue;
    const posting = reported(checking, () => postingOf(checking, read));
    if (posting === undefined) continue;
    const { legs, day } = posting;
    const shown = legs.map(({ account, units }) => ({ account, amount: showAmount(units, checking.decimals) }));
    checking.staging.addPosting({ ...posting, legs: shown });
    totals.postings++;
    totals.debits += sumOf(legs.filter(({ units }) => units > 0n));
    if (day < totals.firstDay) totals.firstDay = day;
    if (day > totals.lastDay) totals.lastDay = day;
  }
  return totals;
}

/** A group ends one row after the limit of legs, which is enough to refuse it. */
function* groupsOf(rows: Iterable<StagedRow>): Generator<readonly StagedRow[]> {
  let group: StagedRow[] = [];
  for (const row of rows) {
    if (group.length > 0 && group[0]?.ref !== row.ref) {
      yield group;
      group = [];
    }
    if (group.length <= limits.legs) group.push(row);
  }
  if (group.length > 0) yield group;
}

function reported<T>({ mistakes, columns }: Checking, read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof Wrong)) throw error;
    const column = columns[error.role] ?? columns.debit;
    addMistake(mistakes, { line: error.row.line, column, text: error.message });
    return undefined;
  }
}

function sumOf(legs: readonly Leg[]): bigint {
  return legs.reduce((sum, { units }) => sum + units, 0n);
}

/** Names that people would take for the same account have the same key. */
export function spellingKey(name: string): string {
  return name
    .normalize("NFKC")
    .toLowerCase()
    .replaceAll(/\p{Cf}/gu, "")
    .replaceAll(/\s+/g, " ")
    .replaceAll(/ ?: ?/g, ":");
}

type ReadRow = { readonly row: StagedRow; readonly day: string | undefined; readonly legs: readonly Leg[] };

/** Names that were checked and stay in memory: far more than a chart of accounts has. */
const namesCachedMax = 10_000;

function readersOf(checking: Checking): { readonly row: (row: StagedRow) => ReadRow } {
  const { order, style, staging } = checking;
  const checkedNames = new Set<string>();
  const accountOf = (row: StagedRow, role: Role): string => {
    const name = row.cells[role] ?? "";
    if (checkedNames.has(name)) return name;
    if (name === "")
      throw new Wrong(row, role, "the account is empty; fill it in, or delete the row if it has totals or remarks");
    const flaw = flawOfName(name);
    if (flaw !== undefined) throw new Wrong(row, role, `the account ${quoted(name)} ${flaw}`);
    const first = staging.firstSpelling(spellingKey(name), name, false);
    if (first !== name)
      throw new Wrong(
        row,
        role,
        `${quoted(name)} differs from the account ${quoted(first)} only in case or spaces; use one spelling`,
      );
    if (checkedNames.size < namesCachedMax) checkedNames.add(name);
    return name;
  };
  let last: { readonly date: string; readonly day: string | undefined } = { date: "", day: undefined };
  return {
    row: (row) => {
      const { date = "", currency = "", account } = row.cells;
      if (date !== last.date) last = { date, day: readDay(date, order) };
      if (date !== "" && last.day === undefined) throw new Wrong(row, "date", whyNoDay(date, order));
      if (currency !== "" && !style.currency.signs.has(signOf(currency)))
        throw new Wrong(
          row,
          "currency",
          `the book is in ${style.currency.code}, not ${quoted(currency)}; use a book for each currency`,
        );
      const [first, second] =
        account === undefined ? [accountOf(row, "to"), accountOf(row, "from")] : [accountOf(row, "account")];
      const units = unitsOfRow(checking, row);
      return {
        row,
        day: last.day,
        legs: [{ account: first, units }, ...(second === undefined ? [] : [{ account: second, units: -units }])],
      };
    },
  };
}

function unitsOfRow(checking: Checking, row: StagedRow): bigint {
  const { amount, side, debit = "", credit = "" } = row.cells;
  if (amount === undefined) {
    if (debit === "" && credit === "")
      throw new Wrong(row, "debit", "debit and credit are both empty; fill in one of them");
    // The accounting format of spreadsheets shows 0 as a dash.
    const isBlank = (cell: string): boolean => cell === "" || /^[\p{Sc}\s]*\p{Pd}[\p{Sc}\s]*$/u.test(cell);
    return (
      (isBlank(debit) ? 0n : unitsOf(checking, row, "debit")) -
      (isBlank(credit) ? 0n : unitsOf(checking, row, "credit"))
    );
  }
  const units = unitsOf(checking, row, "amount");
  if (side === undefined) return units;
  const sign = sideOf(side);
  if (sign === undefined) throw new Wrong(row, "side", `${quoted(side)} is not a side; write D or C`);
  return BigInt(sign) * units;
}

function unitsOf({ mark, style, decimals }: Checking, row: StagedRow, role: Role): bigint {
  const cell = row.cells[role] ?? "";
  if (cell === "") throw new Wrong(row, role, "the amount is empty; fill it in");
  const decimal = readDecimal(cell, mark, style);
  if (decimal === undefined) throw new Wrong(row, role, whyNoAmount(cell, mark, style));
  if (decimal.search(/\.|$/) + decimals > limits.digits + (decimal.startsWith("-") ? 1 : 0))
    throw new Wrong(row, role, `${quoted(cell)} has more than ${limits.digits} digits with its decimals; correct it`);
  const units = readAmount(decimal, decimals);
  if (units === undefined)
    throw new Wrong(
      row,
      role,
      `${quoted(cell)} has more decimals than the book's ${decimals}; round it in the spreadsheet`,
    );
  return units;
}

/** Such as 1.23E+11, 1001.0 and 1,001. The book may have the same posting under its true reference, and would then get it twice. */
const reformatted = /^(\d([.,]\d+)?E\+\d+|\d+[.,]00?|[1-9]\d{0,2}([.,\s'’]\d{3})+)$/;

function postingOf(checking: Checking, read: readonly ReadRow[]) {
  const [head, second] = read;
  if (head === undefined) throw new Error("assert: a reference has a row");
  const { row } = head;
  const { ref, line } = row;
  const flaw =
    reformatted.test(ref) && !checking.keepsReferences
      ? "looks like a number that a spreadsheet has reformatted; format the column as text, or add --keep-references"
      : flawOfName(ref);
  if (flaw !== undefined) throw new Wrong(row, "reference", `the reference ${quoted(ref)} ${flaw}`);
  if (row.cells.account === undefined && second !== undefined)
    throw new Wrong(
      second.row,
      "reference",
      `line ${line} has the reference ${quoted(ref)} too; each payment needs its own`,
    );
  checkGrouping(read);
  const dated = read.find((one) => one.day !== undefined);
  if (dated?.day === undefined)
    throw new Wrong(row, "date", "the date is empty; fill it in, or delete the row if it has totals");
  const { day } = dated;
  const other = read.find((one) => (one.day ?? day) !== day);
  if (other !== undefined)
    throw new Wrong(
      other.row,
      "date",
      `${quoted(ref)} has the day ${day} in line ${dated.row.line}; a reference has one day, so correct the date or the reference`,
    );
  const legs = read.flatMap((one) => one.legs);
  if (legs.length > limits.legs || Buffer.byteLength(legs.map(({ account }) => account).join("")) > limits.namesBytes)
    throw new Wrong(
      row,
      "reference",
      `${quoted(ref)} has more than ${limits.legs} legs, or ${limits.namesBytes} bytes of account names; split it`,
    );
  if (legs.length === 1)
    throw new Wrong(
      row,
      "reference",
      `${quoted(ref)} has only this leg; add the opposite one, or correct the reference`,
    );
  if (sumOf(legs) !== 0n) {
    const lines = `${read
      .slice(0, 8)
      .map((one) => one.row.line)
      .join(", ")}${read.length > 8 ? ", …" : ""}`;
    const sum = showAmount(sumOf(legs), checking.decimals);
    throw new Wrong(
      row,
      "amount",
      `the legs of ${quoted(ref)} in lines ${lines} add up to ${sum}; correct them so that they add up to 0`,
    );
  }
  const memo = [...new Set(read.map((one) => one.row.cells.memo ?? ""))].filter((one) => one !== "").join("; ");
  if (Buffer.byteLength(memo) > limits.memoBytes)
    throw new Wrong(row, "memo", `the memo of ${quoted(ref)} is longer than ${limits.memoBytes} bytes; shorten it`);
  return { line, ref, day, memo, legs };
}

/** A posting that is complete must not absorb later rows: they may be totals, or the same posting from an overlapping export. */
function checkGrouping(read: readonly ReadRow[]): void {
  let sum = 0n;
  const accounts = new Set<string>();
  for (const [i, { row, legs }] of read.entries()) {
    const first = read[0]?.row ?? row;
    if (
      sum === 0n &&
      accounts.size > 1 &&
      row.isContinued &&
      (row.cells.date !== "" || legs[0]?.units === 0n || i === read.length - 1)
    )
      throw new Wrong(row, "reference", "the reference is empty; fill it in, or delete the row if it has totals");
    if (sum === 0n && accounts.size > 1 && row.stretch !== first.stretch && read[i - 1]?.row.stretch === first.stretch)
      throw new Wrong(
        row,
        "reference",
        `${quoted(row.ref)} is already complete from line ${first.line} on; delete the repeat, or give it its own reference`,
      );
    sum += sumOf(legs);
    for (const { account } of legs) accounts.add(account);
  }
}
