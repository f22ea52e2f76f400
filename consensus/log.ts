/**
 * All changes of the core's log: entries are chained, appended, displaced and committed only here.
 * Source: docs/internals/consensus.md, Append, Displaced suffix, Commit.
 */

import type { Write } from "../wire/durable.ts";
import { compactSegment, digestAt, type Entries, type Segment, sliceSegment } from "../wire/entries.ts";
import type { Certificate, Digest, LogIndex, Point } from "../wire/types.ts";
import { sameBytes } from "../wire/types.ts";
import { mayCommand } from "./change.ts";
import { configuredBy } from "./committed-change.ts";
import { usableDisplaced } from "./displaced.ts";
import { addCommitted } from "./pacing/backlog.ts";
import { markDisplaced, markLogged } from "./pacing/command-pool.ts";
import { endSecondRound } from "./pacing/link-load.ts";
import { addCarried } from "./pacing/link-window.ts";
import { endRound } from "./pacing/round-time.ts";
import type { Effect } from "./protocol.ts";
import { commitIndexOf, commitTermOf, endOfSegments, followerOf, type State } from "./state.ts";
import { advance, append, bytesOf, hashAt, lastIndex, slice, truncateAfter } from "./tail.ts";
import { countCommitted } from "./terms/recent-entries.ts";
import { resetTimeouts } from "./terms/timers.ts";
import { markUsed } from "./used-requests.ts";

/** Computes the hash chain of entries that follow (prevIndex, prevHash). */
export function chainEntries(state: State, prevIndex: LogIndex, prevHash: Uint8Array, entries: Entries): Segment {
  const first = (prevIndex + 1) as LogIndex;
  return { first, entries, hashes: state.chain(prevHash, first, entries.terms, entries.leaves) };
}

/** The chain hash at the end of a segment that follows `prevHash`. */
export function endHashOf(segment: Segment, prevHash: Digest): Digest {
  return segment.entries.count === 0 ? prevHash : digestAt(segment.hashes, segment.entries.count - 1);
}

/** True if this node's log contains the point. Unknown, and thus false, for points below the commit index. */
export function holds(state: State, point: Point | Certificate): boolean {
  const hash = hashAt(state.tail, point.index);
  return hash !== undefined && sameBytes(hash, point.hash);
}

/**
 * The first index at which a segment differs from the log, which must hold the segment's predecessor; the segment's end
 * + 1 if it has nothing new.
 */
export function divergence(state: State, segment: Segment): LogIndex {
  for (let row = 0; row < segment.entries.count; row++) {
    const index = (segment.first + row) as LogIndex;
    const own = hashAt(state.tail, index);
    if (own === undefined || !sameBytes(own, digestAt(segment.hashes, row))) return index;
  }
  return (segment.first + segment.entries.count) as LogIndex;
}

/**
 * Puts a segment into the log and displaces entries that contradict it. Displaced entries up to the lock are kept, so
 * that they can be proposed again. Returns the change to write; undefined if the log had it all.
 */
export function adopt(state: State, segment: Segment): Write | undefined {
  const from = divergence(state, segment);
  const end = (segment.first + segment.entries.count - 1) as LogIndex;
  if (from > end) return undefined;
  const write = displaceFrom(state, from) ?? {};
  const part = compactSegment(sliceSegment(segment, from, end), state.config.allocate);
  append(state.tail, part);
  const since = Math.min(markLogged(state.pool, part.entries), state.tick);
  const { role } = state;
  if (role.kind === "follower" && role.leader !== undefined) role.suspicion.appended.push({ end, since });
  return { ...write, append: part };
}

/** Removes the entries from `from` on; their commands wait in the pool again. Returns the change to write; undefined if there are none. */
export function displaceFrom(state: State, from: LogIndex): Write | undefined {
  if (from > lastIndex(state.tail)) return undefined;
  const displaced = displacedBy(state, from);
  const changed = displaced !== state.displaced;
  const removed = truncateAfter(state.tail, (from - 1) as LogIndex).map(({ entries }) => entries);
  markDisplaced(state.pool, removed, withdrawEntries(state, from), (client) => mayCommand(state, client));
  state.displaced = displaced;
  const truncate: Write = { truncateAfter: (from - 1) as LogIndex };
  return changed ? { ...truncate, displaced } : truncate;
}

