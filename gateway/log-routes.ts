/** Reads of the committed log: its entries page by page or as they come, and the proof that one is committed. */

import { setImmediate as nextTurn } from "node:timers/promises";
import { z } from "zod";
import type { Proof } from "../sdk/check-proof.ts";
import type { LogIndex } from "../wire/types.ts";
import { lastIndexOf } from "./chunk.ts";
import type { EntryWriter, Filter, WrittenEntry } from "./entry-text.ts";
import { type Freshness, waitForReplica } from "./fresh-reads.ts";
import { aliveMs, atLeastMs, entriesPerPageMax, lagMs } from "./limits.ts";
import { problem } from "./problems.ts";
import { behind } from "./progress.ts";
import { proofOf } from "./proof.ts";
import { type Answer, type Call, json, type Route, route, type Values } from "./route.ts";
import { base64, entrySchema, problemAnswer } from "./schemas.ts";

type Parts = { readonly replica: Freshness; readonly entries: EntryWriter };

const selection = {
  from: z.int().min(-entriesPerPageMax).default(1).describe("The first index wanted; -20 means the last 20 entries."),
  client: z.int().min(0).optional().describe("Only this client's commands."),
  account: z.string().optional().describe("Only entries that changed this account."),
  text: z.int().min(0).max(1).default(0).describe("1: with each result's text for people."),
};
const paging = {
  ...selection,
  limit: z.int().min(1).max(entriesPerPageMax).default(100).describe("The most entries."),
};
type Selection = Values<typeof selection>;

const proofSchema = z.object({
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
}) satisfies z.ZodType<Proof>;

