/**
 * Computes balances, statements and postings from the state and from `books.sqlite`, both as of one log index.
 *
 * Rule  a balance on a day is the state's balance less the lines of later days, so it needs no entry that has only earlier lines
 * Rule  the file's totals are compared with the state's before they are used
 */
import { crc32 } from "node:zlib";
import { type Span, spansText } from "../../../cluster/replica/spans.ts";
import { showAmount } from "../../../sdk/decimals.ts";
import type { Balances, Book, FoundPosting, JournalPosting, Statement, UsedReference } from "../../../sdk/types.ts";
import { eachInSlices, inSlices } from "../../in-slices.ts";
import { pageBytesMax } from "../../limits.ts";
import {
  accountOf,
  type BooksFile,
  bookIdOf,
  DamagedBooks,
  entryOfReference,
  type Line,
  linesOf,
  monthsOf,
  postingAt,
  postingsAfter,
  reversalsOf,
  sumOf,
  type Total,
} from "./books-file.ts";
import { firstDay, firstDayOf, lastDay, monthOf, type Period, textOfDay, textsOfPeriod } from "./days.ts";
import { keyOfBook, type Posting } from "./read-outcome.ts";
import { type AccountRow, Refusal, readAccounts, readDebitable, readReference, type StateAt } from "./read-state.ts";

/** The file has the postings of the entries from `first` to `at`, and of earlier ones unless they are `lacked`. */
export type Source = StateAt & {
  readonly book: Book;
  readonly file: BooksFile;
  readonly first: number;
  readonly lacked: readonly Span[];
};

type History = AccountRow & {
  readonly id: number;
  readonly months: ReturnType<typeof monthsOf>;
  /** The latest day of the lines that the file lacks; `-Infinity` if it has all. */
  readonly lacksUpTo: number;
};

/** No row of the file has this id. */
const absent = 0;

export function idOfBook({ file, book }: Source): number {
  return bookIdOf(file, keyOfBook(book.name, book.keeper)) ?? absent;
}

export function historyOf(source: Source, row: AccountRow): History {
  const { id = absent, earlier = row.latest } = accountOf(source.file, idOfBook(source), row.name) ?? {};
  const months = monthsOf(source.file, id);
  const { amount, legs } = sumOf(months);
  if (legs === row.legs && amount === row.balance) return { ...row, id, months, lacksUpTo: Number.NEGATIVE_INFINITY };
  if (legs < row.legs && source.first > 1) return { ...row, id, months, lacksUpTo: Math.min(earlier, row.latest) };
  throw new DamagedBooks("the lines of an account do not add up to its balance");
}

export function requireLinesAfter({ first, lacked }: Source, { name, lacksUpTo }: History, day: number): void {
  if (lacksUpTo <= day) return;
  const lack = `this gateway lacks ${spansText(lacked)}, and with them lines of ${JSON.stringify(name)}`;
  const later = lacksUpTo < lastDay ? ` up to ${textOfDay(lacksUpTo)}; ask for later days, or` : ";";
  throw new Refusal("gone", `${lack}${later} add archives or backups with juno gateway import`, { first });
}

/** At the end of the day. */
async function balanceOn(source: Source, history: History, day: number): Promise<bigint> {
  requireLinesAfter(source, history, day);
  if (day >= history.latest) return history.balance;
  const month = monthOf(day + 1);
  const start = firstDayOf(month);
  const later = sumOf(history.months.filter((one) => one.month >= month)).amount;
  if (day + 1 === start) return history.balance - later;
  let [upToDay, whole]: [bigint, Total] = [0n, sumOf([])];
  const lines = linesOf(source.file, history.id, { day: start, entry: 0 }, firstDayOf(month + 1) - 1);
  await eachInSlices(lines, (line) => {
    whole = sumOf([whole, line]);
    if (line.day <= day) upToDay += line.amount;
  });
  if (whole.legs !== sumOf(history.months.filter((one) => one.month === month)).legs)
    throw new DamagedBooks("lines of a month are missing");
  return history.balance - later + upToDay;
}

/** For a search in any case. */
export function fold(text: string): string {
  return text.normalize("NFC").toLowerCase();
}

/** For a period, `balance` is the closing one. */
type Figures = { readonly balance: bigint; readonly opening?: bigint; readonly debits?: bigint };

