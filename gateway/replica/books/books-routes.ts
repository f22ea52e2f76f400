/** The books of `std/books`: their list, balances, statements, journals, and postings by reference. */

import { z } from "zod";
import { hasName } from "../../../hopper/json/member-names.ts";
import { booksModule } from "../../../sdk/books.ts";
import { namedMembersOf } from "../../../sdk/named-members.ts";
import type { Book, Journal, JournalPosting, Statement } from "../../../sdk/types.ts";
import { principalOfJson } from "../../../state-machine/typed-call.ts";
import { problem } from "../../http/problems.ts";
import { type Answer, json, type Route, route, type Values } from "../../http/route.ts";
import {
  atLeastParameter,
  balancesSchema,
  bookListSchema,
  foundPostingSchema,
  journalSchema,
  problemAnswer,
  staleParameter,
  statementSchema,
  usedReferenceSchema,
} from "../../http/schemas.ts";
import { withList } from "../../http/with-list.ts";
import { eachInSlices } from "../../in-slices.ts";
import { atLeastMs, linesPerPageMax, rowsPerPageMax, statementTimeMs } from "../../limits.ts";
import { type Freshness, waitForReplica, whenFresh } from "../fresh-reads.ts";
import { findVolumes } from "../history/history.ts";
import type { Replica } from "../replica.ts";
import { Forgotten } from "../table-pages.ts";
import { balancesCsv, journalCsv, type Members, statementCsv } from "./books-csv.ts";
import { openSnapshot, rangeOf } from "./books-file.ts";
import { journalHledger } from "./books-hledger.ts";
import { type BooksIndex, hasBooks, repairBooks } from "./books-index.ts";
import { dayOfText, firstDayOf, lastDay, monthOf, type Period, textsOfPeriod } from "./days.ts";
import { readEarlierPostings } from "./earlier-postings.ts";
import { journalCursorForm, readJournal } from "./journal.ts";
import { type AccountRow, Refusal, readBook, readBooks } from "./read-state.ts";
import {
  accountBalanceOn,
  accountTurnover,
  cursorForm,
  indexOfCursor,
  laterFigures,
  readBalances,
  readPosting,
  readStatement,
  readUsedReferences,
  type Source,
  undoneTurnover,
} from "./reports.ts";
import { signersAt } from "./signers.ts";

type Parts = Replica & Freshness & { readonly books: BooksIndex };

/** A request's book. */
type Wanted = { readonly name: string; readonly keeper: string | undefined; readonly signal: AbortSignal };

const dayParameter = (about: string) =>
  z.iso
    .date("expected a day such as 2016-03-31")
    .regex(/^[1-9]/, "expected a year from 1000 on")
    .optional()
    .describe(about);

const params = { book: z.string().describe("The book's name.") };
const ofBook = {
  keeper: z
    .string()
    .optional()
    .describe("Unless the book is the first of this name: @NAME, key:HASH, or a principal as JSON."),
  atLeast: atLeastParameter(),
  stale: staleParameter(),
};
const formats = {
  format: z.enum(["json", "csv"]).default("json").describe("csv: a file for spreadsheets, instead of JSON."),
  bom: z.int().min(0).max(1).default(0).describe("1: the CSV starts with a byte order mark, for Excel."),
};
const period = {
  month: z
    .string()
    .regex(/^[1-9]\d{3}-(0[1-9]|1[0-2])$/, "expected a month such as 2016-03")
    .optional()
    .describe("Instead of `from` and `to`."),
  from: dayParameter("The first day."),
  to: dayParameter("The last day."),
};
const upTo = z
  .int()
  .min(0)
  .optional()
  .describe(
    "Leaves out the postings after this log index, and accounts that only they use. `book` still describes the present.",
  );
