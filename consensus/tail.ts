/**
 * The part of the log above the commit index, which may still be displaced. Older entries are only in the ledger,
 * except for the most recent ones.
 */
import { commandBytes, digestAt, lastOf, type Segment, sliceSegment } from "../wire/entries.ts";
import { commandsPerMessageMax, entriesBytesMax } from "../wire/limits.ts";
import type { Digest, LogIndex } from "../wire/types.ts";

export type Tail = {
  /** The commit index and its chain hash. */
  base: LogIndex;
  baseHash: Digest;
  /** Without gaps from base + 1 on; each as it was proposed or received. */
  segments: Segment[];
  /** Bytes of all commands in the segments. */
  bytes: number;
  /** The last committed entries, for followers that are a little behind. */
  recent: Recent;
};

type Recent = {
  /** The index before its first entry, and its chain hash. */
  readonly from: LogIndex;
  readonly hash: Digest;
  /** Each segment with the bytes of its commands. */
  readonly parts: readonly { readonly segment: Segment; readonly bytes: number }[];
};

export function createTail(base: LogIndex, baseHash: Digest, segments: readonly Segment[]): Tail {
  return {
    base,
    baseHash,
    segments: [...segments],
    bytes: bytesOf(segments),
    recent: { from: base, hash: baseHash, parts: [] },
  };
}

/** Bytes of all commands in these segments. */
export function bytesOf(segments: readonly Segment[]): number {
  return segments.reduce((sum, { entries }) => sum + commandBytes(entries), 0);
}

export function lastIndex(tail: Tail): LogIndex {
  const last = tail.segments.at(-1);
  return last === undefined ? tail.base : lastOf(last);
}

export function lastHash(tail: Tail): Digest {
  const last = tail.segments.at(-1);
  return last === undefined ? tail.baseHash : digestAt(last.hashes, last.entries.count - 1);
}

/** The chain hash after `index`; undefined outside of [base, last]. */
export function hashAt(tail: Tail, index: LogIndex): Digest | undefined {
  return index === tail.base ? tail.baseHash : hashIn(tail.segments, index);
}

/** The chain hash after `index` in consecutive segments; undefined outside of them. */
export function hashIn(segments: readonly Segment[], index: LogIndex): Digest | undefined {
  const segment = segments.findLast((candidate) => candidate.first <= index);
  if (segment === undefined || index > lastOf(segment)) return undefined;
  return digestAt(segment.hashes, index - segment.first);
}

export function append(tail: Tail, segment: Segment): void {
  if (segment.first !== lastIndex(tail) + 1) throw new Error(`segment ${segment.first} does not follow the log`);
  tail.segments.push(segment);
  tail.bytes += commandBytes(segment.entries);
}

/** The entries in [from, to], in the log's segments; both must lie in the tail. */
export function slice(tail: Tail, from: LogIndex, to: LogIndex): Segment[] {
  return partsBetween(tail.segments, from, to);
}

/** The part of consecutive segments in [from, to]. */
export function partsBetween(segments: readonly Segment[], from: LogIndex, to: LogIndex): Segment[] {
  const parts: Segment[] = [];
  for (const segment of segments) {
    const start = Math.max(from, segment.first) as LogIndex;
    const end = Math.min(to, lastOf(segment)) as LogIndex;
    if (start <= end) parts.push(sliceSegment(segment, start, end));
  }
  return parts;
}

/** Removes and returns every entry above `index`. */
export function truncateAfter(tail: Tail, index: LogIndex): Segment[] {
  if (index < tail.base) throw new Error(`would truncate to ${index}, below the commit index ${tail.base}`);
  const dropped = slice(tail, (index + 1) as LogIndex, lastIndex(tail));
  tail.segments = slice(tail, (tail.base + 1) as LogIndex, index);
  tail.bytes -= bytesOf(dropped);
  return dropped;
}

/** Moves the base up to `index`, which the tail must hold, and returns the entries that became committed. */
export function advance(tail: Tail, index: LogIndex): Segment[] {
  const hash = hashAt(tail, index);
  if (hash === undefined || index < tail.base) throw new Error(`the tail does not hold index ${index}`);
  const left = slice(tail, (tail.base + 1) as LogIndex, index);
  tail.segments = slice(tail, (index + 1) as LogIndex, lastIndex(tail));
  tail.base = index;
  tail.baseHash = hash.slice() as Digest;
  const weighed = left.map((segment) => ({ segment, bytes: commandBytes(segment.entries) }));
  for (const { bytes } of weighed) tail.bytes -= bytes;
  tail.recent = newestOf({ ...tail.recent, parts: [...tail.recent.parts, ...weighed] });
  return left;
}

/** Most committed segments that stay in memory. Followers that are further behind get them from the ledger. */
const recentMax = 64;

/** Keeps as many of the last segments as fit into one message. */
function newestOf(recent: Recent): Recent {
  const { parts } = recent;
  let entries = 0;
  let bytes = 0;
  let start = parts.length;
  for (; start > 0 && parts.length - start < recentMax; start--) {
    const { segment, bytes: more = 0 } = parts[start - 1] ?? {};
    entries += segment?.entries.count ?? 0;
    bytes += more;
    if (entries > commandsPerMessageMax || bytes > entriesBytesMax) break;
  }
  const dropped = parts[start - 1]?.segment;
  if (dropped === undefined) return recent;
  const hash = digestAt(dropped.hashes, dropped.entries.count - 1);
  return { from: lastOf(dropped), hash, parts: parts.slice(start) };
}

/** The chain hash after `index`, if that is in the tail or among the last committed entries. */
export function hashAtHand(tail: Tail, index: LogIndex): Digest | undefined {
  const { recent } = tail;
  if (index >= tail.base) return hashAt(tail, index);
  return index === recent.from ? recent.hash : hashIn(recentOf(tail), index);
}

/** The entries above `index`, committed or not; `index` must be in the tail or among the last committed entries. */
export function atHand(tail: Tail, index: LogIndex): Segment[] {
  return partsBetween([...recentOf(tail), ...tail.segments], (index + 1) as LogIndex, lastIndex(tail));
}

function recentOf({ recent }: Tail): Segment[] {
  return recent.parts.map(({ segment }) => segment);
}
