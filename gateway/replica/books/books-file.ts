/**
 * `books.sqlite`: the postings of `std/books` by account and day, with each account's total for each month. A statement therefore costs as
 * much as its own lines, however long the book is. The file is computed from the outcomes in `results.sqlite`, and is not pruned.
 *
 * Rule  the file has all postings of the entries in its `range` and in each earlier `span`, and none after the range
 * Rule  each row ends in a checksum of its other columns, which is checked before the row is used
 */
import { rmSync } from "node:fs";
import {
  type Columns,
  type Database,
  integerOf,
  openDatabase,
  plain,
  pragma,
  type StatementCache,
  statementOf,
  type Value,
} from "../../../ledger/sqlite.ts";
import { rowChecksum } from "../../row-checksum.ts";
import { lastDay, monthOf } from "./days.ts";
import type { PostedEntry, Posting } from "./read-outcome.ts";

/** The file contradicts its checksums, itself or the state. */
export class DamagedBooks extends Error {}

/** The first and the last entry that the file covers. */
export type Range = { readonly first: number; readonly last: number };

/** The sum and the number of some legs. */
export type Total = { readonly amount: bigint; readonly legs: number };

/** All legs of one posting in one account. */
export type Line = Total & { readonly day: number; readonly entry: number };

export type BooksFile = Disposable & StatementCache;

/** A file of another version or cluster is computed again. */
const formatVersion = 1;

/** `earlier` is no earlier than the account's lines before the range; `lastDay` if nothing more is known. */
const schema = `CREATE TABLE range (cluster TEXT PRIMARY KEY, first INTEGER, last INTEGER, sum INTEGER) STRICT;
CREATE TABLE book (id INTEGER PRIMARY KEY, key TEXT UNIQUE, sum INTEGER) STRICT;
CREATE TABLE account (id INTEGER PRIMARY KEY, book INTEGER, name TEXT, earlier INTEGER, sum INTEGER, UNIQUE (book, name)) STRICT;
CREATE TABLE posting (entry INTEGER PRIMARY KEY, book INTEGER, ref TEXT, body TEXT, sum INTEGER, UNIQUE (book, ref)) STRICT;
CREATE TABLE line (
  account INTEGER, day INTEGER, entry INTEGER, amount TEXT, legs INTEGER, sum INTEGER, PRIMARY KEY (account, day, entry)
) STRICT, WITHOUT ROWID;
CREATE TABLE month (
  account INTEGER, month INTEGER, amount TEXT, legs INTEGER, sum INTEGER, PRIMARY KEY (account, month)
) STRICT, WITHOUT ROWID`;

/** Older files of the same format lack this index. */
const journalIndex = "CREATE INDEX IF NOT EXISTS posting_by_day ON posting (book, body ->> 'day')";

const isReversal = "body ->> 'reverses' IS NOT NULL";
const reversalIndex = `CREATE INDEX IF NOT EXISTS reversal ON posting (book) WHERE ${isReversal}`;

const spanTable = "CREATE TABLE IF NOT EXISTS span (first INTEGER PRIMARY KEY, last INTEGER, sum INTEGER) STRICT";

function fileOf(db: Database): BooksFile {
  return { db, statements: new Map(), [Symbol.dispose]: () => db.close() };
}

/** Creates the file if there is none. Throws SQLite's errors, and `DamagedBooks`. */
export function openBooksFile(path: string): BooksFile {
  using opened = new DisposableStack();
  const file = opened.use(fileOf(openDatabase(path, "write")));
  // After a crash of the machine, lost rows are computed again.
  file.db.exec("PRAGMA synchronous = NORMAL");
  const version = integerOf(pragma(file.db, "user_version"));
  if (version === 0) file.db.exec(`BEGIN; ${schema}; PRAGMA user_version = ${formatVersion}; COMMIT`);
  else if (version !== formatVersion) throw new DamagedBooks("it is of another version");
  file.db.exec(`${journalIndex}; ${reversalIndex}; ${spanTable}`);
  opened.move();
  return file;
}

/** Shows the file as it is at the first read, whatever is written afterwards. */
export function openSnapshot(path: string): BooksFile {
  const file = fileOf(openDatabase(path, "read"));
  file.db.exec("BEGIN");
  return file;
}

export function removeBooksFile(path: string): void {
  for (const end of ["-wal", "-shm", ""]) rmSync(`${path}${end}`, { force: true });
}

function select(file: BooksFile, sql: string, ...values: readonly Value[]): Columns[] {
  const rows = statementOf(file, `SELECT * FROM ${sql}`).all(...values);
  if (!rows.every(isIntact)) throw new DamagedBooks("a checksum is wrong");
  return rows;
}