const balancesQuery = {
  ...ofBook,
  upTo,
  ...period,
  at: dayParameter("The balances at the end of this day."),
  depth: z
    .int()
    .min(1)
    .max(200)
    .optional()
    .describe("Adds up sub-accounts below this level; colons in a name separate the levels."),
  search: z.string().default("").describe("Only accounts whose names contain this text, in any case."),
  ...formats,
};
const statementQuery = {
  ...ofBook,
  upTo,
  account: z.string().describe("The account's whole name."),
  ...period,
  limit: z
    .int()
    .min(1)
    .max(linesPerPageMax)
    .default(1000)
    .describe("A page ends with the posting that reaches this many lines."),
  after: z
    .string()
    .regex(cursorForm, "expected the `next` of a page")
    .optional()
    .describe("The `next` of the previous page."),
  timed: z
    .int()
    .min(0)
    .max(1)
    .default(0)
    .describe("1: waits briefly for the `time` of the newest postings, as CSV always does."),
  signers: z.int().min(0).max(1).default(0).describe("1: the CSV has a last column with each line's signers."),
  ...formats,
};

const journalQuery = {
  ...ofBook,
  upTo,
  ...period,
  search: z.string().default("").describe("Only postings whose reference or memo contains this text, in any case."),
  limit: statementQuery.limit.describe("The most postings of a page."),
  after: z
    .string()
    .regex(journalCursorForm, "expected the `next` of a page")
    .optional()
    .describe("The `next` of the previous page."),
  timed: statementQuery.timed,
  ...formats,
  format: z.enum(["json", "csv", "hledger"]).default("json").describe("csv or hledger: one file, instead of pages."),
};
const referencesQuery = {
  ...ofBook,
  refs: z
    .string()
    .refine((text) => text.split("\n").length <= rowsPerPageMax, `expected at most ${rowsPerPageMax} references`)
    .describe("References, with line feeds between them."),
};

function periodOf({ month, from, to }: Values<typeof period>): Period {
  if (month === undefined) {
    if (from !== undefined && to !== undefined && to < from) throw new Refusal("malformed", "`to` is before `from`");
    return { from: from === undefined ? from : dayOfText(from), to: to === undefined ? to : dayOfText(to) };
  }
  if ((from ?? to) !== undefined) throw new Refusal("malformed", "give either `month`, or `from` and `to`");
  const first = dayOfText(`${month}-01`);
  return { from: first, to: firstDayOf(monthOf(first) + 1) - 1 };
}

const reading = { method: "GET", scope: ["read"] } as const;
const gone = problemAnswer("The answer needs entries before `first`, which this gateway lacks.");

export function booksRoutes(parts: Parts): readonly Route[] {
  return [
    route({
      ...reading,
      id: "listBooks",
      path: "/v1/books",
      summary: "The books of std/books",
      query: {
        name: z.string().optional().describe("Only books of this name."),
        atLeast: atLeastParameter(),
        stale: staleParameter(),
      },
      answers: { 200: { about: "The books.", schema: bookListSchema } },
      handle: ({ query: { name, atLeast, stale }, signal }) =>
        answer(parts, { signal, atLeast, stale }, async () => {
          const at = parts.state.appliedIndex();
          const key = name === undefined ? [] : [name];
          const books = hasBooks(parts)
            ? await readBooks({ state: parts.state, at, log: parts.results, progress: parts.progress }, key)
            : [];
          return withList(json({ index: at }), "books", books, JSON.stringify);
        }),
    }),
    route({
      ...reading,
      id: "getBalances",
      path: "/v1/books/{book}/balances",
      summary: "The balances of a book's accounts",
      about: "With `month`, `from` or `to`, each account also has its opening balance, debits and credits.",
      params,
      query: balancesQuery,
      answers: { 200: { about: "The balances, by name.", schema: balancesSchema }, 410: gone },
      handle: ({ params: { book: name }, query, signal }) =>
        answer(parts, waitOf(query, signal), () =>
          balancesAnswer(parts, { name, keeper: query.keeper, signal }, query),
        ),
    }),
    route({
      ...reading,
      id: "getStatement",
      path: "/v1/books/{book}/statement",
      summary: "The statement of an account",
      about: "Lines are sorted by day, then by log index. JSON comes in pages, CSV as a whole.",
      params,
      query: statementQuery,
      answers: { 200: { about: "A page of the statement.", schema: statementSchema }, 410: gone },
      handle: ({ params: { book: name }, query, signal }) =>
        answer(parts, waitOf(query, signal), () =>
          statementAnswer(parts, { name, keeper: query.keeper, signal }, query),
        ),
    }),
    ...postingRoutes(parts),
  ];
}