export function logRoutes(parts: Parts): readonly Route[] {
  const goneAnswer = problemAnswer("The entry is gone; the first one that is there is `first`.");
  return [
    route({
      id: "followEntries",
      method: "GET",
      path: "/v1/events",
      summary: "Committed entries with their results, without end",
      about:
        "Server-sent events, or JSON lines if you accept application/x-ndjson. Continue after the last `index` that you have.",
      query: selection,
      headers: { "Last-Event-ID": "The last index that you have; it counts more than `from`." },
      answers: { 200: { about: "The events.", schema: entrySchema, type: "text/event-stream" }, 410: goneAnswer },
      handle: async (call) => eventsAnswer(parts, call),
    }),
    route({
      id: "listEntries",
      method: "GET",
      path: "/v1/entries",
      summary: "A page of committed entries with their results",
      query: paging,
      answers: {
        200: {
          about: "`entries`, and in `last` the newest index.",
          schema: z.object({ entries: z.array(entrySchema), last: z.int() }),
        },
        410: goneAnswer,
      },
      handle: async (call) => pageAnswer(parts, call),
    }),
    route({
      id: "getProof",
      method: "GET",
      path: "/v1/entries/{index}/proof",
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
function startOf({ results, progress }: Freshness, wanted: number): number | Answer {
  const { isReady, failure } = progress();
  if (failure !== undefined || (wanted < 0 && !isReady)) return behind(progress());
  const start = wanted < 0 ? Math.max(results.first, results.last + 1 + wanted) : Math.max(wanted, 1);
  if (start >= results.first) return start;
  return gone(results.first);
}

function filterOf({ query: { client, account, text } }: Call<Selection>): Filter {
  return { client, account, withText: text === 1 };
}

async function pageAnswer({ replica, entries }: Parts, call: Call<Values<typeof paging>>): Promise<Answer> {
  // During a long replay, the pages that are there already can be read.
  const { from } = call.query;
  const isOld = !replica.progress().isReady && from >= 0 && from + call.query.limit <= replica.results.last;
  const wanted = isOld ? 0 : replica.written.index;
  if (!(await waitForReplica(replica, () => replica.results.last >= wanted, atLeastMs, call.signal)))
    return behind(replica.progress());
  const start = startOf(replica, from);
  if (typeof start !== "number") return start;
  const { results } = replica;
  const [filter, limit] = [filterOf(call), call.query.limit];
  const found: WrittenEntry[] = [];
  for (let next = start; next <= results.last && found.length < limit && !call.signal.aborted; ) {
    const chunk = results.chunkAt(Math.max(next, 1) as LogIndex);
    if (chunk === undefined) break;
    found.push(...entries.write(chunk, next, filter));
    next = lastIndexOf(chunk) + 1;
    // With a filter, many chunks may have no matching entry.
    await nextTurn();
  }
  const page = found.slice(0, limit).map((one) => one.json);
  return { ...json(undefined), content: `{"entries":[${page.join(",")}],"last":${results.last}}\n` };
}

type Form = {
  readonly type: string;
  readonly event: (entry: WrittenEntry) => string;
  /** Shows that the connection works while there are no new entries. */
  readonly alive: (last: number) => string;
};

const serverSent: Form = {
  type: "text/event-stream",
  event: ({ index, json: data }) => `id: ${index}\ndata: ${data}\n\n`,
  alive: (last) => `: ${last}\n\n`,
};
const jsonLines: Form = {
  type: "application/x-ndjson",
  event: ({ json: data }) => `${data}\n`,
  alive: (last) => `{"last":${last}}\n`,
};

function eventsAnswer(parts: Parts, call: Call<Selection>): Answer {
  const seen = call.headers["last-event-id"]?.toString();
  if (seen !== undefined && !/^\d{1,15}$/.test(seen)) return problem("malformed", "Last-Event-ID must be an index");
  const start = startOf(parts.replica, seen === undefined ? call.query.from : Number(seen) + 1);
  if (typeof start !== "number") return start;
  const form = call.headers.accept?.includes(jsonLines.type) === true ? jsonLines : serverSent;
  return { status: 200, type: form.type, content: events(parts, start, filterOf(call), form, call.signal) };
}

/** Reads from disk at the caller's pace, so that a slow one costs the memory of one piece. */
async function* events(
  { replica, entries }: Parts,
  start: number,
  filter: Filter,
  form: Form,
  signal: AbortSignal,
): AsyncGenerator<string, void, undefined> {
  const { results } = replica;
  let wake = (): void => undefined;
  const hear = (): void => wake();
  const stopHearing = replica.onNews(hear);
  signal.addEventListener("abort", hear, { once: true });
  try {
    let next = start;
    for (let sentAt = performance.now(); !signal.aborted && replica.progress().failure === undefined; ) {
      const chunk = results.chunkAt(Math.max(next, 1) as LogIndex);
      let text = "";
      if (chunk !== undefined) {
        text = entries.write(chunk, next, filter).map(form.event).join("");
        next = lastIndexOf(chunk) + 1;
        await nextTurn();
      } else if (performance.now() - sentAt >= aliveMs) text = form.alive(results.last);
      else
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      if (text === "") continue;
      yield text;
      sentAt = performance.now();
    }
  } finally {
    stopHearing();
    signal.removeEventListener("abort", hear);
  }
}

async function proofAnswer(replica: Freshness, index: number, signal: AbortSignal): Promise<Answer> {
  const { results, progress, written } = replica;
  if (index < results.first) return gone(results.first);
  const isKnown = index <= Math.max(written.index, progress().committed ?? 0);
  let proof: Proof | undefined;
  const isProven = (): boolean => {
    proof ??= proofOf(results, index as LogIndex);
    return proof !== undefined;
  };
  await waitForReplica(replica, isProven, isKnown ? atLeastMs : lagMs, signal);
  if (proof !== undefined) return json(proof);
  return progress().isReady && !isKnown
    ? problem("not-found", `entry ${index} is not committed yet`)
    : behind(progress());
}

function gone(first: LogIndex): Answer {
  return problem("gone", `the first entry here is ${first}`, { first });
}
