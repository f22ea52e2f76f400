/**
 * The uncommitted client commands that this node knows: those that wait for a place in the log, and the ids of those
 * that have one. The election timer and suspicion.ts watch them. Clients take turns (turns.ts), so a flood delays only the
 * client that causes it. The commands of one client stay in order of arrival.
 */
import { type Allocate, digestAt, type Entries, gather, gatherHints, isSparse, type Row } from "../../wire/entries.ts";
import type { ClientId, Digest, RequestId } from "../../wire/types.ts";
import type { RepeatedCommand } from "../protocol.ts";
import { createRequestWindow, mark, type RequestWindow, standingOf } from "../request-window.ts";
import { declaredWorkOf, type ExpectedWork, roomOf, turnCostOf } from "./command-cost.ts";
import { turnCostMax } from "./limits.ts";
import type { Work } from "./log-work.ts";
import { hasRequest, type RequestSet, setRequests } from "./request-set.ts";
import {
  addFirst,
  addItem,
  createTurns,
  dropHeads,
  keepItems,
  nextItem,
  removeItem,
  type Turns,
  waitingLines,
} from "./turns.ts";

export type Waiting = {
  entries: Entries;
  row: number;
  readonly request: number;
  readonly since: number;
  /** Expected work of the state machine (command-cost.ts). */
  readonly work: number;
  /** False if it has been in the log: its room was given back then. */
  readonly takesRoom: boolean;
  /** True if this node got it from its client, and not only from peers. */
  isFromClient: boolean;
  /** True once it left the pool other than by its turn. */
  gone: boolean;
  /** The tick at which it was last relayed to the present leader, if it was. */
  relayedTick: number | undefined;
};

type Client = {
  /** The requests that wait for a place in the log. */
  readonly requests: Map<number, Waiting>;
  /** The requests in the log above the commit index. */
  readonly logged: RequestSet;
  /** Requests known to be committed. The applier may know more. */
  committed: RequestWindow;
  /** Lower bound of the waiting requests' numbers. */
  lowestWaiting: number;
  /** Measured work of its commands divided by the expected work; learned from the applier (backlog.ts). */
  pace: number;
  /** Measured work that has to pass before its pace may fall again. */
  probation: number;
};

export type CommandPool = {
  readonly workOf: ExpectedWork;
  /** See `declaredWorkOf`. */
  declaredWork: number;
  readonly workCache: WeakMap<Entries, Work>;
  readonly clients: Map<number, Client>;
  readonly turns: Turns<Waiting>;
  waitingCount: number;
  /** Bytes of the waiting commands that are relayed. */
  relayedBytes: number;
  /** Room that became free since this was last emptied, by client (command-cost.ts). */
  left: Map<ClientId, number>;
  /**
   * Commands that were dropped since this was last emptied, since no leader will order them: later ones of their client took
   * effect, so their own numbers fell below the window, or the configuration has changed.
   */
  stale: RepeatedCommand[];
};

/** The queue is compacted when its dropped commands exceed the waiting ones by more than this. */
const goneMax = 4096;

export function createCommandPool(workOf: ExpectedWork): CommandPool {
  return {
    workOf,
    declaredWork: 0,
    workCache: new WeakMap(),
    clients: new Map(),
    turns: createTurns(turnCostMax),
    waitingCount: 0,
    relayedBytes: 0,
    left: new Map(),
    stale: [],
  };
}

/** The paces so far were measured against another declaration. */
export function declareWork(pool: CommandPool, work: number): void {
  pool.declaredWork = work;
  for (const client of pool.clients.values()) client.pace = 1;
}

export function clientOf(pool: CommandPool, id: number): Client {
  const known = pool.clients.get(id);
  if (known !== undefined) return known;
  const committed = createRequestWindow();
  const client: Client = {
    requests: new Map(),
    logged: new Map(),
    committed,
    lowestWaiting: Number.POSITIVE_INFINITY,
    pace: 1,
    probation: 0,
  };
  pool.clients.set(id, client);
  return client;
}

