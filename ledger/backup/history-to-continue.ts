/**
 * Chooses the history that a successor of a cluster continues: up to the highest commit in the survivors' ledgers, or to the
 * highest lock of the newest configuration if that is further.
 *
 * Each node that voted for a commit had locked it first, and later locks extend earlier ones. So with n-Q+1 honest validators of the
 * newest configuration, one of them has a lock that covers every commit. Source: docs/internals/consensus.md, Why it is safe.
 */
import { sha256 } from "../../pools/sha256.ts";
import { rowChainer } from "../../wire/chain.ts";
import { type ChainPoint, committedPoint } from "../../wire/durable.ts";
import { digestAt, lastOf, type Segment } from "../../wire/entries.ts";
import { type Certificate, type Checked, type Digest, type LogIndex, sameBytes } from "../../wire/types.ts";
import { sliced } from "../store/log-rows.ts";
import type { Survivor } from "./survivor.ts";

export type History = {
  /** Has all entries up to the end, except for those before its log. */
  readonly source: Survivor;
  readonly end: ChainPoint;
  /** The last entry that is known to be committed. Those above it are locked: they may have been committed. */
  readonly commitIndex: LogIndex;
  /** Up to this entry the source's log is on the history; the rest is in its displaced suffix. */
  readonly inLog: LogIndex;
};

export function historyToContinue(survivors: readonly Survivor[]): Checked<History> {
  const [committed] = survivors.toSorted((a, b) => committedIn(b).index - committedIn(a).index);
  if (committed === undefined) return { ok: false, reason: "no ledger is given" };
  const { index: commitIndex } = committedIn(committed);
  const locked = highestLock(survivors);
  const isFurther = locked !== undefined && locked.lock.index > commitIndex;
  const history = isFurther
    ? upTo(locked.survivor, locked.lock, commitIndex)
    : upTo(committed, committedIn(committed), commitIndex);
  if (history === undefined)
    return { ok: false, reason: `${locked?.survivor.file}: the entries up to its lock are damaged` };
  const other = survivors.find((one) => contradicts(history, committedIn(one)));
  if (other === undefined) return { ok: true, value: history };
  const reason =
    `${other.file} and ${history.source.file} have committed different entries at index ${committedIn(other).index}: more than f ` +
    "validators lied, and only a person can choose; name only the sources of one log, and add --only-named";
  return { ok: false, reason };
}

/** The history up to a known entry; undefined if none of the ledgers has it. */
export function historyUpTo(survivors: readonly Survivor[], end: ChainPoint): History | undefined {
  return survivors.map((one) => upTo(one, end, end.index)).find((one) => one !== undefined);
}

/** The entries of a history in [from, to], which must not be older than the source's log. */
export function readHistory({ source, inLog }: History, from: LogIndex, to: LogIndex): Segment[] {
  const stored = from > inLog ? [] : source.log.read(from, Math.min(to, inLog) as LogIndex);
  const displaced = to <= inLog ? [] : source.durable.displaced.filter((one) => lastOf(one) >= from && one.first <= to);
  return [...stored, ...displaced.map((one) => sliced(one, from, to))];
}

type Locked = { readonly survivor: Survivor; readonly lock: Certificate };

/** The highest lock in the newest configuration: those of earlier ones lie below its beginning. */
function highestLock(survivors: readonly Survivor[]): Locked | undefined {
  const newest = Math.max(...survivors.map(({ durable }) => durable.origin.index));
  const locks = survivors.flatMap((survivor): Locked[] => {
    const { origin, lock } = survivor.durable;
    return lock === undefined || origin.index !== newest ? [] : [{ survivor, lock }];
  });
  return locks.sort((a, b) => b.lock.term - a.lock.term || b.lock.index - a.lock.index)[0];
}

function committedIn({ durable }: Survivor): ChainPoint {
  return committedPoint(durable) ?? durable.origin;
}

/** Undefined if the source does not have these entries. */
function upTo(source: Survivor, { index, hash }: ChainPoint, commitIndex: LogIndex): History | undefined {
  const history = { source, end: { index, hash }, commitIndex };
  const own = source.log.hashAt(index);
  if (own !== undefined && sameBytes(own, hash)) return { ...history, inLog: index };
  const { displaced } = source.durable;
  const inLog = ((displaced[0]?.first ?? 0) - 1) as LogIndex;
  const start = inLog < 0 ? undefined : source.log.hashAt(inLog);
  return start !== undefined && leadsTo(displaced, start, hash) ? { ...history, inLog } : undefined;
}

function leadsTo(segments: readonly Segment[], start: Digest, end: Digest): boolean {
  const chain = rowChainer(sha256);
  let hash = start;
  for (const { first, entries } of segments) {
    hash = digestAt(chain(hash, first, entries.terms, entries.leaves), entries.count - 1);
  }
  return sameBytes(hash, end);
}

function contradicts(history: History, { index, hash }: ChainPoint): boolean {
  const known = hashIn(history, index);
  return known !== undefined && !sameBytes(known, hash);
}

/** The chain hash at an index; undefined outside of what the source has. */
export function hashIn({ source, end, inLog }: History, index: LogIndex): Digest | undefined {
  if (index <= inLog) return source.log.hashAt(index);
  if (index > end.index) return undefined;
  const segment = source.durable.displaced.find((one) => one.first <= index && lastOf(one) >= index);
  return segment === undefined ? undefined : digestAt(segment.hashes, index - segment.first);
}
