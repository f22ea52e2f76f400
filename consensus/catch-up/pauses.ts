/** The pauses between SYNC requests; times are in ticks. Source: docs/internals/catching-up.md, SYNC. */
import type { NodeId } from "../../wire/types.ts";
import { answerBytesMin } from "../answers.ts";
import { patienceTicks } from "../pacing/round-time.ts";
import { tickMsOf } from "../pacing/round-work.ts";
import { isAbstaining, type State } from "../state.ts";
import { lastIndex } from "../tail.ts";
import { narrowMsPerByte } from "./limits.ts";

/** The most times that the pause between requests doubles. */
const backoffMax = 6;
/** Most heartbeats that the usual time of answers may count for: a lost answer must not cost minutes. */
const answerHeartbeatsMax = 20;
/** A node without a leader asks whether there are new entries at all. Silence then means none, or a broken link, rather than slowness. */
const leaderlessBackoffMax = 2;

/** The highest index up to which others have certainly or probably committed the log. */
export function knownIndex({ tail, pendingCommit, sync }: State): number {
  return Math.max(tail.base, pendingCommit?.index ?? 0, sync.aheadIndex);
}

/** True if this node lacks the entries of several commits. Its waiting commands are probably among them, so relays would be useless. */
export function lacksSeveralCommits({ earlierCommits }: State): boolean {
  return earlierCommits.length >= 2;
}

/** Estimates the bytes of those entries that this node lacks, from the largest ones that it has lately committed. */
export function lackingBytes(state: State): number {
  const count = knownIndex(state) - lastIndex(state.tail);
  if (count <= 0) return 0;
  const sizes = state.tail.recent.parts.map(({ segment, bytes }) => bytes / segment.entries.count);
  return count * Math.max(0, ...sizes);
}

/** True if others have certainly or probably committed entries that this node has not. */
export function knowsOfMore({ pendingCommit, sync, tail }: State): boolean {
  return pendingCommit !== undefined || sync.aheadIndex > tail.base;
}

/** True if this node has had no AE of a leader for the longest election timeout, or has led for that long without progress. */
export function hearsNoLeader({ role, sync, tick, restartedTick, config }: State): boolean {
  return tick - (role.kind === "leader" ? restartedTick : sync.leaderTick) >= config.electionTimeoutTicksMax;
}

/** True if a leader's AEs reach this node, and it accepts them. One that abstains has to fetch all entries. */
export function getsAppends(state: State): boolean {
  const { role } = state;
  return role.kind === "follower" && role.leader !== undefined && !isAbstaining(state) && !hearsNoLeader(state);
}

/**
 * True if this node leaves missing entries to its leader for now, which also answers NACKs. On a full link, votes overtake the entries,
 * and fetching them as well would make the queue longer, and so cause the next request.
 */
export function awaitsLeader(state: State, waitedTicks: number): boolean {
  return state.sync.fetchFailures === 0 && getsAppends(state) && waitedTicks < state.config.electionTimeoutTicksMin;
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
  // Before the first answer, only its size tells how long it may take. The doubling makes up for the half.
  const narrowMs = (Math.min(lackingBytes(state), answerBytesMin) * narrowMsPerByte) / 2;
  const patience = Math.max(2 * heartbeatTicks, usual, narrowMs / tickMsOf(state.config)) * 2 ** doublings;
  return state.tick - state.sync.fetchTick >= patience;
}

/**
 * To be called when a peer's answer arrives. On a narrow link, the next peer has been asked by then. If only answers of the peer that
 * was asked last counted, this node would never learn how slow they are, and would fetch all entries several times.
 */
export function timeAnswer({ sync, tick, config }: State, node: NodeId): void {
  const askedTick = sync.askedTicks.get(node);
  if (askedTick === undefined) return;
  sync.askedTicks = new Map([...sync.askedTicks].filter(([asked]) => asked !== node));
  const ticks = Math.min(tick - askedTick, answerHeartbeatsMax * config.heartbeatTicks);
  sync.answerTicks = Math.ceil((sync.answerTicks + ticks) / 2);
}

/**
 * The least wait for votes that are probably on their way. A request brings whole entries, and so adds to the queue that has
 * delayed them. With default timers this is two heartbeats, but it grows with `timeoutScale` and with slow rounds, as the queues do.
 */
export function underWayTicks(state: State): number {
  const { heartbeatTicks, electionTimeoutTicksMin } = state.config;
  return Math.max(2 * heartbeatTicks, electionTimeoutTicksMin / 5, patienceTicks(state));
}
