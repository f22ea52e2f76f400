/**
 * Reads the books of `std/books`, and builds the call for a posting. Days are texts such as "2016-03-31", amounts texts such as "-12.50".
 *
 *     const { book, balances } = await ledger.books.balances("trade", { depth: 2 });
 *     const { opening, lines, closing } = await ledger.books.statement("trade", "Assets:Bank", { month: "2016-03" });
 *     await ledger.send(postingCall(book, { ref: "17", day: "2016-03-01", memo: "Tea", legs }));
 */
import type { JsonValue } from "../hopper/json/interface.ts";
import { checkOptions, kinds, knownPart, warned } from "./check-options.ts";
import { readAmount } from "./decimals.ts";
import type { Gateway } from "./http.ts";
import { searchOf } from "./rows.ts";
import type { Balances, Book, BookList, Call, FoundPosting, Leg, Statement } from "./types.ts";
import type { Fits, Names } from "./unknown-names.ts";

export const booksModule = "std/books";

/** Whether a command's arguments contain amounts of a book, which are whole numbers of its smallest unit. */
export function callHasAmounts(module: string, command: string): boolean {
  return module === booksModule && (command === "post" || command === "account");
}

export type BookOptions = {
  /** Needed only if several keepers have a book of this name. */
  readonly keeper?: JsonValue | undefined;
  /** Waits until this entry has taken effect. */
  readonly atLeast?: number | undefined;
};

export type BalanceOptions = BookOptions & {
  /** The balances at the end of this day. */
  readonly at?: string | undefined;
  /** Adds up the accounts whose names share this many parts between colons. */
  readonly depth?: number | undefined;
  /** Only accounts whose names contain this text, in any case. */
  readonly search?: string | undefined;
};

/** Both days are included. A month such as "2016-03" stands for both. */
export type StatementOptions = BookOptions & { readonly [Name in "month" | "from" | "to"]?: string | undefined } & {
  /** Waits a few seconds at most for the `time` of postings that were made a moment ago. */
  readonly timed?: boolean | undefined;
};

export type Books = {
  /** All books, or those of one name. */
  readonly list: (options?: Pick<BookOptions, "atLeast"> & { readonly name?: string }) => Promise<BookList>;
  readonly balances: (book: string, options?: BalanceOptions) => Promise<Balances>;
  /** All lines, as of one log index. Rejects with `gone` if the gateway lacks entries that the period needs. */
  readonly statement: (book: string, account: string, options?: StatementOptions) => Promise<Statement>;
  readonly posting: (book: string, ref: string, options?: BookOptions) => Promise<FoundPosting>;
};

const { text, number, object } = kinds;
const ofBook = { keeper: (value: unknown) => text(value) || object(value), atLeast: number };

/** Every option changes the figures, so a misspelt one is refused. */
function namesOf(known: Readonly<Record<string, Fits>>): Names {
  return { known, strict: Object.keys(known) };
}

export function booksOf(gateway: Gateway): Books {
  async function checked<Options extends object, T extends object>(
    options: Options,
    known: Readonly<Record<keyof Options, Fits>>,
    read: (options: Options) => Promise<T>,
  ): Promise<T> {
    const warnings = checkOptions(options, namesOf(known));
    return warned(await read(knownPart(options, { known })), warnings);
  }
  return {
    list: (options = {}) =>
      checked(options, { name: text, atLeast: number }, (own) => gateway.json<BookList>(`/v1/books${searchOf(own)}`)),
    balances: (book, options = {}) =>
      checked(options, { ...ofBook, at: text, depth: number, search: text }, (own) =>
        gateway.json<Balances>(pathOf(book, "balances", own)),
      ),
    statement: (book, account, options = {}) =>
      checked(options, { ...ofBook, month: text, from: text, to: text, timed: kinds.switch }, async (own) => {
        const pages: Statement[] = [];
        for await (const page of statementPages(gateway, book, account, own)) pages.push(page);
        const last = pages.at(-1);
        if (last === undefined) throw new Error("assert: a statement has a page");
        return { ...last, lines: pages.flatMap(({ lines }) => lines) };
      }),
    posting: (book, ref, options = {}) =>
      checked(options, ofBook, (own) => gateway.json<FoundPosting>(pathOf(book, "posting", { ...own, ref }))),
  };
}

/** All pages are of the same log index. */
export async function* statementPages(
  gateway: Gateway,
  book: string,
  account: string,
  { timed, ...period }: StatementOptions,
): AsyncGenerator<Statement, void, undefined> {
  const options = { ...period, timed: timed ? 1 : undefined };
  let page = await gateway.json<Statement>(pathOf(book, "statement", { ...options, account }));
  yield page;
  while (page.next !== null) {
    const more = { ...options, account, keeper: page.book.keeper, after: page.next };
    page = await gateway.json<Statement>(pathOf(book, "statement", more));
    yield page;
  }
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
      throw new TypeError(`legs[${i}].amount: expected a text such as "-12", with at most ${decimals} decimals`);
    return { account, amount: String(units) };
  });
  const args = { book: { keeper, name }, ref, day: startOfDay(day), memo, legs: inUnits };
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