/**
 * Adds commands that arrived, except known ones. `committed` are commands that no leader will order any more, since
 * their numbers have taken effect or are below the window, or `mayEnter` is false for their client.
 */
export function addCommands(
  pool: CommandPool,
  entries: Entries,
  tick: number,
  mayEnter: (client: ClientId) => boolean,
): { readonly added: Waiting[]; readonly committed: RepeatedCommand[] } {
  const added: Waiting[] = [];
  const committed: RepeatedCommand[] = [];
  for (let row = 0; row < entries.count; row++) {
    const id = (entries.clients[row] ?? 0) as ClientId;
    const request = (entries.requests[row] ?? 0) as RequestId;
    const client = clientOf(pool, id);
    const waiting = waitingOf(pool, entries, row, tick, true);
    if (standingOf(client.committed, request) !== "fresh" || !mayEnter(id)) {
      const payer = entries.payers?.[row];
      committed.push({ ...identify(entries, row), ...(payer === undefined ? {} : { payer }) });
      giveRoom(pool, waiting);
      continue;
    }
    const known = client.requests.get(request);
    if (known !== undefined || hasRequest(client.logged, request)) {
      if (known !== undefined) known.isFromClient ||= waiting.isFromClient;
      giveRoom(pool, waiting);
      continue;
    }
    client.requests.set(request, waiting);
    client.lowestWaiting = Math.min(client.lowestWaiting, request);
    addItem(pool.turns, id, waiting);
    added.push(waiting);
  }
  pool.waitingCount += added.length;
  return { added, committed };
}

function waitingOf(pool: CommandPool, entries: Entries, row: number, since: number, takesRoom: boolean): Waiting {
  const work = pool.workOf(entries.data, entries.payloadStarts[row] ?? 0, entries.payloadEnds[row] ?? 0);
  const request = entries.requests[row] ?? 0;
  const isFromClient = (entries.payers?.[row] ?? 0) > 0;
  return { entries, row, request, since, work, takesRoom, isFromClient, gone: false, relayedTick: undefined };
}

/** Copies commands that arrived together out of their memory, if that holds mostly other bytes: only theirs take room. */
export function compactWaiting(added: readonly Waiting[], allocate: Allocate): void {
  const bytes = added.reduce((sum, waiting) => sum + bytesOf(waiting), 0);
  if (added[0] === undefined || !isSparse(added[0].entries, bytes)) return;
  const hints = gatherHints(added);
  const entries = { ...gather(added, allocate), ...(hints === undefined ? {} : { hints }) };
  for (const [row, waiting] of added.entries()) {
    waiting.entries = entries;
    waiting.row = row;
  }
}

export type BatchLimits = {
  readonly countMax: number;
  readonly bytesMax: number;
  /** Work of the state machine in microseconds. */
  readonly workMax: number;
  /** True for a client whose commands end their batch. */
  readonly isLast: (client: ClientId) => boolean;
};

/** Removes and returns the next commands by turn, within all limits, but at least one if any waits. */
export function removeBatch(
  pool: CommandPool,
  { countMax, bytesMax, workMax, isLast }: BatchLimits,
): { readonly rows: Row[]; readonly work: number } {
  const rows: Row[] = [];
  let bytes = 0;
  let work = 0;
  for (let waiting = nextItem(pool.turns); waiting !== undefined; waiting = nextItem(pool.turns)) {
    if (waiting.gone) {
      removeItem(pool.turns, 0);
      continue;
    }
    const { entries, row, request } = waiting;
    const client = clientOf(pool, entries.clients[row] ?? 0);
    const size = bytesOf(waiting);
    const cost = (waiting.work + declaredWorkOf(pool, entries.clients[row] ?? 0)) * client.pace;
    if (rows.length === countMax || (rows.length > 0 && (bytes + size > bytesMax || work + cost > workMax))) break;
    bytes += size;
    work += cost;
    removeItem(pool.turns, turnCostOf(size, cost));
    leave(pool, waiting);
    client.requests.delete(request);
    rows.push(waiting);
    if (isLast((entries.clients[row] ?? 0) as ClientId)) break;
  }
  return { rows, work };
}

