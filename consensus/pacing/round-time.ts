/**
 * Tells a lost message from a slow round, as TCP does: by how long entries have lately taken from this node's log to their commit. Only
 * repeats and requests for entries depend on it, never the judgement of a leader, which could train it. Source: docs/internals/consensus.md, Commit.
 */
import type { State } from "../state.ts";
import { lastIndex } from "../tail.ts";
import { createRoundWork, type RoundWork } from "./round-work.ts";

/** Times are in ticks. */
export type Rounds = {
  /** The end of the log when the present measurement began, and the time since. */
  timedIndex: number;
  timedTicks: number;
  /** Moving average of the measurements. */
  usualTicks: number;
  /** Time with uncommitted entries since the last commit, and its value at the last repeat. */
  stalledTicks: number;
  repeatedAtTicks: number;
  /** The rounds of this node's own batches. */
  readonly own: RoundWork;
};

/** Parts of the shortest election timeout: the least and the most that a node waits before it repeats its votes. */
export const patiencePartMin: number = 1 / 20;
const patiencePartMax = 2 / 3;

export function createRounds(): Rounds {
  return { timedIndex: 0, timedTicks: 0, usualTicks: 0, stalledTicks: 0, repeatedAtTicks: 0, own: createRoundWork() };
}

/** To be called at each tick. */
export function timeRound({ rounds, tail }: State): void {
  if (lastIndex(tail) === tail.base) return;
  if (rounds.timedTicks === 0) rounds.timedIndex = lastIndex(tail);
  rounds.timedTicks++;
  rounds.stalledTicks++;
}

/** To be called after each commit. */
export function endRound({ rounds, tail, config }: State): void {
  rounds.stalledTicks = 0;
  rounds.repeatedAtTicks = 0;
  if (tail.base < Math.min(rounds.timedIndex, lastIndex(tail))) return;
  rounds.usualTicks += (Math.min(rounds.timedTicks, config.electionTimeoutTicksMin) - rounds.usualTicks) / 4;
  rounds.timedIndex = 0;
  rounds.timedTicks = 0;
}

/** After so long without a commit, a message may be lost. It doubles with each repeat. */
export function patienceTicks({ rounds, config: { electionTimeoutTicksMin: timeout } }: State): number {
  const ticks = Math.max(2 * rounds.usualTicks, rounds.repeatedAtTicks, patiencePartMin * timeout);
  return Math.min(ticks, patiencePartMax * timeout);
}

/** True if this node should repeat its votes now, which then counts as done. */
export function beginRepeat(state: State): boolean {
  const { rounds } = state;
  if (rounds.stalledTicks - rounds.repeatedAtTicks < patienceTicks(state)) return false;
  rounds.repeatedAtTicks = rounds.stalledTicks;
  return true;
}

/** True after half an election timeout without a commit. */
export function isLongStalled({ rounds, config }: State): boolean {
  return rounds.stalledTicks >= config.electionTimeoutTicksMin / 2;
}
