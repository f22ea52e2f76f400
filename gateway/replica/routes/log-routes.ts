/** Reads of the committed log: its entries page by page or as they come, and the proof that one is committed. */

import { setImmediate as nextTurn } from "node:timers/promises";
import { z } from "zod";
import type { Proof } from "../../../sdk/check-proof.ts";
import { namedMembersOf } from "../../../sdk/named-members.ts";
import type { Contracts } from "../../../state-machine/contracts.ts";
import type { InForce } from "../../../wire/configuration.ts";
import type { LogIndex } from "../../../wire/types.ts";
import { problem } from "../../http/problems.ts";
import { type Answer, type Call, json, type Route, route, type Values } from "../../http/route.ts";
import { base64, entrySchema, problemAnswer, staleParameter } from "../../http/schemas.ts";
import { withList } from "../../http/with-list.ts";
import { atLeastMs, entriesPerPageMax, lagMs, pageBytesMax, timeMs } from "../../limits.ts";
import { lastIndexOf } from "../chunk.ts";
import type { EntryWriter, Filter } from "../entry-text.ts";
import { type Freshness, knownIndexOf, waitForReplica, waitUntilCurrent } from "../fresh-reads.ts";
import { Missing, unbrokenFrom } from "../history/joined-results.ts";
import { behind } from "../progress.ts";
import { waitForProof } from "../proof.ts";
import { findTable, namesOfRow } from "../table-pages.ts";
import { endOf, firstSince, readTime } from "../time-range.ts";
import { flawOfFilter } from "../unknown-filters.ts";
import { chunkFrom, eventStream, gone, jsonLines, serverSent } from "./event-stream.ts";

/** `origin` is the last index that a recovered cluster took over. */
type Parts = {
  readonly origin?: number | undefined;
  readonly replica: Freshness & { readonly isOffline?: boolean };
  readonly entries: EntryWriter;
  readonly contracts: Contracts;
  /** For the names of members in a key. */
  readonly newest?: () => InForce;
};

const timeParameter = z
  .string()
  .refine(
    (text) => readTime(text, "first") !== undefined,
    "expected a day or a time, such as 2026-03-31 or 2026-03-31T12:00:00Z",
  );

const selection = {
  from: z.int().min(-entriesPerPageMax).default(1).describe("The first index wanted; -20 means the last 20 entries."),
  client: z.int().min(0).optional().describe("Only this client's commands."),
  account: z.string().optional().describe("Only entries that changed this account."),
  text: z.int().min(0).max(1).default(0).describe("1: with each result's text for people."),
  typed: z.int().min(0).max(1).default(0).describe("1: with calls, results, events and rows as JSON values."),
  module: z.string().optional().describe("Only entries with a call, publication, event or row of this module."),
  event: z.string().optional().describe("Only entries with this event, such as std/money.Moved."),
  table: z.string().optional().describe("Only entries that changed this table, such as std/money.purse."),
  key: z.array(z.unknown()).optional().describe("With `table`: only this row, by a JSON array of its key's columns."),
  reports: z.int().min(0).max(1).default(1).describe("0: without the validators' reports of their clocks and states."),
  timed: z.int().min(0).max(1).default(0).describe("1: each entry waits for its `time`, which takes up to a second."),
  since: timeParameter
    .optional()
    .describe("Only entries of this time or day in UTC, and later ones. It implies `timed`."),
  until: timeParameter
    .optional()
    .describe("Only entries of this time or day in UTC, and earlier ones. It implies `timed`."),
};
const paging = {
  ...selection,
  before: z
    .int()
    .min(1)
    .optional()
    .describe("With a negative `from`: the last entries below this index that pass the filters."),
  limit: z.int().min(1).max(entriesPerPageMax).default(100).describe("The most entries."),
  stale: staleParameter(),
};
type Selection = Values<typeof selection>;

export const proofSchema: z.ZodType<Proof> = z.object({
  index: z.int(),
  signed: base64.describe("The envelope that the entry's client signed."),
  prevHash: z.string().describe("The chain hash before the entry. Hashes and signatures are in hex."),
  terms: z.array(z.int()).describe("Of this entry, and of those after it up to the certificate."),
  leaves: z.array(z.string()),
  certificate: z.object({
    term: z.int(),
    index: z.int(),
    hash: z.string(),
    endorsements: z.array(z.object({ node: z.int(), signature: z.string() })),
  }),
  configuration: z
    .int()
    .exactOptional()
    .describe("The index of the certificate's configuration, unless it is the genesis."),
});