/** True if the command that its client gave just before this one is in the log, where it may still be displaced. */
export function followsUncommitted(pool: CommandPool, { entries, row, request }: Waiting): boolean {
  const { logged, committed } = clientOf(pool, entries.clients[row] ?? 0);
  return hasRequest(logged, request - 1) && standingOf(committed, (request - 1) as RequestId) === "fresh";
}

export function markRelayed(pool: CommandPool, waiting: Waiting, tick: number): void {
  if (waiting.relayedTick === undefined) pool.relayedBytes += bytesOf(waiting);
  waiting.relayedTick = tick;
}

/** There is a new leader, which has got no relays yet. */
export function unmarkRelayed(pool: CommandPool): void {
  for (const { items } of waitingLines(pool.turns)) {
    for (const waiting of items) if (waiting !== undefined) waiting.relayedTick = undefined;
  }
  pool.relayedBytes = 0;
}

/** The waiting commands of one client, the oldest first; they stay in the pool. */
export function* waitingOfClient(pool: CommandPool, client: number): Generator<Waiting> {
  const { items, head } = pool.turns.lines.get(client) ?? { items: [], head: 0 };
  for (let at = head; at < items.length; at++) {
    const waiting = items[at];
    if (waiting?.gone === false) yield waiting;
  }
}

/** The command that has waited longest, of those whose turn is next for their client. */
export function oldestOfAll(pool: CommandPool): Waiting | undefined {
  let oldest: Waiting | undefined;
  dropHeads(pool.turns, isGone);
  for (const { items, head } of waitingLines(pool.turns)) {
    const waiting = items[head];
    if (waiting !== undefined && (oldest === undefined || waiting.since < oldest.since)) oldest = waiting;
  }
  return oldest;
}

/** These commands have got a place in the log. Returns the tick at which the oldest of them arrived; infinity if none was waiting. */
export function markLogged(pool: CommandPool, entries: Entries): number {
  let since = Number.POSITIVE_INFINITY;
  eachRun(pool, entries, (run) => {
    since = Math.min(since, dropFromWaiting(pool, entries, run));
    setRequests(run.client.logged, entries.requests, run, true);
  });
  return since;
}

/**
 * These commands have lost their place in the log. They wait again in front of their clients' later ones, so that a change of the
 * leader neither loses nor reorders them. `since` is the tick from which on this node has known them.
 */
export function markDisplaced(
  pool: CommandPool,
  parts: readonly Entries[],
  since: number,
  mayEnter: (client: ClientId) => boolean,
): void {
  const returned: Waiting[] = [];
  for (const entries of parts) {
    eachRun(pool, entries, (run) => {
      const { client, from, to } = run;
      const id = (entries.clients[from] ?? 0) as ClientId;
      setRequests(client.logged, entries.requests, run, false);
      if (!mayEnter(id)) return;
      // A leader is judged by each client's first waiting command, so that one must be as old as any behind it.
      const [first] = waitingOfClient(pool, id);
      const oldestSince = Math.min(since, first?.since ?? since);
      for (let row = from; row < to; row++) {
        const request = (entries.requests[row] ?? 0) as RequestId;
        if (standingOf(client.committed, request) !== "fresh" || client.requests.has(request)) continue;
        const waiting = waitingOf(pool, entries, row, oldestSince, false);
        client.requests.set(request, waiting);
        client.lowestWaiting = Math.min(client.lowestWaiting, request);
        returned.push(waiting);
      }
    });
  }
  if (returned.length === 0) return;
  for (const [id, items] of Map.groupBy(returned, ({ entries, row }) => entries.clients[row] ?? 0))
    addFirst(pool.turns, id, items);
  pool.waitingCount += returned.length;
  unmarkRelayed(pool);
}