/** The postings that a report as of an earlier index leaves out. */
export function laterPostings(source: Source, upTo: number): Iterable<Posting> {
  const { first, lacked } = source;
  if (upTo < source.at && lacked.some(({ last }) => last > upTo))
    throw new Refusal("gone", `upTo: this gateway lacks ${spansText(lacked)}; give a later index`, { first });
  return postingsAfter(source.file, idOfBook(source), upTo);
}

/** The share of an account's figures for a period that comes from later postings. `legs` counts those of all days. */
type Later = Required<Figures> & { readonly legs: number };

const nothingLater: Later = { balance: 0n, opening: 0n, debits: 0n, legs: 0 };

/** By account. */
export async function laterFigures(
  source: Source,
  upTo: number,
  { from = firstDay, to = lastDay }: Period,
): Promise<ReadonlyMap<string, Later>> {
  const sums = new Map<string, Later>();
  await eachInSlices(laterPostings(source, upTo), ({ day, legs }) => {
    for (const [name, text] of legs) {
      const sum = sums.get(name) ?? nothingLater;
      const units = day <= to ? BigInt(text) : 0n;
      sums.set(name, {
        balance: sum.balance + units,
        opening: sum.opening + (day < from ? units : 0n),
        debits: sum.debits + (day >= from && units > 0n ? units : 0n),
        legs: sum.legs + 1,
      });
    }
  });
  return sums;
}

/** The part of an account's turnover that is reversed postings and their reversals. */
type Undone = { readonly debits: bigint; readonly credits: bigint };

const nothingUndone: Undone = { debits: 0n, credits: 0n };

/** By the keys of `keyOfAccount`. The reversal of a reversal brings a posting back, so it counts as ordinary turnover. */
export async function undoneTurnover(
  source: Source,
  { from = firstDay, to = lastDay }: Period,
  depth: number | undefined,
  upTo: number,
): Promise<ReadonlyMap<string, Undone>> {
  const { file } = source;
  const book = idOfBook(source);
  const sums = new Map<string, Undone>();
  const cancelling = new Set<string | null>();
  await eachInSlices(reversalsOf(file, book), (reversal) => {
    if (upTo < source.at && (entryOfReference(file, book, reversal.ref) ?? 0) > upTo) return;
    if (cancelling.delete(reversal.reverses)) return;
    cancelling.add(reversal.ref);
    const entry = entryOfReference(file, book, reversal.reverses ?? "");
    const pair = entry === undefined ? [reversal] : [reversal, postingAt(file, entry)];
    for (const [name, text] of pair.filter(({ day }) => from <= day && day <= to).flatMap(({ legs }) => legs)) {
      const key = keyOfAccount(name, depth);
      const { debits, credits } = sums.get(key) ?? nothingUndone;
      const units = BigInt(text);
      sums.set(key, units > 0n ? { debits: debits + units, credits } : { debits, credits: credits + units });
    }
  });
  return sums;
}

/** Joined by the lowest character, which gives the order of a tree. */
function keyOfAccount(name: string, depth: number | undefined): string {
  return name.split(":", depth).join("\0");
}

export type BalanceRequest = {
  readonly undone?: ReadonlyMap<string, Undone>;
  readonly depth: number | undefined;
  readonly search: string;
  /** Is taken off the figures. */
  readonly later?: ReadonlyMap<string, Later>;
  /** Default: the balance in the state. */
  readonly figuresOf?: (row: AccountRow) => Promise<Figures>;
};

