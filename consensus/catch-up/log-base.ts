/** Decides where a node's log begins: after an installed snapshot, and after pruning. Source: docs/internals/catching-up.md. */
import { type ChainPoint, committedPoint, type Durable, type Write } from "../../wire/durable.ts";
import type { ConfigurationProof, LogIndex } from "../../wire/types.ts";
import { nothingMore } from "../state.ts";

/**
 * Lets the log go on from a snapshot above the commit index. Changes of the configuration up to there end all promises. Otherwise the
 * node keeps its vote and lock. The snapshot extends the committed log, but it may replace uncommitted entries. A node that has
 * acknowledged such entries in its term acknowledges nothing more in it.
 */
export function writeOfSnapshot(durable: Durable, base: ChainPoint, proofs: readonly ConfigurationProof[]): Write {
  const { term, origin, acknowledged } = durable;
  const later = proofs.filter(
    ({ commit }) => commit !== undefined && commit.index > origin.index && commit.index <= base.index,
  );
  const write: Write = { base, proofs: later };
  const committedIndex = (committedPoint(durable) ?? origin).index;
  const mayContradict = later.length === 0 && acknowledged?.term === term && acknowledged.index > committedIndex;
  return mayContradict ? { ...write, acknowledged: { term, index: nothingMore } } : write;
}

/**
 * The index up to which the log may be pruned. `kept` are the agreed checkpoints on the disk, the newest first: the log goes on from the
 * one before the newest, so that a node starts even if one file is damaged.
 */
export function prunePoint(kept: readonly number[], commitIndex: LogIndex, keepEntries: number): LogIndex {
  // The applier may be ahead of the disk, and after a crash the log must reach the checkpoint.
  const [newest = 0, checkpoint = newest] = kept.filter((index) => index <= commitIndex);
  return Math.min(checkpoint, commitIndex - keepEntries) as LogIndex;
}