/**
 * Takes the entries from `from` on out of a follower's suspicion, and returns the tick since which it has known the oldest of their
 * commands. They keep that age: otherwise a leader could renew them forever by proposing them and taking them back.
 */
function withdrawEntries({ role }: State, from: LogIndex): number {
  if (role.kind !== "follower" || role.leader === undefined) return 0;
  const { suspicion } = role;
  const { appended, overdueIndex, metTick } = suspicion;
  const last = (from - 1) as LogIndex;
  const withdrawn = appended.filter(({ end }) => end > last);
  suspicion.appended = appended.map((one) => (one.end > last ? { ...one, end: last } : one));
  if (overdueIndex <= last) return Math.min(...withdrawn.map(({ since }) => since));
  suspicion.overdueIndex = last;
  return metTick;
}

/** The displaced suffix after cutting the log before `from`. */
function displacedBy(state: State, from: LogIndex): readonly Segment[] {
  const { lock } = state;
  if (lock === undefined || lock.index < from) return state.displaced;
  if (holds(state, lock)) return slice(state.tail, from, lock.index);
  const first = state.displaced[0]?.first;
  if (first === undefined || from >= first) return state.displaced;
  // Of the entries up to the lock, the log has those before `first`, and the displaced suffix has the rest.
  return [...slice(state.tail, from, (first - 1) as LogIndex), ...state.displaced];
}

/**
 * True if this node may ask for votes with its lock: it has every entry up to the lock, in its log or displaced. A lock
 * that a commit has overtaken needs none: nobody can be elected with it, but refusals bring a higher one.
 */
export function holdsLockChain(state: State): boolean {
  const { lock } = state;
  if (lock === undefined || lock.index <= commitIndexOf(state) || holds(state, lock)) return true;
  return lock.term < commitTermOf(state) || endOfSegments(state.displaced) === lock.index;
}

/** Puts the displaced entries up to the lock back into the log. Returns the changes to write. */
export function restoreLockChain(state: State): Write[] {
  const { lock, displaced } = state;
  if (lock === undefined || lock.index <= commitIndexOf(state) || holds(state, lock)) return [];
  const writes: Write[] = [];
  for (const segment of displaced) {
    const write = adopt(state, segment);
    if (write !== undefined) writes.push(write);
  }
  state.displaced = [];
  writes.push({ displaced: [] });
  return writes;
}

/** Moves the commit index up to a certificate's point, which the log must hold. */
export function commitTo(state: State, certificate: Certificate): Effect[] {
  const count = certificate.index - state.tail.base;
  const segments = advance(state.tail, certificate.index);
  countCommitted(state, count, bytesOf(segments));
  state.commit = certificate;
  state.sync.fetchFailures = 0;
  const configured = configuredBy(state.configuration, segments);
  markUsed(state.pool, segments, state.configuration.rules, (configured ?? state).configuration);
  if (configured !== undefined) {
    state.successor = configured;
    state.role = followerOf(undefined, undefined);
  }
  let write: Write = configured === undefined ? { commit: certificate } : { commit: certificate, configured };
  if (state.displaced.length > 0) {
    state.displaced = usableDisplaced(state);
    write = { ...write, displaced: state.displaced };
  }
  const { role } = state;
  addCarried(state, bytesOf(segments));
  endRound(state);
  if (role.kind === "leader") endSecondRound(state, role);
  if (role.kind === "leader") role.inFlight = role.inFlight.filter((end) => end > certificate.index);
  if (role.kind === "follower") role.accepted = role.accepted.filter((ae) => ae.endIndex > certificate.index);
  resetTimeouts(state);
  return [
    { kind: "write", write, release: [] },
    ...addCommitted(state.backlog, state.pool, segments, state.acknowledged),
    { kind: "committedUpTo", index: certificate.index, bytes: bytesOf(segments) },
    ...(configured === undefined ? [] : [{ kind: "configured", ...configured } as const]),
  ];
}