/** Sorted by name, each account before its sub-accounts. */
export async function readBalances(
  source: StateAt,
  book: Book,
  { depth, search, figuresOf, undone, later }: BalanceRequest,
): Promise<Balances["balances"]> {
  const show = (units: bigint): string => showAmount(units, book.decimals);
  const showUndone = (part: Undone | undefined) =>
    part && { undoneDebits: show(part.debits), undoneCredits: show(part.credits) };
  const debitable = await readDebitable(source, book);
  const sums = new Map<string, Figures & { readonly row: AccountRow }>();
  for await (const row of inSlices(await readAccounts(source, book))) {
    const key = keyOfAccount(row.name, depth);
    if (!fold(key.replaceAll("\0", ":")).includes(fold(search))) continue;
    const less = later?.get(row.name) ?? nothingLater;
    if (less.legs > 0 && less.legs === row.legs) continue;
    const { balance, opening, debits = 0n }: Figures = (await figuresOf?.(row)) ?? row;
    const sum = { balance: 0n, opening: 0n, debits: 0n, ...sums.get(key) };
    const turnover = opening !== undefined && {
      opening: sum.opening + opening - less.opening,
      debits: sum.debits + debits - less.debits,
    };
    sums.set(key, { balance: sum.balance + balance - less.balance, ...turnover, row });
  }
  return [...sums]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, { balance, opening, debits = 0n, row }]) => ({
      account: key.replaceAll("\0", ":"),
      ...(opening !== undefined && {
        opening: show(opening),
        debits: show(debits),
        credits: show(balance - opening - debits),
      }),
      ...showUndone(undone?.get(key)),
      balance: show(balance),
      ...(depth === undefined && { owner: row.owner }),
      ...(depth === undefined && debitable.has(row.name) && { allowsDebits: true }),
      ...(depth === undefined && row.floor !== undefined && { floor: show(row.floor) }),
    }));
}

export async function accountBalanceOn(source: Source, row: AccountRow, day: number): Promise<bigint> {
  return day >= row.latest ? row.balance : balanceOn(source, historyOf(source, row), day);
}

/** An account's opening balance, debits and closing balance. It reads the lines of the period's months. */
export async function accountTurnover(
  source: Source,
  row: AccountRow,
  { from = firstDay, to = lastDay }: Period,
): Promise<Figures> {
  if (from > row.latest) return { balance: row.balance, opening: row.balance };
  const history = historyOf(source, row);
  const [opening, balance] = [await balanceOn(source, history, from - 1), await balanceOn(source, history, to)];
  const [first, last] = [monthOf(from), monthOf(to)];
  let [debits, legsLeft] = [0n, sumOf(history.months.filter(({ month }) => first <= month && month <= last)).legs];
  const lines = linesOf(source.file, history.id, { day: firstDayOf(first), entry: 0 }, firstDayOf(last + 1) - 1);
  await eachInSlices(lines, ({ day, entry, amount, legs }) => {
    legsLeft -= legs;
    if (day < from || day > to) return;
    // A posting can both debit and credit one account.
    const own = legs === 1 ? undefined : postingAt(source.file, entry).legs.filter(([name]) => name === row.name);
    for (const units of own?.map(([, text]) => BigInt(text)) ?? [amount]) if (units > 0n) debits += units;
  });
  if (legsLeft !== 0) throw new DamagedBooks("lines of a month are missing");
  return { balance, opening, debits };
}

export type StatementRequest = {
  readonly account: string;
  readonly from: number | undefined;
  readonly to: number | undefined;
  readonly limit: number;
  readonly upTo?: number | undefined;
  /** The `next` of the page before. */
  readonly after: string | undefined;
};

/** Where a page ended. Postings never change, so later pages only have to skip the entries after `index`. */
type Cursor = Pick<Line, "day" | "entry"> & {
  readonly index: number;
  readonly opening: bigint;
  readonly closing: bigint;
  readonly balance: bigint;
};

export const cursorForm: RegExp = /^\d{1,15}(_-?\d{1,60}){6}$/;

/** The index of the statement that a cursor belongs to. */
export function indexOfCursor(after: string | undefined): number {
  return Number.parseInt(after ?? "0", 10);
}

/** It ends in a checksum of the request, so that it cannot continue another statement by mistake. */
function textOfCursor({ book }: Source, { account, from, to }: StatementRequest, cursor: Cursor): string {
  const text = [cursor.index, cursor.day, cursor.entry, cursor.opening, cursor.closing, cursor.balance].join("_");
  return `${text}_${crc32(JSON.stringify([text, book.name, book.keeper, account, from, to]))}`;
}

