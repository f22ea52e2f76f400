/**
 * Estimates the work that a leader's applier gets done during one round, from the cut of a batch to its commit. A command waits only for
 * the work that is left when it commits, so the leader may order that much more. Source: docs/internals/batching.md, Long rounds.
 *
 * Rule  under load, the length of a round is only ever corrected downwards: more work ahead must not allow more work in turn
 *
 * Gain: 1.74 times the rate of 0.3 ms calls between continents. Test: test/sim/long-rounds.test.ts
 */
import type { LogIndex } from "../../wire/types.ts";
import type { Config, State } from "../state.ts";
import { workAhead } from "./backlog.ts";
import { aheadWorkMax } from "./limits.ts";

/** The measurement of one batch's round. */
type Timed = {
  readonly end: LogIndex;
  /** The backlog's `appliedWork` at the cut. */
  readonly appliedBefore: number;
  /** The time since the cut, and the part of it in which this thread was free. */
  ticks: number;
  freeTicks: number;
  isLoaded: boolean;
};

export type RoundWork = {
  timed: Timed | undefined;
  /** The length of a round without the waits that load causes; infinite before the first measurement. */
  shortestTicks: number;
  /** The estimate, in microseconds of paced work. */
  work: number;
};

/** `aheadWorkMax` already covers a round of this length, such as one on a single site. With less work ahead, a leader is not loaded. */
const coveredWork = aheadWorkMax / 2;
/** A longer round without load moves the estimate by this part of the difference, since links and quorums change. A guess. */
const risePart = 1 / 8;

export function createRoundWork(): RoundWork {
  return { timed: undefined, shortestTicks: Number.POSITIVE_INFINITY, work: 0 };
}

export function tickMsOf({ tickMs = 10 }: Config): number {
  return tickMs;
}

/** To be called when the leader has cut a batch. One batch is timed at a time. */
export function timeBatch({ rounds: { own }, backlog }: State, end: LogIndex): void {
  own.timed ??= { end, appliedBefore: backlog.appliedWork, ticks: 0, freeTicks: 0, isLoaded: false };
}

/** To be called at each tick. A measurement ends at the tick after its commit, since only a tick shows how long this thread was blocked. */
export function measureRoundWork(state: State, lag: number): void {
  const { own } = state.rounds;
  if (state.role.kind !== "leader") own.timed = undefined;
  const { timed } = own;
  if (timed === undefined) return;
  timed.ticks += 1 + lag;
  timed.freeTicks += lag < 1 ? 1 + lag : 0;
  // An applier on this thread can get its work and finish it between two ticks.
  const blockingWork = lag < 1 ? 0 : state.backlog.appliedWork - timed.appliedBefore;
  timed.isLoaded ||= workAhead(state.backlog) + blockingWork > coveredWork;
  if (state.tail.base < timed.end) return;
  own.timed = undefined;
  estimate(state, timed);
}

function estimate({ rounds: { own }, backlog, config }: State, timed: Timed): void {
  // A leader that is elected in a flood sees no round without load, so it leaves out the time in which its thread was blocked.
  const beginsLoaded = timed.isLoaded && own.shortestTicks === Number.POSITIVE_INFINITY;
  const measuredTicks = beginsLoaded ? Math.max(0, timed.freeTicks - 1) : timed.ticks - 1;
  const ticks = Math.min(measuredTicks, config.electionTimeoutTicksMin / 2);
  if (ticks < own.shortestTicks) own.shortestTicks = ticks;
  else if (!timed.isLoaded) own.shortestTicks += risePart * (ticks - own.shortestTicks);
  const tickWork = 1000 * tickMsOf(config);
  // If ticks came late for another reason than this node's applier, the processors are full, and the applier gets only a part of the time.
  const usableTicks = timed.freeTicks + (backlog.appliedWork - timed.appliedBefore) / tickWork;
  const usablePart = Math.min(1, usableTicks / timed.ticks);
  own.work = Math.max(0, usablePart * own.shortestTicks * tickWork - coveredWork);
}
