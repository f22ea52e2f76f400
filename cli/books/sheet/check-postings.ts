/** The second pass over a file: makes a posting of each reference's rows, and checks it as `std/books` would. */
import { isDeepStrictEqual } from "node:util";
import { showAmount } from "../../../sdk/decimals.ts";
import { flawOfName } from "../limits.ts";
import { datedReference, derivedStem, isSamePosting, spellingKey } from "../references.ts";
import {
  type BankRow,
  bankRowOf,
  checkBankRows,
  isEmptyBalance,
  postedReader,
  type RunningBalance,
} from "./bank-rows.ts";
import { hasFreeText } from "./columns.ts";
import { isDay } from "./dates.ts";
import { addMistake, quoted } from "./mistakes.ts";
import { type Checking, type ReadRow, rowReader, sumOf, Wrong } from "./read-row.ts";
import { type Entry, partsOf } from "./split-entry.ts";
import type { CheckedPosting, StagedRow, Staging } from "./staging.ts";

/** The sum of the debits lets an accountant compare the file with its source. */
export type Totals = {
  postings: number;
  debits: bigint;
  firstDay: string;
  lastDay: string;
  balance: RunningBalance | undefined;
  /** By the rows' lines: the days on which the bank has posted them, if a card's statement has such a column. */
  postedOn: ReadonlyMap<number, string>;
};

/** The rows of one reference are in memory together. A detailed opening entry has a few thousand. */
const entryRowsMax = 50_000;

/** Stages the postings that are right, and reports the first mistake of each row and of each posting. */
export function checkPostings(checking: Checking): Totals {
  const totals = { postings: 0, debits: 0n, firstDay: "9999", lastDay: "", postedOn: new Map<number, string>() };
  const readPosted = postedReader(checking);
  const bankRows: BankRow[] = [];
  const readRow = rowReader(checking);
  for (const rows of groupsOf(checking.staging.rows())) {
    const read = rows.map((row) => reported(checking, () => readRow(row)));
    if (!read.every((one) => one !== undefined)) continue;
    reported(checking, () => {
      const entry = entryOf(checking, read);
      if (checking.options.account !== undefined) {
        const own = read.map((row) => bankRowOf(checking, row, entry.dated.day));
        bankRows.push(...own);
        if (own.every(isEmptyBalance)) return;
        const posted = readPosted(entry.head);
        if (posted !== undefined) totals.postedOn.set(entry.head.line, posted);
      }
      for (const { ref, day, memo, legs } of partsOf(entry, checking.options.split)) {
        const shown = legs.map(({ account, units }) => ({ account, amount: showAmount(units, checking.decimals) }));
        stage(checking, entry.head, { line: entry.head.line, ref, day, memo, legs: shown });
        totals.postings++;
        if (day < totals.firstDay) totals.firstDay = day;
        if (day > totals.lastDay) totals.lastDay = day;
      }
      for (const { legs } of read) totals.debits += sumOf(legs.filter(({ units }) => units > 0n));
    });
  }
  const isWhole = bankRows.length > 0 && checking.mistakes.count === 0;
  return { ...totals, balance: isWhole ? checkBankRows(checking, bankRows) : undefined };
}

const repeatRemedy =
  "delete the repeat if it comes from an overlapping export. If it really happened twice, add --allow-repeats";

function stage({ staging, options, writer, columns }: Checking, row: StagedRow, posting: CheckedPosting): void {
  const { ref } = posting;
  if (staging.hasPosting(ref))
    throw new Wrong(
      row,
      "reference",
      `${quoted(ref)} is also the reference of a part of a split entry; change one of them`,
    );
  const alike = staging.addPosting(posting);
  if (alike === undefined || options.allowRepeats || writer !== undefined || columns.reference === undefined) return;
  if (isSamePosting(alike, posting))
    throw new Wrong(
      row,
      "reference",
      `${quoted(ref)} repeats ${quoted(alike.ref)} of line ${alike.line}; ${repeatRemedy}`,
    );
}

/** A group ends one row after the limit, which is enough to refuse it. */
function* groupsOf(rows: Iterable<StagedRow>): Generator<readonly StagedRow[]> {
  let group: StagedRow[] = [];
  for (const row of rows) {
    if (group.length > 0 && group[0]?.ref !== row.ref) {
      yield group;
      group = [];
    }
    if (group.length <= entryRowsMax) group.push(row);
  }
  if (group.length > 0) yield group;
}

function reported<T>({ mistakes, columns }: Checking, read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof Wrong)) throw error;
    const column = columns[error.role] ?? columns.debit ?? columns.amount;
    addMistake(mistakes, { line: error.row.line, column, text: error.message, proposal: error.proposal });
    return undefined;
  }
}

