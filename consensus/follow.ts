/**
 * How a follower handles an AE. It accepts a leader only with proof of its election, and only entries that extend its
 * own log; it never takes back what it has acknowledged; and it keeps messages that prove a fault.
 * Source: docs/internals/consensus.md, Append.
 */
import type { Evidence, Write } from "../wire/durable.ts";
import { digestAt, type Entries, lastOf, type Segment, sliceSegment } from "../wire/entries.ts";
import { acceptedBytesMax, uncommittedBytesMax } from "../wire/limits.ts";
import { type LogIndex, type NodeId, sameBytes, type Term } from "../wire/types.ts";
import { wireBounds } from "./bounds.ts";
import { knowsOfMore } from "./catch-up/pauses.ts";
import { repeatVotesIfDue, retryPending } from "./certify.ts";
import { changeBefore, isActive } from "./change.ts";
import { adopt, chainEntries, displaceFrom, divergence, endHashOf, holds } from "./log.ts";
import { mustDeferVote } from "./pacing/backlog.ts";
import { unmarkRelayed } from "./pacing/command-pool.ts";
import { acceptedWorkMax } from "./pacing/limits.ts";
import { expectedWorkIn } from "./pacing/log-work.ts";
import type { AppendHeader, Effect } from "./protocol.ts";
import { relayNext } from "./relay.ts";
import { doubleVotes } from "./shown-lies.ts";
import {
  commitIndexOf,
  commitTermOf,
  type EarlyAppend,
  type Follower,
  followerOf,
  hasUncommittedWork,
  isAbstaining,
  type State,
} from "./state.ts";
import { bytesOf, hashAt, lastHash, lastIndex, partsBetween, slice } from "./tail.ts";
import { enterTerm } from "./terms/election.ts";
import { giveUpTerm } from "./terms/timeouts.ts";
import { resetTimeouts, restartTimer } from "./terms/timers.ts";
import { acknowledgement } from "./votes.ts";

export function onAppendEntries(state: State, header: AppendHeader, entries: Entries, frame: Uint8Array): Effect[] {
  const { term, leader, proof } = header;
  if (term < state.term || leader === state.config.self) return [];
  const effects: Effect[] = [];
  if (term > state.term) {
    if (proof === undefined) return [nack(state, leader)];
    effects.push(...enterTerm(state, { $case: "election", value: proof }));
  }
  if (state.role.kind === "leader") return effects;
  const isNew = state.role.kind === "candidate" || state.role.leader === undefined;
  if (isNew) {
    if (proof?.lock === undefined) return [...effects, nack(state, leader)];
    if (state.role.kind === "candidate") effects.push(...doubleVotes(state, state.role, proof));
    state.role = followerOf(leader, proof.lock, state.tick);
    // Otherwise the leader could commit the entries of earlier terms as slowly as it likes.
    state.role.suspicion.appended.push({ end: lastIndex(state.tail), since: state.tick });
    restartTimer(state);
    effects.push({ kind: "note", level: "info", text: `node ${leader} leads term ${term}` });
    unmarkRelayed(state.pool);
    // While there was no leader, peers had nothing to answer.
    if (!knowsOfMore(state)) state.sync.fetchFailures = 0;
  }
  const { role } = state;
  if (role.kind !== "follower" || role.leader !== leader) return effects;
  if (role.closed !== undefined) role.closed.heardTick = state.tick;
  state.sync.leaderTick = state.tick;
  state.sync.isCutOff = false;
  effects.push(...followLeader(state, role, header, entries, frame));
  // Only now are the commands that this AE has displaced back in the pool, in front of later ones.
  return isNew ? [...effects, ...relayNext(state)] : effects;
}