function postingRoutes(parts: Parts): readonly Route[] {
  return [
    route({
      ...reading,
      id: "getJournal",
      path: "/v1/books/{book}/journal",
      summary: "The postings of a book, with their signers and times",
      about: "Postings are sorted by day, then by log index. A page can be empty although more follow.",
      params,
      query: journalQuery,
      answers: { 200: { about: "A page of the journal.", schema: journalSchema }, 410: gone },
      handle: ({ params: { book: name }, query, signal }) =>
        answer(parts, waitOf(query, signal), () => journalAnswer(parts, { name, keeper: query.keeper, signal }, query)),
    }),
    route({
      ...reading,
      id: "getReferences",
      path: "/v1/books/{book}/references",
      summary: "Which of some references a book has",
      params,
      query: referencesQuery,
      answers: {
        200: {
          about: "Those that are used.",
          schema: z.object({ index: z.int(), used: z.array(usedReferenceSchema) }),
        },
      },
      handle: ({ params: { book: name }, query: { keeper, atLeast, stale, refs }, signal }) =>
        answer(parts, { signal, atLeast, stale }, () =>
          withLines(parts, { name, keeper, signal }, async (source) =>
            withList(
              json({ index: source.at }),
              "used",
              await readUsedReferences(source, refs.split("\n")),
              JSON.stringify,
            ),
          ),
        ),
    }),
    route({
      ...reading,
      id: "getPosting",
      path: "/v1/books/{book}/posting",
      summary: "The posting with a reference",
      params,
      query: { ...ofBook, ref: z.string().describe("The reference.") },
      answers: { 200: { about: "The posting.", schema: foundPostingSchema }, 410: gone },
      handle: ({ params: { book: name }, query: { keeper, atLeast, stale, ref }, signal }) =>
        answer(parts, { signal, atLeast, stale }, async () =>
          json(
            withRecord(parts, await withLines(parts, { name, keeper, signal }, (source) => readPosting(source, ref))),
          ),
        ),
    }),
  ];
}

/** A report needs the gateway's copy to have reached each index that the request names. */
function waitOf(
  {
    stale,
    atLeast,
    upTo = 0,
    after,
  }: Pick<Values<typeof journalQuery>, "stale" | "atLeast" | "upTo"> & { readonly after?: string | undefined },
  signal: AbortSignal,
): Parameters<typeof whenFresh>[1] {
  return { signal, stale, atLeast: Math.max(atLeast, upTo, indexOfCursor(after)) };
}

function answer(parts: Parts, wait: Parameters<typeof whenFresh>[1], read: () => Promise<Answer>): Promise<Answer> {
  return whenFresh(parts, wait, async () => {
    const lacked = JSON.stringify(parts.books.lacked);
    try {
      return await read();
    } catch (error) {
      if (error instanceof Refusal && error.answer.status === 410 && (await hasReadMore(parts, lacked, wait.signal)))
        return parts.books.isFilling
          ? problem("behind", "earlier postings are still being read")
          : answer(parts, wait, read);
      if (error instanceof Refusal) return error.answer;
      if (error instanceof Forgotten) return problem("behind", "the books have changed too much meanwhile; ask again");
      if (repairBooks(parts.books, error)) return problem("behind", "books.sqlite was damaged, and is computed again");
      throw error;
    }
  });
}

/** False if the books have no further source of earlier postings. Otherwise it waits briefly for them. */
async function hasReadMore(parts: Parts, lackedBefore: string, signal: AbortSignal): Promise<boolean> {
  const { books } = parts;
  if (parts.progress().history !== undefined) return false;
  findVolumes(books.history);
  readEarlierPostings(books);
  if (!books.isFilling) return JSON.stringify(books.lacked) !== lackedBefore;
  await waitForReplica(parts, () => !books.isFilling, atLeastMs, signal);
  return true;
}

function requireModule(parts: Parts, { name }: Wanted): void {
  if (hasBooks(parts)) return;
  const why = `this cluster has not published the standard module ${booksModule}`;
  throw new Refusal("not-found", `there is no book ${JSON.stringify(name)}: ${why}`);
}

