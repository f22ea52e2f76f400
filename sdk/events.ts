/**
 * Follows the committed log. It reads JSON lines by fetch, because EventSource cannot send a token, and continues after
 * its last position when a connection ends, breaks or is silent for too long.
 */

import { GatewayError } from "./errors.ts";
import type { Gateway } from "./http.ts";
import { pause } from "./pause.ts";
import { searchOf } from "./rows.ts";
import type { Entry } from "./types.ts";

/** Which entries, and how much of them. */
export type EntryFilter = {
  /** Only this client's commands. */
  readonly client?: number;
  /** Only entries that changed this account. */
  readonly account?: string;
  /** True: with each result's text for people. */
  readonly text?: boolean;
  /** True: with calls, results, events and rows as JSON values. */
  readonly typed?: boolean;
  /** Only entries with a call, publication, event or row of this module. */
  readonly module?: string;
  /** Only entries with this event, such as `std/money.Moved`. A feed throws `gone` at an entry marked `cutEvents`. */
  readonly event?: string;
  /** Only entries that changed this table, such as `std/money.purse`; with `key`, this row. */
  readonly table?: string;
  readonly key?: readonly unknown[];
  /** False: without the validators' reports of their clocks and states. */
  readonly reports?: boolean;
  /** True: each entry waits for its `time`, which takes up to a second. */
  readonly timed?: boolean;
  /** Only entries of this time or later: a `Date`, a time in RFC 3339, or a day in UTC. It implies `timed`. */
  readonly since?: Date | string;
  /** Only entries of this time or earlier. A feed ends at the first later entry. */
  readonly until?: Date | string;
};

export type EventOptions = EntryFilter & {
  /** The first index wanted. Default: 1, the whole log. A negative one counts from the end of the log at the first connection. */
  readonly from?: number;
  /** Ends the iteration, without an error. */
  readonly signal?: AbortSignal;
};

/** A line without an entry: none before `next` is missing. */
type Mark = { readonly next?: number; readonly end?: true };

/** The gateway sends a line at least every 15 s, so after three times that the connection is dead, whatever TCP says. */
const silenceMsMax = 45_000;
const pauseMsMin = 250;
const pauseMsMax = 10_000;

/** Yields each entry once, in order. Throws a `GatewayError` if a further try cannot help, such as for a wrong token. */
export async function* eventsOf(gateway: Gateway, options: EventOptions): AsyncGenerator<Entry, void, undefined> {
  const { from = 1, signal } = options;
  let next = from;
  let pauseMs = pauseMsMin;
  while (signal?.aborted !== true) {
    let waitMs = pauseMs;
    const silence = new AbortController();
    const signals = signal === undefined ? silence.signal : AbortSignal.any([signal, silence.signal]);
    const query = queryOf({ from: next }, options);
    try {
      const headers = { Accept: "application/x-ndjson" };
      const { body } = await unlessSilent(gateway.request(`/v1/events${query}`, { headers, signal: signals }), silence);
      for await (const line of linesOf(body, silence)) {
        const entry: Partial<Entry> & Mark = JSON.parse(line);
        pauseMs = pauseMsMin;
        if (entry.end) return;
        if (entry.next !== undefined) next = Math.max(next, entry.next);
        if (entry.index === undefined || entry.index < next) continue;
        if (entry.cutEvents && options.event !== undefined) throw incomplete(entry.index);
        next = entry.index + 1;
        gateway.onAnswer?.(entry);
        yield entry as Entry;
      }
    } catch (error) {
      if (error instanceof GatewayError) {
        if (error.status < 500 && error.status !== 429) throw error;
        waitMs = (error.retryAfter ?? 0) * 1000 || waitMs;
      }
    } finally {
      silence.abort();
    }
    await pause(waitMs, signal);
    pauseMs = Math.min(pauseMsMax, pauseMs * 2);
  }
}

/** Skipping events is the caller's choice, as at a gap in the log. */
function incomplete(index: number): GatewayError {
  const first = index + 1;
  const detail = `the events of entry ${index} were too long, and the nodes kept only a part; read that with entries(${index}, 1, { typed: true }), and continue with from: ${first}`;
  return new GatewayError(410, { code: "gone", detail, first }, undefined);
}

/** The query part of an address; undefined values are left out. */
export function queryOf(
  range: { readonly from: number; readonly limit?: number | undefined },
  { client, account, text, typed, module, event, table, key, reports, timed, since, until }: EntryFilter,
): string {
  const switches = { ...(text && { text: 1 }), ...(typed && { typed: 1 }), ...(!(reports ?? true) && { reports: 0 }) };
  const times = { ...(timed && { timed: 1 }), since: textOf(since), until: textOf(until) };
  return searchOf({ ...range, client, account, module, event, table, key, ...switches, ...times });
}

/** The gateway refuses the text of an invalid date. */
function textOf(time: Date | string | undefined): string | undefined {
  return time instanceof Date ? (time.toJSON() ?? String(time)) : time;
}

function unlessSilent<T>(waiting: Promise<T>, silence: AbortController): Promise<T> {
  const timer = setTimeout(() => silence.abort(), silenceMsMax);
  return waiting.finally(() => clearTimeout(timer));
}

async function* linesOf(body: Response["body"], silence: AbortController): AsyncGenerator<string, void, undefined> {
  if (body === null) return;
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (;;) {
    const { done, value } = await unlessSilent(reader.read(), silence);
    if (done) return;
    const lines = (rest + value).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) if (line.trim() !== "") yield line;
  }
}
