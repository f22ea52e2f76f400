/** Reads books, accounts and references from the tables of `std/books`, as of one log index. */
import { dayMs } from "../../../hopper/core/calendar.ts";
import type { JsonRow } from "../../../hopper/json/columns.ts";
import { type JsonValue, memberOf } from "../../../hopper/json/interface.ts";
import { booksModule } from "../../../sdk/books.ts";
import type { Book } from "../../../sdk/types.ts";
import { type ProblemCode, problem } from "../../http/problems.ts";
import type { Answer } from "../../http/route.ts";
import { rowsPerPageMax } from "../../limits.ts";
import type { Replica } from "../replica.ts";
import type { Results } from "../results.ts";
import { findTable, readPage } from "../table-pages.ts";
import { textOfDay } from "./days.ts";
import { firstOpened } from "./first-book.ts";
import { justOf, keyOfBook } from "./read-outcome.ts";

/** `at` is an index that the replica has applied a moment ago. */
export type StateAt = Pick<Replica, "state"> & { readonly at: number };

type StateAndLog = StateAt & Pick<Replica, "progress"> & { readonly log: Results };

export type AccountRow = {
  readonly name: string;
  readonly owner: JsonValue;
  readonly floor: bigint | undefined;
  readonly balance: bigint;
  readonly legs: number;
  /** The latest day of its lines; `-Infinity` without any. */
  readonly latest: number;
};

/** Ends a read of the books with this answer. */
export class Refusal extends Error {
  readonly answer: Answer;

  constructor(code: ProblemCode, detail: string, more: Readonly<Record<string, unknown>> = {}) {
    super(detail);
    this.answer = problem(code, detail, more);
  }
}

async function rowsOf({ state, at }: StateAt, table: string, key: readonly unknown[]): Promise<JsonRow[]> {
  const found = findTable(state.machine.contracts, `${booksModule}.${table}`);
  if (!found.ok) throw new Refusal("not-found", found.reason);
  const rows: JsonRow[] = [];
  for (let after: string | null = ""; after !== null;) {
    const request = { key, after, limit: rowsPerPageMax };
    const page = await readPage(found.value, request, { past: state.past, at });
    // All other parts of a key are texts.
    if (!page.ok) throw new Refusal("malformed", page.reason.replace(/^key\[\d\]/, "keeper"));
    rows.push(...page.value.rows);
    after = page.value.next;
  }
  return rows;
}

/** For the tables that the module of version 0.4 lacks. */
async function rowsIfAny(source: StateAt, table: string, key: readonly unknown[]): Promise<JsonRow[]> {
  return findTable(source.state.machine.contracts, `${booksModule}.${table}`).ok ? rowsOf(source, table, key) : [];
}

/** The accounts that others may debit without their owners. */
export async function readDebitable(source: StateAt, { keeper, name }: Book): Promise<ReadonlySet<string>> {
  const rows = await rowsIfAny(source, "debitable", [{ keeper, name }]);
  return new Set(rows.flatMap(({ key, value }) => (value === true ? String(key[1]) : [])));
}

/** `key` is empty, a name, or a name and a keeper. */
export async function readBooks(source: StateAndLog, key: readonly unknown[]): Promise<Book[]> {
  const firsts = new Set(
    (await rowsIfAny(source, "firsts", key.slice(0, 1))).map((row) => keyOfBook(row.key[0], row.value)),
  );
  const books = (await rowsOf(source, "books", key)).map(({ key: [name, keeper = ""], value }): Book => {
    const closed = justOf(memberOf(value, "closed"));
    return {
      name: String(name),
      keeper,
      code: String(memberOf(value, "code")),
      decimals: Number(memberOf(value, "decimals")),
      closed: closed === undefined ? null : textOfDay(Number(closed) / dayMs),
      accounts: Number(memberOf(value, "accounts")),
      ...(firsts.has(keyOfBook(name, keeper)) && { isFirst: true }),
    };
  });
  const table = findTable(source.state.machine.contracts, `${booksModule}.books`);
  const byLog = new Set<Book | undefined>();
  for (const named of Map.groupBy(books, ({ name }) => name).values()) {
    if (!table.ok || named.length === 1 || named.some(({ isFirst }) => isFirst)) continue;
    const first = await firstOpened(source.log, table.value, named);
    if (first === undefined && source.progress().history !== undefined)
      throw new Refusal("behind", "the entries that show which book was opened first are still being fetched");
    byLog.add(first);
  }
  return books.map((book) => (byLog.has(book) ? { ...book, isFirst: true } : book));
}

/** Anyone can open a book of any name, so a name alone means the first such book, if the state or the log shows which that is. */
export async function readBook(source: StateAndLog, name: string, keeper: unknown): Promise<Book> {
  const named = await readBooks(source, keeper === undefined ? [name] : [name, keeper]);
  const first = named.filter(({ isFirst }) => isFirst);
  const [book, ...others] = first.length > 0 ? first : named;
  const shown = JSON.stringify(name);
  if (book === undefined)
    throw new Refusal("not-found", `there is no book ${shown}${keeper === undefined ? "" : " of this keeper"}`);
  if (others.length > 0)
    throw new Refusal("malformed", `${others.length + 1} keepers have a book ${shown}; name one of them as keeper`);
  return book;
}

/** All accounts of a book, or the one with this name. */
export async function readAccounts(source: StateAt, book: Book, name?: string): Promise<AccountRow[]> {
  const prefix = [{ keeper: book.keeper, name: book.name }, ...(name === undefined ? [] : [name])];
  return (await rowsOf(source, "accounts", prefix)).map(({ key, value }) => {
    const floor = justOf(memberOf(value, "floor"));
    return {
      name: String(key[1]),
      owner: memberOf(value, "owner") ?? "",
      floor: floor === undefined ? undefined : BigInt(floor),
      balance: BigInt(String(memberOf(value, "balance"))),
      legs: Number(memberOf(value, "lines")),
      latest: Number(justOf(memberOf(value, "latest")) ?? Number.NEGATIVE_INFINITY) / dayMs,
    };
  });
}

/** Undefined if the reference is not used. */
export async function readReference(
  source: StateAt,
  { keeper, name }: Book,
  ref: string,
): Promise<{ readonly isReversed: boolean } | undefined> {
  const [row] = await rowsOf(source, "postings", [{ keeper, name }, ref]);
  return row && { isReversed: memberOf(row.value, "isReversed") === true };
}