export function logRoutes(parts: Parts): readonly Route[] {
  const goneAnswer = problemAnswer("The entry is gone; the first available one is `first`.");
  return [
    route({
      id: "followEntries",
      method: "GET",
      path: "/v1/events",
      scope: ["read"],
      summary: "Committed entries with their results, as an endless stream",
      about:
        "Server-sent events, or JSON lines if you accept application/x-ndjson. Continue after the last `id` or `index` that you have, or from the `next` of a later line without an entry.",
      query: selection,
      headers: { "Last-Event-ID": "The last index that you have; it takes precedence over `from`." },
      answers: { 200: { about: "The events.", schema: entrySchema, type: "text/event-stream" }, 410: goneAnswer },
      handle: async (call) => eventsAnswer(parts, call),
    }),
    route({
      id: "listEntries",
      method: "GET",
      path: "/v1/entries",
      scope: ["read"],
      summary: "A page of committed entries with their results",
      query: paging,
      answers: {
        200: {
          about: "`entries`, and in `last` the newest index.",
          schema: z.object({
            entries: z.array(entrySchema),
            last: z.int(),
            next: z.int().describe("The next page's `from`."),
            timedUpTo: z.int().exactOptional().describe("From rules 4 on. Later entries may get their `time` later."),
          }),
        },
        410: goneAnswer,
      },
      handle: async (call) => pageAnswer(parts, call),
    }),
    route({
      id: "getProof",
      method: "GET",
      path: "/v1/entries/{index}/proof",
      scope: ["read"],
      summary: "Proves that an entry is committed",
      about: "A quorum of validators signed the certificate. It does not prove the entry's result.",
      params: { index: z.int().min(1) },
      answers: {
        200: { about: "The entry, the hashes up to the certificate, and the certificate.", schema: proofSchema },
        410: goneAnswer,
      },
      handle: ({ params, signal }) => proofAnswer(parts.replica, params.index, signal),
    }),
  ];
}

/** The first index that a caller wants, or why it cannot get it. */
function startOf({ results, progress }: Freshness, wanted: number, { since }: Selection): number | Answer {
  const { isReady, failure, history } = progress();
  if (failure !== undefined || results.isRenewing || (wanted < 0 && !isReady)) return behind(progress());
  // While earlier entries are still being fetched, fewer than the wanted ones would be a wrong answer.
  const lowest = history === undefined ? unbrokenFrom(results) : 1;
  const start = wanted < 0 ? Math.max(lowest, results.last + 1 + wanted) : Math.max(wanted, 1);
  const time = since === undefined ? undefined : readTime(since, "first");
  const skipped = time === undefined ? 0 : firstSince(results, time);
  // Pruned entries are not missed if the first one here is too early, or has no time.
  if (skipped > results.first) return Math.max(start, skipped);
  if (start >= (wanted < 0 ? unbrokenFrom(results) : results.first)) return start;
  return gone(results.first);
}

/** A reader of the old cluster may have entries that the recovery lost. If it went on, it would miss those that take their places. */
async function beyondTheEnd(
  { replica, origin }: Parts,
  start: number,
  signal: AbortSignal,
): Promise<Answer | undefined> {
  if (origin === undefined) return undefined;
  const { results, written, progress } = replica;
  const last = (): number => Math.max(results.last, written.index, progress().committed ?? 0);
  if (await waitForReplica(replica, () => start <= last() + 1, lagMs, signal)) return undefined;
  if (progress().isBehind) return behind(progress());
  const detail = `the log ends at ${last()}. This cluster was recovered at ${origin}: discard the old one's later entries`;
  return problem("gone", detail, { first: results.first });
}

/** Entries from before rules 4 have no time, so a period that reaches back to them would silently lack them. */
function flawOfPeriod({ results }: Freshness, from: number, since: number | undefined): string | undefined {
  const { firstTimed = results.last + 1 } = results;
  // Entry 1 of a new cluster only sets its rules.
  if (firstTimed <= Math.max(2, results.first, from)) return undefined;
  if (since !== undefined && since > (results.timeOf(firstTimed) ?? Number.POSITIVE_INFINITY)) return undefined;
  return `the entries before ${firstTimed} are from before rules 4, and have no time; start from ${firstTimed}, or select by index`;
}

