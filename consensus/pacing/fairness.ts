/**
 * Detects a leader that leaves out a client's command. Leaders order each client's commands as they came, in turn with
 * other clients'. So only the oldest command of each client matters: if it stays the oldest for long while others are
 * ordered, it is left out. How many commands a client has waiting, and for how long, is the client's own doing.
 * Source: docs/internals/elections.md, New terms.
 */

import type { Effect } from "../protocol.ts";
import type { State } from "../state.ts";
import { giveUpTerm } from "../timeouts.ts";
import { scaled } from "../timers.ts";
import { oldestOfEach, type Waiting } from "./command-pool.ts";

export type Oldest = {
  readonly waiting: Waiting;
  /** The tick from which on the leader could have ordered it. */
  readonly since: number;
  relayedTick: number;
};

/**
 * Votes out a leader that orders others' commands but not one that this node relayed, even though there is progress.
 */
export function watchFairness(state: State): Effect[] {
  const { role, config, tick } = state;
  if (state.oldest.size === 0 || role.kind !== "follower" || role.leader === undefined) {
    state.fairnessTick = tick;
    return [];
  }
  let since = tick;
  for (const one of state.oldest.values()) since = Math.min(since, one.since);
  if (tick - Math.max(since, state.fairnessTick) < scaled(state, config.fairnessTimeoutTicks)) return [];
  state.fairnessTick = tick;
  const text = `the leader of term ${state.term} leaves out a client's command`;
  return [{ kind: "note", level: "warn", text }, ...giveUpTerm(state)];
}

/** Updates each client's oldest waiting command; called at each tick. */
export function updateOldest(state: State): void {
  const { tick, pool } = state;
  if (pool.turns.size === 0 && state.oldest.size === 0) return;
  const oldest = new Map<number, Oldest>();
  for (const waiting of oldestOfEach(pool)) {
    const client = waiting.entries.clients[waiting.row] ?? 0;
    const before = state.oldest.get(client);
    // Behind another command it could not be ordered yet; otherwise it could be since its arrival.
    const since = before === undefined ? waiting.since : tick;
    oldest.set(client, before?.waiting === waiting ? before : { waiting, since, relayedTick: since });
  }
  state.oldest = oldest;
}
