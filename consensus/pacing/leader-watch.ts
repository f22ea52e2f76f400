/** A node's measurements of its leader, for slow-leader.ts. */
import type { LogIndex, Term } from "../../wire/types.ts";

/** Times are in ticks. A stretch is measured from one judgement to the next, and separately for each leader. */
export type LeaderWatch = {
  /** The last term in which this node knew a leader. */
  term: Term;
  /** There is progress when one of these moves: the end of the log, the lock, the commit index. */
  last: LogIndex;
  lock: LogIndex;
  commit: LogIndex;
  /** When there was last progress, or when work began. */
  movedTick: number;
  /** Time since the last commit in which votes were pending, and its mean over commits; undefined before the first. */
  voting: number;
  votingMean: number | undefined;
  /** When this stretch began, and for how long there was uncommitted work in it. */
  startedTick: number;
  worked: number;
  /**
   * Parts of that time: lost by waiting too long for the leader; the same by the strictest measure; and waiting too
   * long for anybody.
   */
  lost: number;
  lostStrictly: number;
  stalled: number;
  /** In the last stretch, work waited most of the time: reason enough to join others who ask for a new term. */
  doubtful: boolean;
  /** Whether this node gave up the leader of this term, and that of the term before. */
  gaveUp: boolean;
  gaveUpBefore: boolean;
  /** Changes of leader that did not help; each doubles the time that a leader is allowed. */
  vainChanges: number;
};

export function createLeaderWatch(): LeaderWatch {
  const none = 0 as LogIndex;
  const work = { last: none, lock: none, commit: none, movedTick: 0, voting: 0, votingMean: undefined };
  const stretch = { startedTick: 0, worked: 0, lost: 0, lostStrictly: 0, stalled: 0 };
  const judgement = { doubtful: false, gaveUp: false, gaveUpBefore: false, vainChanges: 0 };
  return { term: 0 as Term, ...work, ...stretch, ...judgement };
}

export function beginStretch(watch: LeaderWatch, tick: number): void {
  watch.startedTick = tick;
  watch.worked = 0;
  watch.lost = 0;
  watch.lostStrictly = 0;
  watch.stalled = 0;
}
