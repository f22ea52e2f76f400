/**
 * Reads the postings of a book page by page, by day and then by log index.
 *
 * Rule  it reads whole months, and its last page is served only if their legs are as many as the accounts' totals say
 */
import { crc32 } from "node:zlib";
import type { Journal, JournalPosting } from "../../../sdk/types.ts";
import { eachInSlices, inSlices } from "../../in-slices.ts";
import { pageBytesMax } from "../../limits.ts";
import { DamagedBooks, postingsOf, sumOf } from "./books-file.ts";
import { firstDay, firstDayOf, lastDay, monthOf, type Period, textsOfPeriod } from "./days.ts";
import { Refusal, readAccounts } from "./read-state.ts";
import { fold, historyOf, idOfBook, laterPostings, requireLinesAfter, type Source, shownPosting } from "./reports.ts";

export type JournalRequest = Period & {
  /** A part of the reference or the memo. */
  readonly search: string;
  readonly limit: number;
  readonly upTo?: number | undefined;
  /** The `next` of the page before. */
  readonly after: string | undefined;
};

type Cursor = { readonly index: number; readonly day: number; readonly entry: number; readonly legsLeft: number };

export const journalCursorForm: RegExp = /^\d{1,15}(_-?\d{1,15}){4}$/;

/** Bounds the time of a page whose search finds little. */
const postingsLookedMax = 100_000;

function textOfCursor({ book }: Source, { from, to, search }: JournalRequest, cursor: Cursor): string {
  const text = [cursor.index, cursor.day, cursor.entry, cursor.legsLeft].join("_");
  return `${text}_${crc32(JSON.stringify([text, book.name, book.keeper, from, to, search]))}`;
}

async function startOf(source: Source, request: JournalRequest): Promise<Cursor> {
  const { from = firstDay, to = lastDay, after, upTo = source.at } = request;
  if (after !== undefined) {
    const [index = 0, day = 0, entry = 0, legsLeft = 0] = after.split("_").map(Number);
    const cursor = { index, day, entry, legsLeft };
    if (textOfCursor(source, request, cursor) === after) return cursor;
    throw new Refusal("malformed", "after: it belongs to another book, period or search");
  }
  const [first, last] = [monthOf(from), monthOf(to)];
  const day = firstDayOf(first);
  let legsLeft = 0;
  await eachInSlices(await readAccounts(source, source.book), (row) => {
    if (row.latest < day) return;
    const history = historyOf(source, row);
    requireLinesAfter(source, history, from - 1);
    legsLeft += sumOf(history.months.filter(({ month }) => first <= month && month <= last)).legs;
  });
  await eachInSlices(laterPostings(source, upTo), (later) => {
    if (first <= monthOf(later.day) && monthOf(later.day) <= last) legsLeft -= later.legs.length;
  });
  return { index: upTo, day, entry: 0, legsLeft };
}

export async function readJournal(source: Source, request: JournalRequest): Promise<Journal> {
  const { book, file } = source;
  const { from = firstDay, to = lastDay, limit } = request;
  const search = fold(request.search);
  let cursor = await startOf(source, request);
  const { index } = cursor;
  const postings: JournalPosting[] = [];
  let [characters, looked, hasMore] = [0, 0, false];
  const stored = postingsOf(file, idOfBook(source), cursor, firstDayOf(monthOf(to) + 1) - 1);
  for await (const { entry, posting } of inSlices(stored)) {
    if (entry > index) continue;
    const { day, ref, memo, legs } = posting;
    const isWanted = from <= day && day <= to && (search === "" || fold(`${ref}\n${memo}`).includes(search));
    hasMore = ++looked > postingsLookedMax || (isWanted && (postings.length >= limit || characters > pageBytesMax));
    if (hasMore) break;
    cursor = { index, day, entry, legsLeft: cursor.legsLeft - legs.length };
    if (!isWanted) continue;
    postings.push(shownPosting(book, entry, posting));
    // In CSV, each leg repeats the reference and the memo.
    characters += legs.length * (ref.length + memo.length) + legs.join().length;
  }
  if (!hasMore && cursor.legsLeft !== 0) {
    const reason = "the postings of a journal do not have all lines of their accounts";
    // A caller can make up a cursor, which must not cost the gateway its file.
    throw request.after === undefined ? new DamagedBooks(reason) : new Refusal("internal", reason);
  }
  const next = hasMore ? textOfCursor(source, request, cursor) : null;
  return { index, book, ...textsOfPeriod(request), postings, next };
}
