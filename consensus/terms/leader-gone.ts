/**
 * The signs that a leader is gone, by which a node asks for the next term before its election timer fires.
 * Source: docs/internals/elections.md, Why a leader is replaced.
 */
import type { NodeId } from "../../wire/types.ts";
import type { Effect } from "../protocol.ts";
import { leaderOf, type State } from "../state.ts";
import { onNoProgress } from "./timeouts.ts";

export function onDisconnected({ role, tick, contacts, validators, config }: State, node: NodeId): Effect[] {
  if (role.kind === "follower" && role.leader === node) role.closed = { tick, heardTick: tick };
  if (node !== config.self && validators.includes(node)) contacts.set(node, { closedTick: tick });
  return [];
}

/** A dialer replaces its connection now and then. If the leader is back at once, its process has not ended. */
export function onGreeted({ role, tick, config, contacts }: State, node: NodeId): void {
  if (contacts.get(node)?.closedTick !== undefined) contacts.delete(node);
  if (role.kind !== "follower" || role.leader !== node || role.closed === undefined) return;
  if (tick - role.closed.tick <= config.heartbeatTicks) role.closed = undefined;
}

/** Once all other validators have greeted a restarted node, any leader has a connection to it, and its heartbeat comes soon. */
export function awaitFirstLeader(state: State): void {
  const { config, validators, greetings, tick } = state;
  if (config.firstLeaderTicks === undefined || state.firstLeaderTick > 0) return;
  if (validators.every((node) => node === config.self || greetings.has(node)))
    state.firstLeaderTick = tick + config.firstLeaderTicks;
}

/** True at the tick at which that heartbeat is overdue, as it is after a restart of the whole cluster. */
export function isFirstLeaderMissing(state: State): boolean {
  const isAsStarted = state.enteredTick === 0 && state.stall === undefined;
  return state.tick === state.firstLeaderTick && isAsStarted && leaderOf(state) === undefined;
}

/** The leader's connection has just closed, and now its address refuses one: its process has ended, so no heartbeat is waited for. */
export function onRefused(state: State, node: NodeId): Effect[] {
  const { role, askedTick, tick, config } = state;
  if (role.kind !== "follower" || role.leader !== node || role.closed === undefined) return [];
  return tick - role.closed.tick > config.heartbeatTicks || askedTick !== undefined ? [] : onNoProgress(state);
}

/**
 * True at the tick at which a heartbeat is overdue, soon after the leader's connection has closed. One that is alive dials again at
 * once. A single AE does not show that: it may have waited at the verifier.
 */
export function isLeaderGone({ role, tick, config }: State): boolean {
  const closed = role.kind === "follower" ? role.closed : undefined;
  if (closed === undefined || tick - closed.tick >= config.electionTimeoutTicksMin) return false;
  return tick === closed.heardTick + Math.ceil(1.5 * config.heartbeatTicks);
}