/** Or why it cannot be applied. */
async function filterOf(
  { replica, contracts, newest }: Parts,
  { query, signal }: Call<Selection>,
): Promise<Filter | Answer> {
  const { client, account, module, event, table, key, text, typed, reports } = query;
  const since = query.since === undefined ? undefined : readTime(query.since, "first");
  const until = query.until === undefined ? undefined : readTime(query.until, "last");
  if (since !== undefined && until !== undefined && since > until)
    return problem("malformed", "until: it is before `since`");
  const untimed = (since ?? until) === undefined ? undefined : flawOfPeriod(replica, query.from, since);
  if (untimed !== undefined) return problem("malformed", untimed);
  const filter = {
    since,
    until,
    isTimed: query.timed === 1 || since !== undefined || until !== undefined,
    client,
    account,
    module,
    event,
    table,
    withText: text === 1,
    isTyped: typed === 1,
    hidesReports: reports === 0,
  };
  // After a start, the state lacks the modules of stored entries for a moment.
  const needsModules = filter.isTyped || (module ?? event ?? table) !== undefined;
  if (needsModules && replica.progress().applied < replica.results.last) return behind(replica.progress());
  if (flawOfFilter(contracts, query) !== undefined && !(await waitUntilCurrent(replica, signal)))
    return behind(replica.progress());
  const flaw = flawOfFilter(contracts, query);
  if (flaw !== undefined) return problem("not-found", flaw);
  if (table === undefined) return key === undefined ? filter : problem("malformed", "key: it needs `table`");
  if (!findTable(contracts, table).ok && !(await waitUntilCurrent(replica, signal))) return behind(replica.progress());
  const found = findTable(contracts, table, newest && namedMembersOf(newest().configuration));
  if (!found.ok) return problem("not-found", found.reason);
  const row = key === undefined ? undefined : namesOfRow(found.value, key);
  return row?.ok === false ? problem("malformed", row.reason) : { ...filter, row: row?.value };
}

async function pageAnswer(parts: Parts, call: Call<Values<typeof paging>>): Promise<Answer> {
  const { replica } = parts;
  // During a long replay, the pages that are there already can be read.
  const { from, before } = call.query;
  if (before !== undefined && from >= 0)
    return problem("malformed", "before: it needs a negative `from`, such as from=-100");
  const isOld = !replica.progress().isReady && from >= 0 && from + call.query.limit <= replica.results.last;
  const wanted = isOld || call.query.stale === 1 ? 0 : replica.written.index;
  if (!(await waitForReplica(replica, () => replica.results.last >= wanted, atLeastMs, call.signal)))
    return behind(replica.progress());
  const start = startOf(replica, from, call.query);
  if (typeof start !== "number") return start;
  // A page from the end counts from the present end, and must name that one: by `last`, readers judge whether it is recent enough.
  const upTo = from < 0 ? replica.results.last : Number.POSITIVE_INFINITY;
  const refusal = await beyondTheEnd(parts, start, call.signal);
  if (refusal !== undefined) return refusal;
  const filter = await filterOf(parts, call);
  if ("status" in filter) return filter;
  const { results } = replica;
  const read = async (chosen: Filter = filter): Promise<Page & { readonly timedUpTo: number }> => ({
    timedUpTo: results.timedUpTo,
    ...(await (before !== undefined || (from < 0 && filter.hidesReports)
      ? readNewest(parts, upTo, chosen, call)
      : readPage(parts, { start, upTo }, chosen, call))),
  });
  const last = Math.min(results.last, upTo);
  let found = await read();
  const lacksTimes =
    filter.isTimed && found.next > found.timedUpTo && found.timedUpTo < last && !endOf(results, filter).isFinal;
  if (lacksTimes && replica.isOffline && results.awaitsTime(last)) {
    const cause = `the entries after ${results.timedUpTo} have no time, since the files end before the validators' next reports`;
    if ((filter.since ?? filter.until) !== undefined)
      return problem("no-quorum", `${cause}: select by index, or end the period earlier`);
    call.warnings.push(cause);
    found = await read({ ...filter, isTimed: false });
  } else if (lacksTimes) {
    // Without this wait, a page would lack the commands of the last second.
    if (!(await waitForReplica(replica, () => !results.awaitsTime(last), timeMs, call.signal)))
      return replica.progress().isBehind
        ? behind(replica.progress())
        : problem("no-quorum", `the entries after ${results.timedUpTo} have no time yet: too few validators report`);
    found = await read();
  }
  const { page, next, timedUpTo } = found;
  // Entries may have been pruned while the page was read.
  if (next < replica.results.first) return gone(replica.results.first);
  return withList(
    json({ last: Math.min(results.last, upTo), next, ...(results.firstTimed !== undefined && { timedUpTo }) }),
    "entries",
    page,
    String,
  );
}

type Page = { readonly page: readonly string[]; readonly next: number };