function isIntact({ sum, ...columns }: Columns): boolean {
  return plain(sum ?? null) === rowChecksum(...Object.values(columns));
}

function put(file: BooksFile, table: string, ...values: readonly Value[]): void {
  const sql = `INSERT OR REPLACE INTO ${table} VALUES (${"?, ".repeat(values.length)}?)`;
  statementOf(file, sql).run(...values, rowChecksum(...values));
}

/** Adds a row under the next free id, and returns that. */
function add(file: BooksFile, table: string, ...values: readonly Value[]): number {
  const id = Number(statementOf(file, `SELECT max(id) AS id FROM ${table}`).get()?.id ?? 0) + 1;
  put(file, table, id, ...values);
  return id;
}

/** Undefined if the file is empty, or belongs to another cluster. */
export function rangeOf(file: BooksFile, cluster: string): Range | undefined {
  const [row] = select(file, "range WHERE cluster = ?", cluster);
  return row && { first: Number(row.first), last: Number(row.last) };
}

export function bookIdOf(file: BooksFile, key: string): number | undefined {
  return integerOf(select(file, "book WHERE key = ?", key)[0]?.id);
}

export function accountOf(
  file: BooksFile,
  book: number,
  name: string,
): { readonly id: number; readonly earlier: number } | undefined {
  const [row] = select(file, "account WHERE book = ? AND name = ?", book, name);
  return row && { id: Number(row.id), earlier: Number(row.earlier) };
}

function totalOf(row: Columns | undefined): Total {
  return { amount: BigInt(String(row?.amount ?? 0)), legs: Number(row?.legs ?? 0) };
}

export function sumOf(totals: Iterable<Total>): Total {
  let [amount, legs] = [0n, 0];
  for (const one of totals) [amount, legs] = [amount + one.amount, legs + one.legs];
  return { amount, legs };
}

export function monthsOf(file: BooksFile, account: number): (Total & { readonly month: number })[] {
  return select(file, "month WHERE account = ?", account).map((row) => ({ ...totalOf(row), month: Number(row.month) }));
}

/** The lines after `after` and up to the day `to`, by day and then by entry. */
export function* linesOf(
  file: BooksFile,
  account: number,
  after: Pick<Line, "day" | "entry">,
  to: number,
): Generator<Line, void, undefined> {
  const sql = "line WHERE account = ? AND (day, entry) > (?, ?) AND day <= ? ORDER BY day, entry LIMIT 256";
  for (let last: typeof after | undefined = after; last !== undefined;) {
    const lines: Line[] = select(file, sql, account, last.day, last.entry, to).map((row) => ({
      ...totalOf(row),
      day: Number(row.day),
      entry: Number(row.entry),
    }));
    yield* lines;
    last = lines.at(-1);
  }
}

export function postingAt(file: BooksFile, entry: number): Posting {
  const [row] = select(file, "posting WHERE entry = ?", entry);
  if (row === undefined) throw new DamagedBooks(`the posting of entry ${entry} is missing`);
  return JSON.parse(String(row.body));
}

/** A book's postings after `after` and up to the day `to`, by day and then by entry. */
export function* postingsOf(
  file: BooksFile,
  book: number,
  after: Pick<Line, "day" | "entry">,
  to: number,
): Generator<Pick<PostedEntry, "entry" | "posting">, void, undefined> {
  const ofDay = "posting WHERE book = ? AND body ->> 'day' = ? AND entry > ? ORDER BY entry LIMIT 256";
  const later = "posting WHERE book = ? AND body ->> 'day' BETWEEN ? AND ? ORDER BY body ->> 'day', entry LIMIT 256";
  for (let { day, entry } = after; ;) {
    const rest = select(file, ofDay, book, day, entry);
    const rows = rest.length > 0 ? rest : select(file, later, book, day + 1, to);
    if (rows.length === 0) return;
    for (const row of rows) {
      const posting: Posting = JSON.parse(String(row.body));
      [day, entry] = [posting.day, Number(row.entry)];
      yield { entry, posting };
    }
  }
}

/** A book's postings after an entry, by entry. */
export function* postingsAfter(file: BooksFile, book: number, entry: number): Generator<Posting, void, undefined> {
  // The plus keeps SQLite from reading the whole book through one of its indexes.
  const sql = "posting WHERE +book = ? AND entry > ? ORDER BY entry LIMIT 256";
  for (let rows = select(file, sql, book, entry); rows.length > 0;) {
    for (const row of rows) yield JSON.parse(String(row.body));
    rows = select(file, sql, book, Number(rows.at(-1)?.entry));
  }
}

