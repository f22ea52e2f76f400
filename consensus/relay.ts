/**
 * Relays clients' commands to the leader. Any message may be lost, so each begins with its clients' oldest uncommitted commands: then no
 * node gets a command without the earlier ones. Source: docs/internals/requests.md, Order.
 *
 * Gain: gathering relays gives four simulated nodes 1.32 times the rate at 5 Mbit/s with 256 clients. Test:
 * test/sim/hand-overs.test.ts
 */
import { gather, type Row } from "../wire/entries.ts";
import type { ClientId, NodeId } from "../wire/types.ts";
import { lacksSeveralCommits } from "./catch-up/pauses.ts";
import {
  bytesOf,
  followsUncommitted,
  markRelayed,
  oldestOfAll,
  type Waiting,
  waitingOfClient,
} from "./pacing/command-pool.ts";
import { windowBytes } from "./pacing/link-window.ts";
import { type Line, waitingLines } from "./pacing/turns.ts";
import type { Effect } from "./protocol.ts";
import type { State } from "./state.ts";

/**
 * Relays the next commands of these clients, or of all, while the link's window has room. Clients of a busy cluster show their late
 * commands to followers, so unlimited relays would fill the leader's link with commands that it has already.
 */
export function relayNext(state: State, clients?: Iterable<number>): Effect[] {
  const { role, pool } = state;
  if (pool.waitingCount === 0 || role.kind !== "follower" || role.leader === undefined) return [];
  if (lacksSeveralCommits(state) || (state.tick < role.relaysGatherUntil && isLeaderBehind(state))) return [];
  role.relaysGatherUntil = state.tick + gatherPart * state.config.electionTimeoutTicksMin;
  const ids = clients ?? waitingLines(pool.turns).map(({ client }) => client);
  const oldest = oldestOfAll(pool);
  return relayTo(
    state,
    role.leader,
    Array.from(ids, (client) => nextRun(state, client, oldest)),
  );
}

/**
 * While a relayed command waits for longer than the first part of an election timeout, further ones gather for up to the second part.
 * Most of them are late commands of an overloaded cluster, which the leader has already.
 */
const behindPart = 1 / 20;
const gatherPart = 1 / 2;

function isLeaderBehind({ pool, tick, config }: State): boolean {
  return tick - (oldestOfAll(pool)?.relayedTick ?? tick) > behindPart * config.electionTimeoutTicksMin;
}

/**
 * The commands of one client that are relayed now: its oldest ones, unless they went within the last election timeout. They may fill
 * half the link's window, or else an equal share of that. Only the command that has waited longest of all may exceed this: an exception
 * for each client would let many clients fill the link.
 */
function nextRun(state: State, client: number, longestWaiting: Waiting | undefined): Row[] {
  const { pool, config, tick } = state;
  const [oldest] = waitingOfClient(pool, client);
  if (oldest === undefined || followsUncommitted(pool, oldest)) return [];
  const { relayedTick } = oldest;
  if (relayedTick !== undefined && tick - relayedTick < config.electionTimeoutTicksMin) return [];
  // The leader charges this node for repeats, so those of all clients share one batch.
  const countMax = config.batchCommandsMax / (relayedTick === undefined ? 1 : pool.turns.clients);
  const half = windowBytes(state) / 2;
  let room = Math.min(config.batchBytesMax, Math.max(half - pool.relayedBytes, half / pool.turns.clients));
  const run: Row[] = [];
  for (const waiting of waitingOfClient(pool, client)) {
    room -= bytesOf(waiting);
    if (run.length >= countMax || (room < 0 && waiting !== longestWaiting)) break;
    markRelayed(pool, waiting, tick);
    run.push(waiting);
  }
  return run;
}

/**
 * The clients whose commands have found no room in the relays to a new leader. Without an answer they would never hear of that leader,
 * and relaying one large command after the other takes so long that the followers would replace it.
 */
export function unrelayedClients({ pool, role }: State): ClientId[] {
  if (role.kind !== "follower" || role.leader === undefined) return [];
  const isLeftBehind = ({ client }: Line<Waiting>): boolean => {
    const [oldest] = waitingOfClient(pool, client);
    return oldest?.isFromClient === true && oldest.relayedTick === undefined && !followsUncommitted(pool, oldest);
  };
  return waitingLines(pool.turns)
    .filter(isLeftBehind)
    .map(({ client }) => client as ClientId);
}

function relayTo({ config }: State, to: NodeId, runs: readonly (readonly Row[])[]): Effect[] {
  return messagesOf(runs, config.batchCommandsMax, config.batchBytesMax).map((part) => {
    return { kind: "send", message: { kind: "relay", to: [to], entries: gather(part, config.allocate) } };
  });
}

/**
 * Passes commands on to one validator after the other, which relays them to the leader. A standby does this for its clients,
 * which repeat commands that get no result.
 */
export function relayToAny(state: State, rows: readonly Row[]): Effect[] {
  const { configuration, config, validators } = state;
  const to = validators[state.sync.fetchAttempts++ % validators.length];
  if (to === undefined || !configuration.standbys.some(({ id }) => id === config.self)) return [];
  return relayTo(
    state,
    to,
    rows.map((row) => [row]),
  );
}

/** Packs whole runs into messages within both bounds; a single run may exceed them. */
function messagesOf(runs: readonly (readonly Row[])[], countMax: number, bytesMax: number): Row[][] {
  const parts: Row[][] = [];
  let part: Row[] = [];
  let bytes = 0;
  for (const run of runs) {
    if (run.length === 0) continue;
    const size = run.reduce((sum, row) => sum + bytesOf(row), 0);
    if (part.length === 0 || part.length + run.length > countMax || bytes + size > bytesMax) {
      part = [];
      parts.push(part);
      bytes = 0;
    }
    part.push(...run);
    bytes += size;
  }
  return parts;
}
