/** Relays clients' commands to the leader. Source: docs/internals/requests.md, Clients. */
import { gather, type Row } from "../wire/entries.ts";
import type { NodeId } from "../wire/types.ts";
import { bytesOf, markRelayed, oldestOfEach, oldestWaiting } from "./pacing/command-pool.ts";
import { windowBytes } from "./pacing/link-window.ts";
import { waitingLines } from "./pacing/turns.ts";
import type { Effect } from "./protocol.ts";
import type { State } from "./state.ts";

/**
 * Relays the next commands of these clients, or of all, while the link's window has room. This node's votes travel behind its relays,
 * and clients of a busy cluster send each command to every validator: unlimited relays would delay the votes for seconds.
 */
export function relayNext(state: State, clients?: Iterable<number>): Effect[] {
  const { role, pool } = state;
  if (pool.waitingCount === 0 || role.kind !== "follower" || role.leader === undefined) return [];
  // The clients' own shares may add as much again.
  const bytesMax = windowBytes(state) / 2;
  return relayWaiting(
    state,
    [...(clients ?? waitingLines(pool.turns).map(({ client }) => client))].flatMap((client) =>
      markRelayed(pool, client, bytesMax, state.tick),
    ),
  );
}

/** Relays these commands to the leader, if it is known. They stay in the pool until they are in the log. */
function relayWaiting(state: State, rows: readonly Row[]): Effect[] {
  const { role } = state;
  if (role.kind !== "follower" || role.leader === undefined) return [];
  return relayTo(state, role.leader, rows);
}

function relayTo({ config }: State, to: NodeId, rows: readonly Row[]): Effect[] {
  return messagesOf(rows, config.batchCommandsMax, config.batchBytesMax).map((part) => {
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
  return relayTo(state, to, rows);
}

/** Splits commands into messages within both bounds; a single command may exceed them. */
function messagesOf(rows: readonly Row[], countMax: number, bytesMax: number): Row[][] {
  const parts: Row[][] = [];
  let part: Row[] = [];
  let bytes = 0;
  for (const row of rows) {
    const size = bytesOf(row);
    if (part.length === 0 || part.length === countMax || bytes + size > bytesMax) {
      part = [];
      parts.push(part);
      bytes = 0;
    }
    part.push(row);
    bytes += size;
  }
  return parts;
}

/** Once in an election timeout, relays the first commands again of each client whose oldest one is that old: the message may have been lost. */
export function relayAgain(state: State): Effect[] {
  const { config, role, tick, pool } = state;
  const dueTick = tick - config.electionTimeoutTicksMin;
  if (role.kind !== "follower" || role.leader === undefined || role.repeatedTick > dueTick) return [];
  const due = oldestOfEach(pool).filter(({ relayedTick = tick }) => relayedTick <= dueTick);
  if (due.length === 0) return [];
  role.repeatedTick = tick;
  // The leader charges this node for repeats, so all clients share one batch. Each gets a command.
  const share = Math.ceil(config.batchCommandsMax / due.length);
  const bytesMax = Math.min(config.batchBytesMax, windowBytes(state)) / due.length;
  const firstOf = ({ entries, row }: Row): Row[] =>
    messagesOf(oldestWaiting(pool, entries.clients[row] ?? 0, share), share, bytesMax)[0] ?? [];
  return relayWaiting(state, due.flatMap(firstOf));
}