function followLeader(
  state: State,
  role: Follower,
  header: AppendHeader,
  entries: Entries,
  frame: Uint8Array,
): Effect[] {
  const { prevIndex, prevHash, endHash, leader, term } = header;
  const commitIndex = commitIndexOf(state);
  // For the rest of the term, this node only learns what is committed. It stays content with an idle leader that it has caught up with.
  if (isAbstaining(state)) {
    const isLevel = entries.count === 0 && prevIndex === commitIndex && sameBytes(prevHash, state.tail.baseHash);
    return isLevel && !role.hasLied ? onHeartbeat(state) : [];
  }
  const whole = chainEntries(state, prevIndex, prevHash, entries);
  const endIndex = (prevIndex + entries.count) as LogIndex;
  if (!sameBytes(endHashOf(whole, prevHash), endHash)) {
    return refuse(state, leader, "an end hash that its entries do not have", [frame]);
  }
  if (endIndex < commitIndex) return []; // late: these entries are committed, or others are in their place
  const own = hashAt(state.tail, Math.max(prevIndex, commitIndex) as LogIndex);
  const theirs = prevIndex >= commitIndex ? prevHash : digestAt(whole.hashes, commitIndex - whole.first);
  if (own === undefined || !sameBytes(own, theirs)) {
    if (prevIndex > commitIndex) {
      if (own === undefined) state.sync.aheadIndex = prevIndex;
      if (own === undefined && entries.count > 0) keepEarly(role, { header, entries, frame });
      return [nack(state, leader)];
    }
    // A leader of the commit's term or a later one knows what is committed; one of an earlier term cannot. This is a
    // second guard: a node that learns of a commit enters its term, and then ignores AEs of earlier ones.
    const knows = commitTermOf(state) <= term;
    return knows ? refuse(state, leader, "entries that contradict a commit", [frame]) : [];
  }
  state.sync.aheadIndex = commitIndex;
  const fresh = entriesAbove(whole, commitIndex);
  const flaw = contradictsLock(role, fresh, commitIndex);
  if (flaw !== undefined) return refuse(state, leader, flaw, [frame]);

  const change = fresh === undefined ? undefined : changeBefore(state, fresh);
  if (change !== undefined) {
    const what = "entries after a change of the configuration";
    return refuse(state, leader, what, framesWith(role, change, frame));
  }

  const from = fresh === undefined ? endIndex + 1 : divergence(state, fresh);
  if (from <= endIndex && from <= state.acknowledged) return equivocated(state, role, leader, from as LogIndex, frame);
  if (fresh !== undefined && from <= endIndex && !hasRoomFor(state, role, fresh, from as LogIndex)) {
    return [nack(state, leader)];
  }
  const written = fresh === undefined ? endOfLog(state, role, endIndex) : adopt(state, fresh);
  role.agreedIndex = Math.max(role.agreedIndex, endIndex) as LogIndex;
  if (entries.count > 0) keepAsEvidence(role, prevIndex, endIndex, frame);
  const isMereHeartbeat = entries.count === 0 && header.proof === undefined && written === undefined;
  const effects =
    isMereHeartbeat && endIndex <= state.acknowledged ? [] : acknowledge(state, role, term, endIndex, written);
  if (entries.count === 0) effects.push(...onHeartbeat(state));
  return [...effects, ...retryPending(state)];
}

/** Several windows of batches. */
const earlyAppendsMax = 64;

/**
 * Keeps an AE that came after a gap, as TCP does. Otherwise the leader would have to send every later batch again, and whole. On a full
 * link, the follower would then never catch up with its parts.
 */
function keepEarly(role: Follower, append: EarlyAppend): void {
  const { prevIndex } = append.header;
  const bytes = role.early.reduce((sum, { frame }) => sum + frame.buffer.byteLength, 0);
  const isKnown = role.early.some(({ header }) => header.prevIndex === prevIndex);
  if (isKnown || bytes >= uncommittedBytesMax || role.early.length >= earlyAppendsMax) return;
  role.early = [...role.early, append].sort((a, b) => a.header.prevIndex - b.header.prevIndex);
}

