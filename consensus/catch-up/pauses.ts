/** The pauses between SYNC requests; times are in ticks. Source: docs/internals/catching-up.md, SYNC. */
import { patienceTicks } from "../pacing/round-time.ts";
import type { State } from "../state.ts";

/** The most times that the pause between requests doubles. */
const backoffMax = 6;
/** Most heartbeats that the usual time of answers may count for: a lost answer must not cost minutes. */
const answerHeartbeatsMax = 20;
/** A node without a leader asks whether there are new entries at all. Silence then means none, or a broken link, rather than slowness. */
const leaderlessBackoffMax = 2;

/** True if others have certainly or probably committed entries that this node has not. */
export function knowsOfMore({ pendingCommit, sync, tail }: State): boolean {
  return pendingCommit !== undefined || sync.aheadIndex > tail.base;
}

/** True if this node has had no AE of a leader for the longest election timeout, or has led for that long without progress. */
export function hearsNoLeader({ role, sync, tick, restartedTick, config }: State): boolean {
  return tick - (role.kind === "leader" ? restartedTick : sync.leaderTick) >= config.electionTimeoutTicksMax;
}

/**
 * True if another SYNC request may be sent. An answer may have a megabyte, so a request waits for twice the usual time of
 * answers. Until one helps, the time between requests doubles, so that slow nodes do not drown in answers.
 */
export function mayAsk(state: State): boolean {
  const { heartbeatTicks } = state.config;
  const usual = Math.min(2 * state.sync.answerTicks, answerHeartbeatsMax * heartbeatTicks);
  const isGuessing = hearsNoLeader(state) && !knowsOfMore(state);
  const doublings = Math.min(state.sync.fetchFailures, isGuessing ? leaderlessBackoffMax : backoffMax);
  const patience = Math.max(2 * heartbeatTicks, usual) * 2 ** doublings;
  return state.tick - state.sync.fetchTick >= patience;
}

/**
 * The least wait for entries or votes that are probably on their way. A request brings whole entries, and so adds to the queue that has
 * delayed them. With default timers this is two heartbeats, but it grows with `timeoutScale` and with slow rounds, as the queues do.
 */
export function underWayTicks(state: State): number {
  const { heartbeatTicks, electionTimeoutTicksMin } = state.config;
  return Math.max(2 * heartbeatTicks, electionTimeoutTicksMin / 5, patienceTicks(state));
}
