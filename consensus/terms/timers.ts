/** The election timer, and the other times of elections, in ticks. Source: docs/internals/elections.md, Timers. */
import type { Stall, State } from "../state.ts";

/** Restarts the election timer with a random timeout, which is longer for each term that failed. */
export function restartTimer(state: State): void {
  state.restartedTick = state.tick;
  state.deadlineTick = state.tick + scaled(state, drawTimeout(state));
}

/** Leaves at least the shortest timeout, scaled like the timer, before it fires. This does not count as progress. */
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
  state.stall = undefined;
  restartTimer(state);
}

/** The first sign that there is no progress: from now on, each new term lengthens the timeouts. */
export function beginStall(state: State): Stall {
  state.stall ??= { firings: 1, failedTerms: 0 };
  return state.stall;
}

/** True if this node has a leader, and has seen progress within the shortest election timeout. */
export function seesProgress({ role, config, tick, restartedTick }: State): boolean {
  const hasLeader = role.kind === "leader" || (role.kind === "follower" && role.leader !== undefined);
  return hasLeader && tick - restartedTick < config.electionTimeoutTicksMin;
}

/** True if the leader itself asks for another term: then nobody needs a second opinion. */
export function leaderGivesUp(state: State): boolean {
  const { role, config } = state;
  const leader = role.kind === "leader" ? config.self : role.kind === "follower" ? role.leader : undefined;
  const said = leader === undefined ? undefined : state.timeouts.get(leader);
  return said !== undefined && isRecent(state, said.tick);
}

/** True if a TO that arrived at this tick still counts. */
export function isRecent(state: State, tick: number): boolean {
  return tick >= state.tick - scaled(state, state.config.electionTimeoutTicksMax);
}

export function hasAskedRecently(state: State): boolean {
  return state.askedTick !== undefined && isRecent(state, state.askedTick);
}

/** A random election timeout between the two bounds. */
export function drawTimeout(state: State): number {
  const { electionTimeoutTicksMin: min, electionTimeoutTicksMax: max } = state.config;
  return min + Math.floor(nextRandom(state) * (max - min + 1));
}

const scaleMax = 64;

/**
 * A time in ticks, k+1 times as long after k terms have failed since the last progress, as in Tendermint. Liars can make n-1 terms fail
 * in a row, so with doubling the wait for an honest leader would be exponential in n.
 */
export function scaled(state: State, ticks: number): number {
  return ticks * Math.min((state.stall?.failedTerms ?? 0) + 1, scaleMax);
}

/** A turn, in shortest election timeouts: enough for one election, while three more fit into a term. */
const turnPart = 1 / 4;
/** The time between two pings. A ping counts for at least the shortest election timeout, so a few in a row may get lost. */
const pingPart = 1 / 5;

export function turnTicks({ config }: State): number {
  return turnPart * config.electionTimeoutTicksMin;
}

export function pingTicks({ config }: State): number {
  return pingPart * config.electionTimeoutTicksMin;
}

/** Mulberry32, in [0, 1). Only timers use it, so its quality matters little, but it has to be reproducible. */
function nextRandom(state: State): number {
  state.random = (state.random + 0x6d2b79f5) >>> 0;
  let x = state.random;
  x = Math.imul(x ^ (x >>> 15), x | 1);
  x ^= x + Math.imul(x ^ (x >>> 7), x | 61);
  return ((x ^ (x >>> 14)) >>> 0) / 2 ** 32;
}