/** The last `-from` entries that pass the filter, however many reports lie between them. */
async function readNewest(
  { replica: { results, progress }, entries }: Parts,
  upTo: number,
  filter: Filter,
  { query, signal }: Call<Values<typeof paging>>,
): Promise<Page> {
  const next = Math.min(endOf(results, filter).index + 1, upTo + 1, query.before ?? Number.POSITIVE_INFINITY);
  const wanted = Math.min(-query.from, query.limit);
  const page: string[] = [];
  for (
    let [before, bytes] = [next, 0];
    page.length < wanted && bytes <= pageBytesMax && !signal.aborted;
    await nextTurn()
  ) {
    const newest = (filter.hidesReports ? results.lastCommandBefore(before) : before - 1) as LogIndex;
    const chunk = newest < unbrokenFrom(results) ? undefined : results.chunkAt(newest);
    if (chunk === undefined && progress().history !== undefined) return { page, next: results.first - 1 };
    if (chunk === undefined) break;
    const found = (await entries.write(chunk, 0, filter)).flatMap(({ index, json: text }) =>
      index < before ? text : [],
    );
    page.unshift(...found);
    bytes += found.reduce((sum, { length }) => sum + length, 0);
    before = chunk.first;
    if (filter.since !== undefined && (results.timeOf(before) ?? 0) < filter.since) break;
  }
  return { page: page.slice(-wanted), next };
}

async function readPage(
  { replica, entries }: Parts,
  { start, upTo }: { readonly start: number; readonly upTo: number },
  filter: Filter,
  { query, signal }: Call<Values<typeof paging>>,
): Promise<Page> {
  const page: string[] = [];
  let [next, bytes] = [start, 0];
  while (!signal.aborted && next >= replica.results.first) {
    const end = endOf(replica.results, filter);
    const to = Math.min(end.index, upTo);
    const chunk = chunkFrom(replica, next, filter, to);
    if (chunk instanceof Missing) {
      // The next page gets the refusal.
      if (page.length > 0) break;
      throw chunk;
    }
    // After `until`, no entry up to the end of the log passes.
    if (chunk === undefined)
      return { page, next: Math.max(next, (end.isFinal ? Math.min(replica.results.last, upTo) : to) + 1) };
    for (const entry of await entries.write(chunk, next, filter, to)) {
      bytes += entry.json.length;
      if (page.push(entry.json) === query.limit || bytes > pageBytesMax) return { page, next: entry.index + 1 };
    }
    next = Math.min(lastIndexOf(chunk), to) + 1;
    // With a filter, many chunks may have no matching entry.
    await nextTurn();
  }
  return { page, next };
}

async function eventsAnswer(parts: Parts, call: Call<Selection>): Promise<Answer> {
  const { replica, entries } = parts;
  const { headers, query, signal } = call;
  const seen = headers["last-event-id"]?.toString();
  if (seen !== undefined && !/^\d{1,15}$/.test(seen)) return problem("malformed", "Last-Event-ID must be an index");
  const from = seen === undefined ? query.from : Number(seen) + 1;
  const start = startOf(replica, from, query);
  if (typeof start !== "number") return start;
  const refusal = await beyondTheEnd(parts, start, signal);
  if (refusal !== undefined) return refusal;
  // A reader that comes from another gateway may know a module that is not published here yet.
  const lacksTable = query.table !== undefined && !findTable(parts.contracts, query.table).ok;
  if (lacksTable || flawOfFilter(parts.contracts, query) !== undefined)
    await waitForReplica(replica, () => replica.progress().applied >= start - 1, atLeastMs, signal);
  const filter = await filterOf(parts, call);
  if ("status" in filter) return filter;
  const first = chunkFrom(replica, start, filter, start);
  if (first instanceof Missing) return first.answer;
  const form = headers.accept?.includes(jsonLines.type) === true ? jsonLines : serverSent;
  const content = eventStream(replica, entries, { start, knowsStart: from >= 0, filter, form, signal });
  return { status: 200, type: form.type, content };
}

async function proofAnswer(replica: Freshness, index: number, signal: AbortSignal): Promise<Answer> {
  const { results, progress } = replica;
  if (index < results.first) return gone(results.first);
  const isKnown = index <= knownIndexOf(replica);
  const proof = await waitForProof(replica, index as LogIndex, isKnown ? atLeastMs : lagMs, signal);
  if (proof !== undefined) return json(proof);
  if (index < results.first) return gone(results.first);
  return !progress().isBehind && index > knownIndexOf(replica)
    ? problem("not-found", `entry ${index} is not committed yet`)
    : behind(progress());
}
