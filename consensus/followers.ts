/**
 * A leader's view of followers that cannot follow its log. One that is far behind gets no entries: it could not use
 * them, but would have to check their signatures. Source: docs/internals/catching-up.md.
 */
import type { LogIndex, Nack } from "../wire/types.ts";
import { patienceTicks } from "./pacing/round-time.ts";
import type { Recipients } from "./protocol.ts";
import type { Leader, State } from "./state.ts";
import { lastIndex } from "./tail.ts";

export type FollowerView = {
  /** When the log was last sent to it again, and where its own log ended then. */
  readonly resentTick: number;
  readonly lastIndex: LogIndex;
  /** Its commit index, and when that last increased. */
  readonly commitIndex: LogIndex;
  readonly movedTick: number;
  /** When it last reported that it is far behind. */
  readonly behindTick: number;
};

/** Heartbeats that a follower far behind has to catch up by its own requests before the leader helps again. */
const patienceHeartbeats = 20;

/** The view of a follower that never complained. */
const unknown: FollowerView = {
  resentTick: Number.NEGATIVE_INFINITY,
  lastIndex: -1 as LogIndex,
  commitIndex: -1 as LogIndex,
  movedTick: Number.NEGATIVE_INFINITY,
  behindTick: Number.NEGATIVE_INFINITY,
};

/** A follower reported that it is far behind. Returns true if it makes no progress by itself and needs help. */
export function recordFarBehind({ tick, config }: State, role: Leader, nack: Nack): boolean {
  const view = role.followers.get(nack.node) ?? unknown;
  const hasMoved = nack.commitIndex > view.commitIndex;
  const isStuck = tick - view.movedTick >= patienceHeartbeats * config.heartbeatTicks;
  const movedTick = hasMoved || isStuck ? tick : view.movedTick;
  role.followers.set(nack.node, { ...view, commitIndex: nack.commitIndex, movedTick, behindTick: tick });
  return isStuck;
}

/**
 * A follower reported that it lacks some entries. Returns true if they should be sent again. It complains about every
 * AE in flight, and one answer is enough.
 */
export function recordComplaint(state: State, role: Leader, { node, lastIndex: index }: Nack): boolean {
  const { tick, config, tail } = state;
  const view = role.followers.get(node) ?? unknown;
  const hasMoved = index > view.lastIndex && index <= lastIndex(tail);
  // The last answer may still wait on a full link, where another copy would only delay it.
  const isUnderWay = tick - view.resentTick < Math.max(config.heartbeatTicks, patienceTicks(state));
  if (isUnderWay && !hasMoved) return false;
  role.followers.set(node, { ...unknown, resentTick: tick, lastIndex: index });
  return true;
}

/** Heartbeats for which one complaint counts: a follower that checks a chunk complains late. */
const complaintHeartbeats = 10;

/** The followers that are far behind. They complain about each heartbeat until `recordComplaint` can help them. */
export function behind({ tick, config }: State, role: Leader): Exclude<Recipients, string> {
  const recent = tick - complaintHeartbeats * config.heartbeatTicks;
  return [...role.followers].filter(([, view]) => view.behindTick >= recent).map(([node]) => node);
}

/** The recipients of new entries. */
export function inStep(state: State, role: Leader): Recipients {
  const without = behind(state, role);
  if (without.length === 0) return "others";
  const { validators, config } = state;
  return validators.filter((node) => node !== config.self && !without.includes(node));
}