/** Handles the kept AEs whose gap is filled. To the rules, they are AEs that the network has delayed. */
export function followEarly(state: State): Effect[] {
  const { role } = state;
  if (role.kind !== "follower" || !isActive(state)) return [];
  const next = role.early[0];
  if (next === undefined || next.header.prevIndex > lastIndex(state.tail)) return [];
  role.early = role.early.slice(1);
  const { aheadIndex } = state.sync;
  const effects = followLeader(state, role, next.header, next.entries, next.frame);
  // Later AEs have shown how far the leader's log goes.
  state.sync.aheadIndex = aheadIndex;
  return [...effects, ...followEarly(state)];
}

/** Keeps an accepted AE while there is room. A frame keeps all memory alive that it was verified with. */
function keepAsEvidence({ accepted }: Follower, prevIndex: LogIndex, endIndex: LogIndex, frame: Uint8Array): void {
  if (accepted.some((ae) => ae.prevIndex <= prevIndex && endIndex <= ae.endIndex)) return;
  const bytes = accepted.reduce((sum, ae) => sum + ae.frame.buffer.byteLength, 0);
  if (bytes < acceptedBytesMax) accepted.push({ prevIndex, endIndex, frame });
}

/**
 * A leader must fill neither this node's memory nor its state machine's time with uncommitted entries. Up to the lock
 * point of the leader's election, however, a quorum has the log and this node needs it, whatever it holds.
 */
function hasRoomFor({ tail, config, pool }: State, { lock }: Follower, fresh: Segment, from: LogIndex): boolean {
  const { entries, bytes } = (config.bounds ?? wireBounds).accepted;
  const first = (Math.max(tail.base, lock?.index ?? 0) + 1) as LogIndex;
  const last = lastOf(fresh);
  const added = partsBetween([fresh], Math.max(first, from) as LogIndex, last);
  const chosen = [...slice(tail, first, (from - 1) as LogIndex), ...added];
  return last - first < entries && bytesOf(chosen) <= bytes && expectedWorkIn(pool, chosen) <= acceptedWorkMax;
}

/** The part of a segment above `index`, if any. */
export function entriesAbove(segment: Segment, index: LogIndex): Segment | undefined {
  const end = (segment.first + segment.entries.count - 1) as LogIndex;
  if (end <= index) return undefined;
  return sliceSegment(segment, Math.max(segment.first, index + 1) as LogIndex, end);
}

/** Checks that the leader's log contains the lock point that its election rests on. */
function contradictsLock(role: Follower, fresh: Segment | undefined, commitIndex: LogIndex): string | undefined {
  const { lock } = role;
  if (lock === undefined || fresh === undefined || lock.index <= commitIndex || lock.index < fresh.first)
    return undefined;
  if (lock.index >= fresh.first + fresh.entries.count) return undefined;
  const hash = digestAt(fresh.hashes, lock.index - fresh.first);
  return sameBytes(hash, lock.hash) ? undefined : "entries that leave out its own lock point";
}

/** A heartbeat shows where the leader's log ends: later entries of earlier terms are not part of this term's log. */
function endOfLog(state: State, role: Follower, endIndex: LogIndex): Write | undefined {
  if (role.lock === undefined || endIndex < role.lock.index) return undefined;
  return displaceFrom(state, (Math.max(endIndex, state.acknowledged, commitIndexOf(state)) + 1) as LogIndex);
}

function acknowledge(
  state: State,
  role: Follower,
  term: Term,
  endIndex: LogIndex,
  change: Write | undefined,
): Effect[] {
  const { lock } = role;
  // Below the lock point, this log is not the leader's yet.
  const behind = lock !== undefined && endIndex < lock.index;
  const hash = hashAt(state.tail, endIndex);
  if (hash === undefined || (change === undefined && endIndex <= commitIndexOf(state))) return [];
  if (behind || (lock !== undefined && !extendsLock(state, lock.index, lock.hash))) {
    return change === undefined ? [] : [{ kind: "write", write: change, release: [] }];
  }
  const grows = endIndex > state.acknowledged;
  const chosen = slice(state.tail, (Math.max(commitIndexOf(state), lock?.index ?? 0) + 1) as LogIndex, endIndex);
  if (grows && mustDeferVote(state.backlog, expectedWorkIn(state.pool, chosen))) {
    role.deferred = { term, index: endIndex, hash };
    return change === undefined ? [] : [{ kind: "write", write: change, release: [] }];
  }
  if (grows) state.acknowledged = endIndex;
  const write: Write = grows ? { ...change, acknowledged: { term, index: endIndex } } : { ...change };
  // Nobody counts AERs for committed entries.
  const release = endIndex > commitIndexOf(state) ? [acknowledgement(state, endIndex, hash)] : [];
  return [{ kind: "write", write, release }];
}