/** These commands are committed. Waiting commands that fall below their client's window are dropped. */
export function markCommitted(pool: CommandPool, entries: Entries): void {
  eachRun(pool, entries, (run) => {
    const { client } = run;
    dropFromWaiting(pool, entries, run);
    setRequests(client.logged, entries.requests, run, false);
    for (let row = run.from; row < run.to; row++) {
      const request = (entries.requests[row] ?? 0) as RequestId;
      if (standingOf(client.committed, request) === "fresh") mark(client.committed, request);
    }
    if (standingOf(client.committed, client.lowestWaiting as RequestId) === "stale") dropStale(pool, client);
  });
}

/** Returns the tick at which the oldest of the dropped commands arrived. */
function dropFromWaiting(pool: CommandPool, entries: Entries, { client: { requests }, from, to }: Run): number {
  let since = Number.POSITIVE_INFINITY;
  // On a follower, mostly nothing waits.
  for (let row = from; row < to && requests.size > 0; row++) {
    const waiting = requests.get(entries.requests[row] ?? 0);
    if (waiting === undefined) continue;
    requests.delete(waiting.request);
    leave(pool, waiting);
    since = Math.min(since, waiting.since);
  }
  return since;
}

function dropStale(pool: CommandPool, client: Client): void {
  client.lowestWaiting = Number.POSITIVE_INFINITY;
  for (const [request, waiting] of client.requests) {
    if (standingOf(client.committed, request as RequestId) === "stale") {
      client.requests.delete(request);
      leave(pool, waiting);
      pool.stale.push(identify(waiting.entries, waiting.row));
    } else client.lowestWaiting = Math.min(client.lowestWaiting, request);
  }
}

/** Drops the waiting commands of clients for which `isWanted` is false, as stale ones. */
export function dropWaiting(pool: CommandPool, isWanted: (client: ClientId) => boolean): void {
  for (const [id, { requests }] of pool.clients) {
    if (requests.size === 0 || isWanted(id as ClientId)) continue;
    for (const [request, waiting] of requests) {
      requests.delete(request);
      leave(pool, waiting);
      pool.stale.push(identify(waiting.entries, waiting.row));
    }
  }
}

/** Restores which requests of a client are committed. */
export function restoreCommitted(pool: CommandPool, id: ClientId, committed: RequestWindow): void {
  clientOf(pool, id).committed = { ...committed, runs: [...committed.runs] };
}

function identify(entries: Entries, row: number): RepeatedCommand {
  const client = (entries.clients[row] ?? 0) as ClientId;
  const request = (entries.requests[row] ?? 0) as RequestId;
  return { client, request, leaf: digestAt(entries.leaves, row).slice() as Digest };
}

export function bytesOf({ entries, row }: Row): number {
  return (entries.ends[row] ?? 0) - (entries.starts[row] ?? 0);
}

function isGone({ gone }: Waiting): boolean {
  return gone;
}

function leave(pool: CommandPool, waiting: Waiting): void {
  waiting.gone = true;
  pool.waitingCount--;
  if (waiting.relayedTick !== undefined) pool.relayedBytes -= bytesOf(waiting);
  giveRoom(pool, waiting);
}

function giveRoom({ left }: CommandPool, waiting: Waiting): void {
  if (!waiting.takesRoom) return;
  const client = (waiting.entries.clients[waiting.row] ?? 0) as ClientId;
  left.set(client, (left.get(client) ?? 0) + roomOf(bytesOf(waiting), waiting.work));
}

/** Neighbouring entries of one client: rows [from, to). */
type Run = { readonly client: Client; readonly from: number; readonly to: number };

function eachRun(pool: CommandPool, { count, clients }: Entries, visit: (run: Run) => void): void {
  for (let from = 0, to = 0; from < count; from = to) {
    const id = clients[from] ?? 0;
    do to++;
    while (to < count && clients[to] === id);
    visit({ client: clientOf(pool, id), from, to });
  }
  // If one command is never ordered, the ones that overtook it must not stay in memory.
  if (pool.turns.size > 2 * pool.waitingCount + goneMax) keepItems(pool.turns, (waiting) => !waiting.gone);
}