/** Such as 1.23E+11, 1001.0 and 1,001. The book may have the same posting under its true reference, and would then get it twice. */
const reformatted = /^(\d([.,]\d+)?E\+\d+|\d+[.,]00?|[1-9]\d{0,2}([.,\s'’]\d{3})+)$/;

/** Equal rows of one day are numbered, so they stay two payments, and get the same references in each export of that day. */
function referenceOf(checking: Checking, { row, legs }: ReadRow, day: string): string {
  const { columns, options, staging, writer } = checking;
  const { prefix = "", keepReferences, allowRepeats, account } = options;
  if (columns.reference !== undefined && !hasFreeText(checking)) {
    if (keepReferences || writer === "export" || !reformatted.test(row.ref)) return prefix + row.ref;
    const flaw =
      "looks like a number that a spreadsheet has reformatted; format the column as text, or add --keep-references";
    throw new Wrong(row, "reference", `the reference ${quoted(row.ref)} ${flaw}`);
  }
  // A row is still the same payment with another counterpart, or with its memo's columns in another order.
  const own = legs.slice(0, account === undefined ? 2 : 1).flatMap((leg) => [leg.account, String(leg.units)]);
  const stem = derivedStem(day, [
    ...own,
    ...spellingKey(row.cells.memo ?? "")
      .split("; ")
      .sort(),
  ]);
  const { reference = "" } = row.cells;
  const text = reference !== "" && flawOfName(prefix + reference) === undefined ? prefix + reference : "";
  const { count, first } = countRepeats(checking, stem + text, day, row);
  if (first !== undefined && !allowRepeats)
    throw new Wrong(
      row,
      "date",
      `this row equals line ${first}, with other days or titles between them; ${repeatRemedy}`,
    );
  if (text === "") return `${prefix}${stem}${count}`;
  return staging.hasPosting(text)
    ? datedReference(text, day, staging.countEqual(`${day} ${text}`, day, row).count)
    : text;
}

/** Like `countEqual`, but rows that differ in a further date, such as the day of posting, are no repeats. An empty cell shows no difference. */
function countRepeats(
  { staging }: Checking,
  contents: string,
  day: string,
  row: StagedRow,
): ReturnType<Staging["countEqual"]> {
  const equal = staging.countEqual(contents, day, row);
  const dates = row.unused?.map((cell) => (isDay(cell) ? cell : "")) ?? [];
  if (dates.every((date) => date === "")) return equal;
  const filledAlike = staging.countEqual(`${contents}\nfilled ${dates.map((date) => date !== "")}`, day, row);
  const datedAlike = staging.countEqual(`${contents}\ndated ${dates}`, day, row);
  return filledAlike.count === equal.count ? { ...datedAlike, count: equal.count } : equal;
}

function entryOf(checking: Checking, read: readonly ReadRow[]): Entry {
  const [head, second] = read;
  if (head === undefined) throw new Error("assert: a reference has a row");
  const { row } = head;
  if (row.cells.account === undefined && second !== undefined) {
    const isRepeat = isDeepStrictEqual(second.row.cells, row.cells);
    const remedy = isRepeat
      ? "delete the repeat"
      : "if this column does not identify payments, add --derive-references";
    throw new Wrong(
      second.row,
      "reference",
      `line ${row.line} has the reference ${quoted(row.ref)} too, and each payment needs its own; ${remedy}`,
      isRepeat ? undefined : { deriveReferences: true },
    );
  }
  if (read.length > entryRowsMax)
    throw new Wrong(
      row,
      "reference",
      `${quoted(row.ref)} has more than ${entryRowsMax} rows; give them several references`,
    );
  checkGrouping(read);
  if (!checking.options.allowRepeats && checking.writer === undefined) checkRepeats(read);
  const dated = read.find((one) => one.day !== undefined);
  if (dated?.day === undefined)
    throw new Wrong(row, "date", "the date is empty; fill it in, or delete the row if it has totals");
  const ref = referenceOf(checking, head, dated.day);
  const flaw = flawOfName(ref);
  if (flaw !== undefined) {
    const canDerive = row.cells.account === undefined && row.cells.reference !== undefined;
    const text = `the reference ${quoted(ref)} ${flaw}${canDerive ? ", or add --derive-references" : ""}`;
    throw new Wrong(row, "reference", text, canDerive ? { deriveReferences: true } : undefined);
  }
  const legs = read.flatMap((one) => one.legs);
  if (legs.length === 1)
    throw new Wrong(
      row,
      "reference",
      `${quoted(ref)} has only this leg; add the opposite one, or correct the reference. For a row for each payment, name its accounts with --column to=TITLE --column from=TITLE, or with --account`,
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
  return { ref, head: row, dated: { line: dated.row.line, day: dated.day }, rows: read };
}

/** Two copies of a posting add up to 0 too, and sorting or joining can make them adjacent. Some equal legs are no sign of that. */
function checkRepeats(read: readonly ReadRow[]): void {
  if (read.length < 4 || read.every(({ legs }) => legs[0]?.account === read[0]?.legs[0]?.account)) return;
  const copies = [
    ...Map.groupBy(
      read,
      ({ day, legs: [leg], row }) => `${day} ${leg?.units} ${leg?.account}\n${row.cells.memo}`,
    ).values(),
  ];
  const divisor = (a: number, b: number): number => (b === 0 ? a : divisor(b, a % b));
  const [first, repeat] = copies[0] ?? [];
  if (repeat !== undefined && copies.reduce((all, { length }) => divisor(all, length), 0) > 1)
    throw new Wrong(
      repeat.row,
      "reference",
      `each row of ${quoted(repeat.row.ref)} from line ${first?.row.line} on occurs again; ${repeatRemedy}`,
    );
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
        `${quoted(row.ref)} is already complete from line ${first.line} on; delete the repeat. If the numbers start again in each journal or year, add that column, as in --column reference=Journal+Number`,
      );
    sum += sumOf(legs);
    for (const { account } of legs) accounts.add(account);
  }
}