/** A book's reversals, by entry. */
export function* reversalsOf(file: BooksFile, book: number): Generator<Posting, void, undefined> {
  const sql = `posting INDEXED BY reversal WHERE book = ? AND ${isReversal} AND entry > ? ORDER BY entry LIMIT 256`;
  for (let after: number | undefined = 0; after !== undefined;) {
    const rows = select(file, sql, book, after);
    for (const { body } of rows) yield JSON.parse(String(body));
    after = integerOf(rows.at(-1)?.entry);
  }
}

export function entryOfReference(file: BooksFile, book: number, ref: string): number | undefined {
  return integerOf(select(file, "posting WHERE book = ? AND ref = ?", book, ref)[0]?.entry);
}

export function spansOf(file: BooksFile): Range[] {
  if (statementOf(file, "SELECT 1 FROM sqlite_schema WHERE name = 'span'").get() === undefined) return [];
  return select(file, "span").map((row) => ({ first: Number(row.first), last: Number(row.last) }));
}

/** Of all books. `isWhole` is false if a damaged one is left out. */
export function intactPostings(
  file: BooksFile,
  { first, last }: Range,
): { readonly postings: readonly PostedEntry[]; readonly isWhole: boolean } {
  const rows = statementOf(file, "SELECT * FROM posting WHERE entry BETWEEN ? AND ?").all(first, last);
  const postings = rows.filter(isIntact).flatMap((row) =>
    select(file, "book WHERE id = ?", row.book ?? null).map(({ key }) => ({
      entry: Number(row.entry),
      book: String(key),
      posting: JSON.parse(String(row.body)),
      latestBefore: () => lastDay,
    })),
  );
  return { postings, isWhole: postings.length === rows.length };
}

/** For postings that the file has, with the same legs. */
export function replacePostings(file: BooksFile, entries: readonly PostedEntry[]): void {
  file.db.exec("BEGIN");
  for (const { entry, book, posting } of entries)
    put(file, "posting", entry, bookIdOf(file, book) ?? null, posting.ref, JSON.stringify(posting));
  file.db.exec("COMMIT");
}

/** To be called before the range begins again after a gap, which may have lines of any day. */
export function forgetEarlierDays(file: BooksFile): void {
  file.db.exec("BEGIN");
  for (const { id = null, book = null, name = null } of select(file, "account"))
    put(file, "account", id, book, name, lastDay);
  file.db.exec("COMMIT");
}

/** Adds postings in one transaction, after which the file covers `range`, and `spans` if they change. With those, it may have some already. */
export function addPostings(
  file: BooksFile,
  cluster: string,
  range: Range,
  all: readonly PostedEntry[],
  spans?: readonly Range[],
): void {
  const entries =
    spans === undefined ? all : all.filter(({ entry }) => select(file, "posting WHERE entry = ?", entry).length === 0);
  file.db.exec("BEGIN");
  if (spans !== undefined) file.db.exec("DELETE FROM span");
  for (const { first, last } of spans ?? []) put(file, "span", first, last);
  for (const [key, ofBook] of Map.groupBy(entries, ({ book }) => book)) {
    const book = bookIdOf(file, key) ?? add(file, "book", key);
    for (const { entry, posting } of ofBook) put(file, "posting", entry, book, posting.ref, JSON.stringify(posting));
    const legs = ofBook.flatMap((of) => of.posting.legs.map(([name, amount]) => ({ of, name, amount })));
    for (const [name, own] of Map.groupBy(legs, (leg) => leg.name)) {
      const { id, earlier } = accountOf(file, book, name) ?? {
        id: add(file, "account", book, name, lastDay),
        earlier: lastDay,
      };
      if (earlier === lastDay && range.first > 1 && spans === undefined)
        put(file, "account", id, book, name, own[0]?.of.latestBefore(name) ?? lastDay);
      const lines = [...Map.groupBy(own, ({ of }) => of)].map(([{ entry, posting }, ofEntry]) => ({
        entry,
        day: posting.day,
        ...sumOf(ofEntry.map(totalOfLeg)),
      }));
      addLines(file, id, lines);
    }
  }
  put(file, "range", cluster, range.first, range.last);
  file.db.exec("COMMIT");
}

function totalOfLeg({ amount }: { readonly amount: string }): Total {
  return { amount: BigInt(amount), legs: 1 };
}

function addLines(file: BooksFile, account: number, lines: readonly Line[]): void {
  for (const { day, entry, amount, legs } of lines) put(file, "line", account, day, entry, String(amount), legs);
  for (const [month, ofMonth] of Map.groupBy(lines, ({ day }) => monthOf(day))) {
    const [before] = select(file, "month WHERE account = ? AND month = ?", account, month);
    const { amount, legs } = sumOf([totalOf(before), ...ofMonth]);
    put(file, "month", account, month, String(amount), legs);
  }
}