function extendsLock(state: State, index: LogIndex, lockHash: Uint8Array): boolean {
  if (index <= commitIndexOf(state)) return true;
  const hash = hashAt(state.tail, index);
  return hash !== undefined && sameBytes(hash, lockHash);
}

/** Sends the AER that waited for earlier work, if enough of that is done. */
export function acknowledgeDeferred(state: State): Effect[] {
  const { role, term, acknowledged } = state;
  if (role.kind !== "follower" || role.deferred === undefined) return [];
  const { deferred } = role;
  role.deferred = undefined;
  if (deferred.index <= acknowledged || !holds(state, deferred)) return [];
  return acknowledge(state, role, term, deferred.index, undefined);
}

/**
 * A heartbeat counts as progress only if there is no uncommitted work. Otherwise it may trigger a repetition of this
 * node's votes.
 */
function onHeartbeat(state: State): Effect[] {
  if (hasUncommittedWork(state)) return repeatVotesIfDue(state);
  resetTimeouts(state);
  return [];
}

/** The leader signed two logs for one term: the two messages prove it to anyone. */
function equivocated(state: State, role: Follower, leader: NodeId, index: LogIndex, frame: Uint8Array): Effect[] {
  return refuse(state, leader, `a second log at index ${index}`, framesWith(role, index, frame));
}

/** An AE of the leader, after the accepted one that has the entry at `index`, if that is still known. */
function framesWith({ accepted }: Follower, index: LogIndex, frame: Uint8Array): readonly Uint8Array[] {
  const other = accepted.find((ae) => ae.prevIndex < index && index <= ae.endIndex);
  return other === undefined ? [frame] : [other.frame, frame];
}

function refuse(state: State, leader: NodeId, what: string, frames: readonly Uint8Array[]): Effect[] {
  if (state.role.kind === "follower") state.role.hasLied = true;
  const kind = frames.length > 1 ? "equivocation" : "invalid append";
  const evidence: Evidence = { kind, accused: [leader], frames };
  return [
    { kind: "note", level: "warn", text: `node ${leader} as leader of term ${state.term} signed ${what}` },
    { kind: "write", write: { evidence }, release: [] },
    ...giveUpTerm(state),
  ];
}

/**
 * The verifier found an entry that its client did not sign. Any validator can send such an AE, so only the proven
 * leader of the current term is voted out for it.
 */
export function onInvalidAppend(state: State, leader: NodeId, term: Term, frame: Uint8Array): Effect[] {
  const { role } = state;
  if (term !== state.term || role.kind !== "follower" || role.leader !== leader) return [];
  return refuse(state, leader, "an entry that its client did not sign", [frame]);
}

/** Names the last entry that is the leader's, or else this node's last one: it may be of another log. */
function nack(state: State, leader: NodeId): Effect {
  const { tail, role, term, config } = state;
  const agreed = role.kind === "follower" && role.agreedIndex > tail.base ? hashAt(tail, role.agreedIndex) : undefined;
  const last =
    agreed === undefined || role.kind !== "follower"
      ? { lastIndex: lastIndex(tail), lastHash: lastHash(tail) }
      : { lastIndex: role.agreedIndex, lastHash: agreed };
  const value = { term, node: config.self, ...last, commitIndex: commitIndexOf(state) };
  return { kind: "send", message: { kind: "body", to: [leader], body: { $case: "nack", value } } };
}
