/** The part of the displaced suffix that a node can still propose. Source: docs/internals/consensus.md, Displaced suffix. */
import { digestAt, type Segment } from "../wire/entries.ts";
import { type LogIndex, sameBytes } from "../wire/types.ts";
import type { State } from "./state.ts";
import { hashAt, hashIn, partsBetween } from "./tail.ts";

/**
 * The displaced entries above the commit index, if they lead from the log to the lock. Otherwise a commit has chosen
 * another chain, and none is left.
 */
export function usableDisplaced({ displaced, lock, tail, chain }: State): readonly Segment[] {
  if (lock === undefined) return [];
  const above = partsBetween(displaced, (tail.base + 1) as LogIndex, lock.index);
  const [start] = above;
  if (start === undefined) return [];
  const prevHash = hashAt(tail, (start.first - 1) as LogIndex);
  const endHash = hashIn(above, lock.index);
  if (prevHash === undefined || endHash === undefined || !sameBytes(endHash, lock.hash)) return [];
  const { terms, leaves } = start.entries;
  const firstHash = chain(prevHash, start.first, terms.subarray(0, 1), digestAt(leaves, 0));
  return sameBytes(firstHash, digestAt(start.hashes, 0)) ? above : [];
}