async function bookAt(
  { state, newest, results, progress }: Parts,
  at: number,
  { name, keeper }: Wanted,
): Promise<Book> {
  const source = { state, at, log: results, progress };
  if (keeper === undefined || !/^[{@]/.test(keeper)) return readBook(source, name, keeper);
  const text = keeper.startsWith("@") ? JSON.stringify(keeper) : keeper;
  const members = namedMembersOf(newest().configuration);
  const principal = principalOfJson(members, text);
  if (!principal.ok) throw new Refusal("malformed", `keeper: ${principal.reason}`);
  if (!keeper.startsWith("@")) return readBook(source, name, principal.value);
  // A book keeps the keys that it was opened with, so a name also finds it by former keys.
  const books = (await readBooks(source, [name])).filter((one) => hasName(members, one.keeper, keeper.slice(1)));
  if (books.length <= 1) return books[0] ?? readBook(source, name, principal.value);
  const several = `${keeper} has ${books.length} books ${JSON.stringify(name)}, under different keys`;
  throw new Refusal("malformed", `${several}; give the keeper as /v1/books lists it`);
}

/** Calls `read` with the state and the file as of one index, which is no earlier than the replica's at this moment. */
async function withLines<T>(parts: Parts, wanted: Wanted, read: (source: Source) => Promise<T>): Promise<T> {
  requireModule(parts, wanted);
  const { books, state, results } = parts;
  const least = Math.min(state.appliedIndex(), results.last);
  const isLevel = (): boolean =>
    books.file !== undefined && least <= books.range.last && books.range.last <= state.appliedIndex();
  await waitForReplica(parts, () => isLevel() || books.failure !== undefined, atLeastMs, wanted.signal);
  if (books.failure !== undefined) throw new Refusal("internal", `books.sqlite: ${books.failure}`);
  const { first, last: at } = books.range;
  if (!isLevel())
    throw new Refusal("behind", `read the postings of ${at} of ${least} entries`, { applied: at, committed: least });
  using file = openSnapshot(books.path);
  // The first read fixes the snapshot.
  rangeOf(file, books.cluster);
  return await read({ state, at, first, lacked: books.lacked, file, book: await bookAt(parts, at, wanted) });
}

async function balancesAnswer(parts: Parts, wanted: Wanted, query: Values<typeof balancesQuery>): Promise<Answer> {
  const { depth, search, at: day = null, upTo, format, bom } = query;
  const period = periodOf(query);
  const { from, to } = textsOfPeriod(period);
  const hasPeriod = (from ?? to) !== null;
  if (hasPeriod && day !== null) throw new Refusal("malformed", "give either `at`, or a period");
  const write = async (source: Pick<Source, "state" | "at" | "book">, more = {}): Promise<Answer> => {
    const { book } = source;
    const index = upTo ?? source.at;
    const balances = await readBalances(source, book, { depth, search, ...more });
    const head = { index, book, ...(hasPeriod && { from }), at: day ?? to };
    if (format === "json") return withList(json(head), "balances", balances, JSON.stringify);
    return fileAnswer([book.name, "balances", from, head.at], index, balancesCsv({ ...head, balances }, bom === 1));
  };
  if (hasPeriod) {
    return withLines(parts, wanted, async (source) =>
      write(source, {
        later: await laterFigures(source, upTo ?? source.at, period),
        undone: await undoneTurnover(source, period, depth, upTo ?? source.at),
        figuresOf: (row: AccountRow) => accountTurnover(source, row, period),
      }),
    );
  }
  if (day !== null || upTo !== undefined) {
    const end = day === null ? lastDay : dayOfText(day);
    return withLines(parts, wanted, async (source) =>
      write(source, {
        later: await laterFigures(source, upTo ?? source.at, { from: undefined, to: end }),
        figuresOf: async (row: AccountRow) => ({ balance: await accountBalanceOn(source, row, end) }),
      }),
    );
  }
  requireModule(parts, wanted);
  const at = parts.state.appliedIndex();
  return write({ state: parts.state, at, book: await bookAt(parts, at, wanted) });
}

function statementAnswer(parts: Parts, wanted: Wanted, query: Values<typeof statementQuery>): Promise<Answer> {
  return pagedAnswer(parts, wanted, query, {
    title: query.account,
    list: "lines",
    read: (source, after) => readStatement(source, { ...query, ...periodOf(query), after }),
    write: (page, members, isFirst, bom) => statementCsv(page, query.signers === 1 ? members : undefined, isFirst, bom),
  });
}

function journalAnswer(parts: Parts, wanted: Wanted, query: Values<typeof journalQuery>): Promise<Answer> {
  return pagedAnswer(parts, wanted, query, {
    title: "journal",
    list: "postings",
    read: (source, after) => readJournal(source, { ...query, ...periodOf(query), after }),
    write: query.format === "csv" ? journalCsv : journalHledger,
  });
}

/** `title` is a part of the file's name, and `list` is the field with a page's items. */
type Report<List, Page> = {
  readonly title: string;
  readonly list: List;
  readonly read: (source: Source, after: string | undefined) => Promise<Page>;
  readonly write: (page: Page, members: Members, isFirst: boolean, bom: boolean) => string;
};

/** One page as JSON, or a file that reads each further page when the caller has taken the one before. */
async function pagedAnswer<List extends string, Page extends (Statement | Journal) & Record<List, readonly Recorded[]>>(
  parts: Parts,
  wanted: Wanted,
  query: Pick<Values<typeof journalQuery>, "after" | "timed" | "format" | "bom">,
  { title, list, read, write }: Report<List, Page>,
): Promise<Answer> {
  const complete = recordsFor(parts, wanted, query);
  const pageAfter = async (after: string | undefined, keeper: string | undefined): Promise<Page> => {
    const page = await withLines(parts, { ...wanted, keeper }, (source) => read(source, after));
    return { ...page, [list]: await complete(page[list]) };
  };
  const first = await pageAfter(query.after, wanted.keeper);
  const { [list]: items, ...head } = first;
  if (query.format === "json") return withList(json(head), list, items, JSON.stringify);
  const members = namedMembersOf(parts.newest().configuration);
  const { name, keeper } = first.book;
  const sameKeeper = typeof keeper === "string" ? keeper : JSON.stringify(keeper);
  async function* pieces(): AsyncGenerator<string> {
    for (let page = first; ; page = await pageAfter(page.next, sameKeeper)) {
      yield write(page, members, page === first && query.after === undefined, query.bom === 1);
      if (page.next === null) return;
    }
  }
  return fileAnswer([name, title, first.from, first.to], first.index, pieces(), query.format);
}

type Recorded = Pick<JournalPosting, "index" | "time" | "signers">;

/** Returns `withRecord` for the items of a page. All pages of a request share one brief wait for the newest times. */
function recordsFor(
  parts: Parts,
  { signal }: Wanted,
  { timed, format }: { readonly timed: number; readonly format: string },
) {
  const until = performance.now() + (timed === 1 || format !== "json" ? statementTimeMs * parts.timeoutScale : 0);
  return async <Item extends Recorded>(items: readonly Item[]): Promise<Item[]> => {
    const last = items.reduce((most, { index }) => Math.max(most, index), 0);
    const leftMs = (until - performance.now()) / parts.timeoutScale;
    if (leftMs > 0) await waitForReplica(parts, () => last <= parts.results.timedUpTo, leftMs, signal);
    const completed: Item[] = [];
    await eachInSlices(items, (item) => completed.push(withRecord(parts, item)));
    return completed;
  };
}

/** Adds the time, once enough validators have reported, and the signers of a posting that version 0.4 has stored. */
function withRecord<Item extends Recorded>(parts: Parts, item: Item): Item {
  const { results } = parts;
  const ms = results.timeOf(item.index);
  const signers = item.signers ?? signersAt(parts.books.history, item.index);
  return {
    ...item,
    ...(ms !== undefined && { time: new Date(ms).toISOString() }),
    ...(signers !== undefined && { signers }),
  };
}

/** The file's name has only harmless characters, since users choose the names of books and accounts. */
function fileAnswer(
  nameParts: readonly (string | null)[],
  index: number,
  content: Answer["content"],
  format: "csv" | "hledger" = "csv",
): Answer {
  const [ending, type] = format === "csv" ? ["csv", "text/csv"] : ["journal", "text/plain"];
  const name = nameParts
    .join("-")
    .replaceAll(/[^A-Za-z\d]+/g, "-")
    .replaceAll(/^-|-$/g, "")
    .slice(0, 120);
  const headers = {
    "Content-Disposition": `attachment; filename="${name || "books"}.${ending}"`,
    "Juno-Index": String(index),
  };
  return { status: 200, type: `${type}; charset=utf-8`, headers, content };
}
