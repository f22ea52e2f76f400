/**
 * The stream of `/v1/events`, as server-sent events or JSON lines.
 *
 * Rule  a reader that continues from the last position that it has received gets each wanted entry once. A position is the index of an
 *       entry, or a mark that says how far the log has no further wanted entry.
 */
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import type { LogIndex } from "../../../wire/types.ts";
import { problem } from "../../http/problems.ts";
import { type Answer, serverSentType } from "../../http/route.ts";
import { aliveMs, positionMs } from "../../limits.ts";
import { type Chunk, lastIndexOf } from "../chunk.ts";
import type { EntryWriter, Filter, WrittenEntry } from "../entry-text.ts";
import type { Freshness } from "../fresh-reads.ts";
import { volumesWith } from "../history/history.ts";
import { Missing } from "../history/joined-results.ts";
import { endOf } from "../time-range.ts";

type Form = {
  readonly type: string;
  readonly event: (entry: WrittenEntry) => string;
  /** Gives the reader its position, and shows that the connection works. `last` is the end of the log. */
  readonly mark: (next: number, last: number) => string;
  /** Ends a stream whose `until` has passed. */
  readonly end: string;
  /** Ends the stream with a problem, given as a line of JSON. */
  readonly failure: (line: string) => string;
};

export const serverSent: Form = {
  type: serverSentType,
  event: ({ index, json: data }) => `id: ${index}\ndata: ${data}\n\n`,
  // An id without data sets an EventSource's Last-Event-ID, and is no event.
  mark: (next, last) => `: ${last}\nid: ${next - 1}\n\n`,
  end: "event: end\ndata: {}\n\n",
  failure: (line) => `event: problem\ndata: ${line}\n`,
};

export const jsonLines: Form = {
  type: "application/x-ndjson",
  event: ({ json: data }) => `${data}\n`,
  mark: (next, last) => `{"last":${last},"next":${next}}\n`,
  end: '{"end":true}\n',
  failure: (line) => line,
};

export type Reading = {
  readonly start: number;
  /** False if the reader has counted from the end of the log. */
  readonly knowsStart: boolean;
  readonly filter: Filter;
  readonly form: Form;
  readonly signal: AbortSignal;
};

export function gone(first: LogIndex): Answer {
  return problem("gone", `the first entry here is ${first}`, { first });
}

/** The next chunk that may have a wanted entry with an index in [from, to], or the gap that may. */
export function chunkFrom(
  { results, progress }: Freshness,
  from: number,
  { row }: Filter,
  to: number,
): Chunk | Missing | undefined {
  const index = row === undefined ? Math.max(from, 1) : results.nextChangeOf(row, Math.max(from, 1));
  try {
    const chunk = index > to ? undefined : results.chunkAt(index as LogIndex);
    const { history } = results;
    if (chunk === undefined || history === undefined || index >= history.live.first) return chunk;
    // Times come from later entries. Without them, `since` and `until` would skip the entries just before a gap.
    const last = lastIndexOf(chunk);
    const timedUpTo = volumesWith(history, last)[0]?.results.timedUpTo ?? last;
    const awaitsTime = last > timedUpTo && results.timeOf(last) === undefined;
    return awaitsTime && progress().history !== undefined ? new Missing(history, last) : chunk;
  } catch (error) {
    if (error instanceof Missing) return error;
    throw error;
  }
}

/** Reads from disk at the caller's pace, so that a slow one costs the memory of one piece. */
export async function* eventStream(
  replica: Freshness,
  entries: EntryWriter,
  { start, knowsStart, filter, form, signal }: Reading,
): AsyncGenerator<string, void, undefined> {
  const { results } = replica;
  let wake = (): void => undefined;
  const hear = (): void => wake();
  const stopHearing = replica.onNews(hear);
  signal.addEventListener("abort", hear, { once: true });
  try {
    if (!knowsStart) yield form.mark(start, results.last);
    // `known` is where the reader would continue now.
    let [next, known, sentAt] = [start, start, performance.now()];
    while (!signal.aborted && replica.progress().failure === undefined) {
      if (next < results.first) {
        yield form.failure(String(gone(results.first).content));
        return;
      }
      const end = endOf(results, filter);
      if (end.isFinal && next > end.index) {
        yield form.end;
        return;
      }
      const chunk = chunkFrom(replica, next, filter, end.index);
      if (chunk instanceof Missing && replica.progress().history !== undefined) {
        // The reader has overtaken the entries that are being fetched.
        yield form.mark(next, results.last);
        await sleep(positionMs, undefined, { signal }).catch(() => undefined);
        continue;
      }
      if (chunk instanceof Missing) {
        yield form.failure(String(chunk.answer.content));
        return;
      }
      // A row without changes has missed nothing, however much is pruned later.
      const after = chunk === undefined ? Math.max(next, end.index + 1) : Math.min(lastIndexOf(chunk), end.index) + 1;
      const found = chunk === undefined ? [] : await entries.write(chunk, next, filter, end.index);
      next = after;
      const dueMs = sentAt + (next > known ? positionMs : aliveMs) - performance.now();
      const newest = found.at(-1);
      if (newest !== undefined || dueMs <= 0) {
        yield newest === undefined ? form.mark(next, results.last) : found.map(form.event).join("");
        known = newest === undefined ? next : newest.index + 1;
        sentAt = performance.now();
      } else if (chunk === undefined && !end.isFinal) {
        const news = Promise.withResolvers<void>();
        wake = news.resolve;
        using _timer = setTimeout(wake, dueMs);
        await news.promise;
      }
      if (chunk !== undefined) await nextTurn();
    }
  } finally {
    stopHearing();
    signal.removeEventListener("abort", hear);
  }
}
