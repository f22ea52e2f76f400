/** The state of a validator's SYNC requests (sync.ts); times are in ticks. */
import type { LogIndex, NodeId } from "../../wire/types.ts";
import type { Gathered } from "./gather.ts";

export type Sync = {
  /** When the last request was sent. */
  fetchTick: number;
  /**
   * The commit index when entries above it were last seen, and since when it has not moved. Unlike `rounds.stalledTicks`, this time
   * also runs while this node has no uncommitted entries: a leader may send it none.
   */
  stalledAt: LogIndex;
  stalledTick: number;
  /** Counts turns, so that each SYNC request goes to another peer, and the requests since the last useful answer. */
  fetchAttempts: number;
  fetchFailures: number;
  /** The peer that was asked last, until it answers. */
  askedNode: NodeId | undefined;
  /** The first entry of that question, and where the answer ends that is being verified. */
  askedFrom: LogIndex;
  arrivedUpTo: LogIndex;
  /** When each peer was last asked, until it answers. */
  askedTicks: ReadonlyMap<NodeId, number>;
  /** Mean time until answers arrive, in ticks; newer ones count more. */
  answerTicks: number;
  /** The commit index at which this node last asked for more before it had verified the previous answer. */
  earlyAt: LogIndex;
  /** End of the leader's log when it was last ahead of this one. */
  aheadIndex: LogIndex;
  /** When this node last asked one that is in a later configuration. */
  aheadTick: number;
  /** No committed entries are requested before this tick: a learner is fetching the same ones. */
  pausedUntil: number;
  /** When this node last had an AE of its leader, or made progress as the leader. */
  leaderTick: number;
  /** True from a commit that others have made while this node heard no leader, until it hears one. */
  isCutOff: boolean;
  /** The peer that last answered with committed entries, how often in a row, and whether it gets the next request. */
  source: NodeId | undefined;
  answersInRow: number;
  isSourceNext: boolean;
  /** Parts of an answer that has not reached its certificate. */
  gathered: Gathered | undefined;
};

const noIndex = Number.MAX_SAFE_INTEGER as LogIndex;

export function createSync(tick: number, commitIndex: LogIndex): Sync {
  return {
    fetchTick: tick,
    stalledAt: commitIndex,
    stalledTick: tick,
    fetchAttempts: 0,
    fetchFailures: 0,
    askedNode: undefined,
    askedFrom: noIndex,
    arrivedUpTo: noIndex,
    askedTicks: new Map(),
    answerTicks: 0,
    earlyAt: noIndex,
    aheadIndex: commitIndex,
    aheadTick: tick,
    pausedUntil: 0,
    leaderTick: tick,
    isCutOff: false,
    source: undefined,
    answersInRow: 0,
    isSourceNext: false,
    gathered: undefined,
  };
}
