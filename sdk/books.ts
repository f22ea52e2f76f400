/**
 * Reads the books of `std/books`, and builds the call for a posting. Days are texts such as "2016-03-31", amounts texts such as "-12.50".
 *
 *     const { book, balances } = await ledger.books.balances("trade", { depth: 2 });
 *     const { opening, lines, closing } = await ledger.books.statement("trade", "Assets:Bank", { month: "2016-03" });
 *     await ledger.send(postingCall(book, { ref: "17", day: "2016-03-01", memo: "Tea", legs }));
 */

import type { JsonValue } from "../hopper/json/interface.ts";
import { plural } from "../wire/plural.ts";
import { checkOptions, kinds, knownPart, readChecked, type Warned, warned } from "./check-options.ts";
import { copyOf } from "./copy-of.ts";
import { readAmount } from "./decimals.ts";
import type { Gateway } from "./http.ts";
import { searchOf } from "./rows.ts";
import type {
  Balances,
  Book,
  BookList,
  Call,
  FoundPosting,
  Journal,
  JournalPosting,
  Leg,
  Statement,
  UsedReference,
} from "./types.ts";
import type { Fits, Names } from "./unknown-names.ts";

export const booksModule = "std/books";

/** Whether a command's arguments contain amounts of a book, which are whole numbers of its smallest unit. */
export function callHasAmounts(module: string, command: string): boolean {
  return module === booksModule && (command === "post" || command === "account");
}

export type BookOptions = {
  /** Needed unless the book is the first of its name. */
  readonly keeper?: JsonValue | undefined;
  /** Waits until this entry has taken effect. */
  readonly atLeast?: number | undefined;
};

/** Both days are included. A month such as "2016-03" stands for both. */
type Period = { readonly [Name in "month" | "from" | "to"]?: string | undefined };

/** With a period, each account also has its opening balance, debits and credits. */
export type BalanceOptions = BookOptions &
  Period & {
    /** The balances at the end of this day. */
    readonly at?: string | undefined;
    /** Adds up the accounts whose names share this many parts between colons. */
    readonly depth?: number | undefined;
    /** Only accounts whose names contain this text, in any case. */
    readonly search?: string | undefined;
  };

export type StatementOptions = BookOptions &
  Period & {
    /** Waits a few seconds at most for the `time` of postings that were made a moment ago. */
    readonly timed?: boolean | undefined;
  };

export type JournalOptions = StatementOptions & {
  /** Only postings whose reference or memo contains this text, in any case. */
  readonly search?: string | undefined;
};

export type Books = {
  /** All books, or those of one name. */
  readonly list: (options?: Pick<BookOptions, "atLeast"> & { readonly name?: string }) => Promise<BookList>;
  readonly balances: (book: string, options?: BalanceOptions) => Promise<Balances>;
  /** All lines, as of one log index. Rejects with `gone` if the gateway lacks entries that the period needs. */
  readonly statement: (book: string, account: string, options?: StatementOptions) => Promise<Statement>;
  /** All postings by day, as of one log index, fetched page by page. Rejects as `statement` does. */
  readonly journal: (book: string, options?: JournalOptions) => AsyncIterable<JournalPosting & Warned>;
  readonly posting: (book: string, ref: string, options?: BookOptions) => Promise<FoundPosting>;
};

const { text, number, object } = kinds;
const ofBook = { keeper: (value: unknown) => text(value) || object(value), atLeast: number };
const ofPeriod = { ...ofBook, month: text, from: text, to: text };

function namesOf(known: Readonly<Record<string, Fits>>): Names {
  return { known, isRead: true };
}

