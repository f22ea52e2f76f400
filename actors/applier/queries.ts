/**
 * The applier's queue of queries. Each is answered once, when the log has reached its index. Queries must not delay
 * commands, so those above the limits are dropped, and clients repeat them.
 */
import { queryWindow } from "../../wire/limits.ts";
import type { ClientId, LogIndex, Query, RequestId } from "../../wire/types.ts";

type Waiting = { readonly query: Query; readonly until: number };

export type Queries = {
  /** Queries that may be answered now, in the order of arrival. */
  ready: Query[];
  /** Queries for an index that is not applied yet; `until` is in milliseconds on the applier's clock. */
  later: Waiting[];
  /** The lowest index that one of them waits for; 0 if there is none. */
  next: LogIndex;
  /** The clients whose last query took long, each with the time until which its queries wait. */
  readonly pausedUntil: Map<ClientId, number>;
  /** Each client's highest numbers, in ascending order. Processes that share a key send theirs slightly out of order. */
  readonly highestOf: Map<ClientId, RequestId[]>;
};

/**
 * The most waiting queries of all clients, and of one. All that wait for one index are answered when it is applied,
 * so `later` may hold only a few.
 */
const readyMax = [512, queryWindow] as const;
const laterMax = [64, queryWindow] as const;
/** Numbers that are remembered for each client. */
export const numbersMax = 64;
/** Milliseconds after which a query is answered even if its index is not applied. */
export const waitMs = 400;
/** After a query that took longer than `shortMs`, its client pauses for this many times its duration. */
const pauseFactor = 3;
const shortMs = 1;
/** Clients repeat an unanswered query this often. */
const repeatMs = 1000;

export function createQueries(): Queries {
  return { ready: [], later: [], next: 0 as LogIndex, pausedUntil: new Map(), highestOf: new Map() };
}

/** Queues a query with a valid signature; returns a word for the reason if it was not queued. */
export function addQuery(queries: Queries, query: Query, applied: LogIndex, now: number): string | undefined {
  const { client, request, index } = query;
  if (!addNumber(queries, client, request)) return "repeated";
  const isReady = index <= applied;
  const room = isReady
    ? hasRoom(queries.ready, client, readyMax)
    : hasRoom(
        queries.later.map((one) => one.query),
        client,
        laterMax,
      );
  if (!room) return "dropped";
  if (isReady) queries.ready.push(query);
  else {
    queries.later.push({ query, until: now + waitMs });
    setNext(queries);
  }
  return undefined;
}

/** False if the query may be a replay: its number is known, or below all that are remembered. */
function addNumber({ highestOf }: Queries, client: ClientId, request: RequestId): boolean {
  const numbers = highestOf.get(client) ?? [];
  const below = numbers.findLastIndex((number) => number <= request);
  if (below < 0 ? numbers.length === numbersMax : numbers[below] === request) return false;
  numbers.splice(below + 1, 0, request);
  if (numbers.length > numbersMax) numbers.shift();
  highestOf.set(client, numbers);
  return true;
}

function hasRoom(all: readonly Query[], client: ClientId, [most, ofOne]: readonly [number, number]): boolean {
  return all.length < most && all.filter((one) => one.client === client).length < ofOne;
}

/** Removes and returns the queries for the index that was just applied. */
export function removeDue(queries: Queries, applied: LogIndex): readonly Query[] {
  const due = queries.later.filter(({ query }) => query.index <= applied).map(({ query }) => query);
  queries.later = queries.later.filter(({ query }) => query.index > applied);
  setNext(queries);
  return due;
}

/** Makes the queries ready that have waited too long for their index. */
export function releaseLate(queries: Queries, now: number): void {
  const late = queries.later.filter(({ until }) => until <= now);
  if (late.length > 0) {
    queries.ready.push(...late.map(({ query }) => query));
    queries.later = queries.later.filter(({ until }) => until > now);
    setNext(queries);
  }
}

export function isPaused({ pausedUntil }: Queries, client: ClientId, now: number): boolean {
  return now < (pausedUntil.get(client) ?? 0);
}

/** True if a query need not wait: unless its client has an answer by then, a repeat comes before the pause ends. */
export function comesAgain(queries: Queries, { client }: Query, now: number): boolean {
  return isPaused(queries, client, now + repeatMs);
}

export function isLong(queryMs: number): boolean {
  return queryMs > shortMs;
}

/**
 * Starts a pause for a client whose last query took long, so that clients take turns by cost. With more such clients each pause is
 * longer: together they get no more of the applier's time than one does.
 */
export function pauseAfter({ pausedUntil }: Queries, client: ClientId, startedAt: number, endedAt: number): void {
  const took = endedAt - startedAt;
  if (!isLong(took)) return;
  for (const [other, until] of pausedUntil) if (until <= startedAt || other === client) pausedUntil.delete(other);
  pausedUntil.set(client, endedAt + ((pauseFactor + 1) * (pausedUntil.size + 1) - 1) * took);
}

/** Milliseconds until a query is due; undefined if none waits. */
export function msUntilDue(queries: Queries, now: number): number | undefined {
  const times = queries.later.map(({ until }) => until);
  for (const { client } of queries.ready) times.push(queries.pausedUntil.get(client) ?? 0);
  return times.length === 0 ? undefined : Math.max(0, Math.min(...times) - now);
}

function setNext(queries: Queries): void {
  const places = queries.later.map(({ query }) => query.index);
  queries.next = (places.length === 0 ? 0 : Math.min(...places)) as LogIndex;
}