async function startOf(source: Source, history: History, request: StatementRequest): Promise<Cursor> {
  const { from = firstDay, to = lastDay, after, upTo = source.at } = request;
  if (after === undefined) {
    const less = (await laterFigures(source, upTo, request)).get(history.name) ?? nothingLater;
    const opening = (await balanceOn(source, history, from - 1)) - less.opening;
    const closing = (await balanceOn(source, history, to)) - less.balance;
    return { index: upTo, day: from, entry: 0, opening, closing, balance: opening };
  }
  requireLinesAfter(source, history, from - 1);
  const [index, day, entry, opening = 0n, closing = 0n, balance = 0n] = after.split("_").map(BigInt);
  const cursor = { index: Number(index), day: Number(day), entry: Number(entry), opening, closing, balance };
  if (textOfCursor(source, request, cursor) === after) return cursor;
  throw new Refusal("malformed", "after: it belongs to another book, account or period");
}

export async function readStatement(source: Source, request: StatementRequest): Promise<Statement> {
  const { book, file } = source;
  const { account, to, limit } = request;
  const [row] = await readAccounts(source, book, account);
  if (row === undefined)
    throw new Refusal("not-found", `the book ${JSON.stringify(book.name)} has no account ${JSON.stringify(account)}`);
  const history = historyOf(source, row);
  let cursor = await startOf(source, history, request);
  const { index, opening, closing } = cursor;
  const show = (units: bigint): string => showAmount(units, book.decimals);
  const lines: Statement["lines"][number][] = [];
  let [characters, hasMore] = [0, false];
  for await (const { day, entry } of inSlices(linesOf(file, history.id, cursor, to ?? lastDay))) {
    if (entry > index) continue;
    hasMore = lines.length >= limit || characters > pageBytesMax;
    if (hasMore) break;
    const { ref, memo, legs, signers } = postingAt(file, entry);
    const others = [...new Set(legs.map(([name]) => name))].filter((name) => name !== account);
    for (const [, units] of legs.filter(([name]) => name === account)) {
      const amount = BigInt(units);
      cursor = { ...cursor, day, entry, balance: cursor.balance + amount };
      lines.push({
        index: entry,
        day: textOfDay(day),
        ref,
        memo,
        others,
        ...(signers && { signers }),
        amount: show(amount),
        balance: show(cursor.balance),
      });
      characters += memo.length + others.join().length;
    }
  }
  if (!hasMore && cursor.balance !== closing) {
    const reason = "the lines of a statement do not add up to its closing balance";
    // A caller can make up a cursor, which must not cost the gateway its file.
    throw request.after === undefined ? new DamagedBooks(reason) : new Refusal("internal", reason);
  }
  const next = hasMore ? textOfCursor(source, request, cursor) : null;
  const period = textsOfPeriod(request);
  return { index, book, account, ...period, opening: show(opening), closing: show(closing), lines, next };
}

export async function readPosting(source: Source, ref: string): Promise<FoundPosting> {
  const { book, file, first } = source;
  const used = await readReference(source, book, ref);
  if (used === undefined)
    throw new Refusal("not-found", `the book ${JSON.stringify(book.name)} has no posting ${JSON.stringify(ref)}`);
  const index = entryOfReference(file, idOfBook(source), ref);
  if (index === undefined && first === 1) throw new DamagedBooks("a posting is missing");
  if (index === undefined) {
    const detail = `${JSON.stringify(ref)} was posted in ${spansText(source.lacked)}, which this gateway lacks`;
    throw new Refusal("gone", `${detail}; add archives or backups with juno gateway import`, { first });
  }
  return { ...shownPosting(book, index, postingAt(file, index)), book, ...used };
}

export function shownPosting({ decimals }: Book, index: number, posting: Posting): JournalPosting {
  const { ref, day, memo, reverses, signers } = posting;
  const legs = posting.legs.map(([account, units]) => ({ account, amount: showAmount(BigInt(units), decimals) }));
  return { index, ref, day: textOfDay(day), memo, legs, reverses, ...(signers && { signers }) };
}

/** Those of the references that the book has. The state decides that, so the answer is complete even where the file is not. */
export async function readUsedReferences(source: Source, refs: readonly string[]): Promise<UsedReference[]> {
  const { book, file } = source;
  const id = idOfBook(source);
  const found: UsedReference[] = [];
  for await (const ref of inSlices(new Set(refs))) {
    const used = await readReference(source, book, ref);
    if (used === undefined) continue;
    const index = entryOfReference(file, id, ref);
    found.push({
      ref,
      ...used,
      posting: index === undefined ? null : shownPosting(book, index, postingAt(file, index)),
    });
  }
  return found;
}