export function booksOf(gateway: Gateway): Books {
  async function checked<Options extends object, T extends object>(
    options: Options,
    known: Readonly<Record<keyof Options, Fits>>,
    read: (options: Options) => Promise<T>,
  ): Promise<T> {
    checkOptions(options, namesOf(known));
    return await read(copyOf(knownPart(options, { known })));
  }
  return {
    list: (options = {}) =>
      checked(options, { name: text, atLeast: number }, (own) => gateway.json<BookList>(`/v1/books${searchOf(own)}`)),
    balances: (book, options = {}) =>
      checked(options, { ...ofPeriod, at: text, depth: number, search: text }, (own) =>
        gateway.json<Balances>(pathOf(book, "balances", own)),
      ),
    statement: (book, account, options = {}) =>
      checked(options, { ...ofPeriod, timed: kinds.switch }, async (own) => {
        const pages: Statement[] = [];
        for await (const page of statementPages(gateway, book, account, own)) pages.push(page);
        const last = pages.at(-1);
        if (last === undefined) throw new Error("assert: a statement has a page");
        const { warnings: _, ...whole }: Statement & Warned = { ...last, lines: pages.flatMap(({ lines }) => lines) };
        return warned(whole, [...new Set(pages.flatMap(warningsOf))]);
      }),
    journal: (book, options) =>
      readChecked(options, namesOf({ ...ofPeriod, search: text, timed: kinds.switch }), async function* (own) {
        for await (const page of journalPages(gateway, book, own))
          for (const posting of page.postings) yield warned(posting, warningsOf(page));
      }),
    posting: (book, ref, options = {}) =>
      checked(options, ofBook, (own) => gateway.json<FoundPosting>(pathOf(book, "posting", { ...own, ref }))),
  };
}

function warningsOf(page: object & Warned): readonly string[] {
  return page.warnings ?? [];
}

export function statementPages(
  gateway: Gateway,
  book: string,
  account: string,
  options: StatementOptions,
): AsyncIterable<Statement> {
  return pagesOf<Statement>(gateway, book, "statement", { ...options, account });
}

export function journalPages(gateway: Gateway, book: string, options: JournalOptions): AsyncIterable<Journal> {
  return pagesOf<Journal>(gateway, book, "journal", options);
}

/** All pages are of the same log index. */
async function* pagesOf<Page extends Statement | Journal>(
  gateway: Gateway,
  book: string,
  part: string,
  { timed, ...rest }: Readonly<Record<string, unknown>>,
): AsyncGenerator<Page, void, undefined> {
  const options = { ...rest, timed: timed ? 1 : undefined };
  let page = await gateway.json<Page>(pathOf(book, part, options));
  yield page;
  while (page.next !== null) {
    page = await gateway.json<Page>(pathOf(book, part, { ...options, keeper: page.book.keeper, after: page.next }));
    yield page;
  }
}

/** Proxies accept addresses of 8 KiB. */
const refsCharactersMax = 4_000;

/** Those of the references that the book has. */
export async function usedReferences(
  gateway: Gateway,
  { name, keeper }: Book,
  refs: readonly string[],
): Promise<UsedReference[]> {
  const found: UsedReference[] = [];
  for (let [start, end] = [0, 0]; start < refs.length; start = end) {
    for (let characters = 0; end < refs.length && characters < refsCharactersMax; end++)
      characters += searchOf({ r: refs[end] }).length;
    const path = pathOf(name, "references", { keeper, refs: refs.slice(start, end).join("\n") });
    found.push(...(await gateway.json<{ used: UsedReference[] }>(path)).used);
  }
  return found;
}

function pathOf(book: string, part: string, query: Readonly<Record<string, unknown>>): string {
  return `/v1/books/${encodeURIComponent(book)}/${part}${searchOf(query)}`;
}

export type NewPosting = {
  readonly ref: string;
  readonly day: string;
  readonly memo?: string;
  /** A debit is positive. They have to add up to 0. */
  readonly legs: readonly Leg[];
};

/** The call of `std/books.post`. Throws a `TypeError` for an amount that is no plain decimal, or would have to be rounded. */
export function postingCall(
  { keeper, name, decimals }: Pick<Book, "keeper" | "name" | "decimals">,
  { ref, day, memo = "", legs }: NewPosting,
): Call {
  const inUnits = legs.map(({ account, amount }, i) => {
    const units = typeof amount === "string" ? readAmount(amount, decimals) : undefined;
    if (units === undefined)
      throw new TypeError(
        `legs[${i}].amount: expected a text such as "-12", with at most ${plural(decimals, "decimal")}`,
      );
    return { account, amount: String(units) };
  });
  const args = { book: { keeper: copyOf(keeper), name }, ref, day: startOfDay(day), memo, legs: inUnits };
  return { module: booksModule, command: "post", args, gas: gasOfPosting(legs.length) };
}

/** The `Time` that stands for a day in `std/books`. */
export function startOfDay(day: string): string {
  return `${day}T00:00:00Z`;
}

/** A leg that opens an account with the longest name needs about 4,000. The rest is for owners with policies. */
export function gasOfPosting(legs: number): number {
  return 100_000 + 8_000 * legs;
}
