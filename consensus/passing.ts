/**
 * Decides for which batches a leader passes certificates to a follower that may not hear a quorum itself. The certificates replace the
 * leader's own votes, so they add no message. Such a follower also gets those batches whole (parts.ts).
 * Source: docs/internals/consensus.md, Broken links.
 */
import type { LogIndex, NodeId } from "../wire/types.ts";
import type { Leader, State } from "./state.ts";
import { lastIndex } from "./tail.ts";

export type Passing = {
  /** The follower gets the certificates of the points from `first` to `last`. */
  readonly first: LogIndex;
  last: LogIndex;
  /** The number of further batches that this passing covers, and how many of them are not proposed yet. */
  readonly batches: number;
  batchesLeft: number;
};

/** A passing grows by this factor when the very next round lacks certificates again. After a round that was only slow, that is rare. */
const growth = 4;
/** Only a round without help shows that a link is back. If it is not, that round waits for about a heartbeat. */
const batchesMax = 1024;

/** A follower seems stuck at the index `stuckAt`, although this node, if it leads, has sent it `index`. */
export function beginPassing({ role, tail }: State, node: NodeId, stuckAt: LogIndex, index: LogIndex): void {
  if (role.kind !== "leader") return;
  const before = role.passing.get(node);
  if (before !== undefined && before.last >= index) return;
  const isAgain = before !== undefined && stuckAt <= before.last;
  const batches = isAgain ? Math.min(Math.max(1, before.batches) * growth, batchesMax) : 0;
  const first = Math.min(stuckAt + 1, index) as LogIndex;
  role.passing.set(node, { first, last: isAgain ? lastIndex(tail) : index, batches, batchesLeft: batches });
}

/** The leader has proposed a batch that ends at `index`. */
export function extendPassing(role: Leader, index: LogIndex): void {
  for (const passing of role.passing.values()) {
    if (passing.batchesLeft === 0) continue;
    passing.batchesLeft--;
    passing.last = index;
  }
}

/** True if a follower will get the certificates of the next batch. */
export function willPass({ passing }: Leader, node: NodeId): boolean {
  return (passing.get(node)?.batchesLeft ?? 0) > 0;
}

/** True if this node leads, and passes the certificates for `index` to a follower that may lack them. */
export function isPassing({ role }: State, node: NodeId, index: LogIndex): boolean {
  const passing = role.kind === "leader" ? role.passing.get(node) : undefined;
  return passing !== undefined && passing.first <= index && index <= passing.last;
}
