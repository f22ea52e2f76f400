/** The election timer, and the pauses between requests for missing entries; times are in ticks. */
import type { State } from "./state.ts";

/** Restarts the election timer with a random timeout, doubled for each term that failed. */
export function restartTimer(state: State): void {
  state.restartedTick = state.tick;
  state.deadlineTick = state.tick + scaled(state, drawTimeout(state));
}

/** Leaves at least the shortest timeout, doubled like the timer, before it fires. This does not count as progress. */
export function extendTimer(state: State): void {
  state.deadlineTick = Math.max(state.deadlineTick, state.tick + scaled(state, state.config.electionTimeoutTicksMin));
}

/** Stops the election timer for this tick. */
export function pauseTimer(state: State): void {
  state.restartedTick++;
  state.deadlineTick++;
}

/** There was progress: timeouts return to their shortest length. */
export function resetTimeouts(state: State): void {
  state.backoff = 0;
  restartTimer(state);
}

/** The first sign that there is no progress: from now on, each new term doubles the timeouts. */
export function beginBackoff(state: State): void {
  if (state.backoff > 0) return;
  state.backoff = 1;
  state.failedTerms = 0;
}

/** True if this node has a leader, and has seen progress within the shortest election timeout. */
export function seesProgress({ role, config, tick, restartedTick }: State): boolean {
  const hasLeader = role.kind === "leader" || (role.kind === "follower" && role.leader !== undefined);
  return hasLeader && tick - restartedTick < config.electionTimeoutTicksMin;
}

/** True if the leader itself asks for another term: then nobody needs a second opinion. */
export function leaderGivesUp(state: State): boolean {
  const { role, term, config } = state;
  const leader = role.kind === "leader" ? config.self : role.kind === "follower" ? role.leader : undefined;
  const said = leader === undefined ? undefined : state.timeouts.get(leader);
  return said !== undefined && said.term > term && isRecent(state, said.tick);
}

/** True if a TO that arrived at this tick still counts. */
export function isRecent(state: State, tick: number): boolean {
  return tick >= state.tick - scaled(state, state.config.electionTimeoutTicksMax);
}

/** A random election timeout between the two bounds. */
export function drawTimeout(state: State): number {
  const { electionTimeoutTicksMin: min, electionTimeoutTicksMax: max } = state.config;
  return min + Math.floor(nextRandom(state) * (max - min + 1));
}

const backoffMax = 6;

/** A time in ticks, doubled for each term that failed since the last progress. */
export function scaled(state: State, ticks: number): number {
  // Progress resets `backoff` alone.
  return state.backoff === 0 ? ticks : ticks * 2 ** Math.min(state.failedTerms, backoffMax);
}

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

/** Mulberry32, in [0, 1). Only timers use it, so its quality matters little, but it has to be reproducible. */
function nextRandom(state: State): number {
  state.random = (state.random + 0x6d2b79f5) >>> 0;
  let x = state.random;
  x = Math.imul(x ^ (x >>> 15), x | 1);
  x ^= x + Math.imul(x ^ (x >>> 7), x | 61);
  return ((x ^ (x >>> 14)) >>> 0) / 2 ** 32;
}
