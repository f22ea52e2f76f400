/**
 * The outcome tree (wire/outcome-tree.ts) in `results.sqlite`. It keeps the nodes over at least `storedLeaves` entries, and the right
 * edge before the first stored entry. Lower nodes are computed from the entries when a receipt needs them.
 */
import { type RecentTree, recentNode } from "../../actors/applier/recent-tree.ts";
import { bytesOf, type Database } from "../../ledger/sqlite.ts";
import { sha256 } from "../../pools/sha256.ts";
import { leafHash } from "../../wire/chain.ts";
import { edgeOf, forkOf, type NodeAt, type NodePlace, outcomeLeaf } from "../../wire/outcome-tree.ts";
import type { Chunk } from "./chunk.ts";
import { checked, Damaged, rowWriter } from "./results-file.ts";

export type StoredTree = {
  /** Keeps the right edge of the applier's tree. */
  readonly addEdge: (tree: RecentTree) => void;
  /** Keeps the high nodes that the applier's last entry has completed. */
  readonly addCompleted: (tree: RecentTree) => void;
  /** The nodes of the tree that begins at entry `first`, up to the last stored entry. */
  readonly nodes: (first: number) => NodeAt;
  /** To be called before the entries up to `upTo` are removed. */
  readonly prune: (first: number, upTo: number) => void;
};

/** A row for every 128 entries on average, and a fraction of a millisecond to compute the nodes below one. */
const storedLevel = 8;
const storedLeaves = 2 ** storedLevel;

export function openStoredTree(db: Database, chunkAt: (index: number) => Chunk | undefined): StoredTree {
  const write = rowWriter(db, "tree");
  const select = db.prepare("SELECT * FROM tree WHERE leaves = ? AND level = ?");
  const removeUpTo = db.prepare("DELETE FROM tree WHERE leaves <= ?");
  const keep = (place: NodePlace, hash: Uint8Array): void => write(leavesUpTo(place), place.level, hash);
  const stored = (place: NodePlace): Uint8Array | undefined =>
    bytesOf(checked("tree", select.get(leavesUpTo(place), place.level))?.hash);
  const nodes: StoredTree["nodes"] = (first) => {
    let chunk: Chunk | undefined;
    const hasEntry = (index: number): boolean => {
      if (chunk?.commands[index - chunk.first] === undefined) chunk = chunkAt(index);
      return chunk !== undefined;
    };
    const nodeAt: NodeAt = (place) => {
      const { level, position } = place;
      const index = first + position * 2 ** level;
      const known = level >= storedLevel || !hasEntry(index) ? stored(place) : undefined;
      if (known !== undefined) return known;
      const child = (side: number): Uint8Array => nodeAt({ level: level - 1, position: 2 * position + side });
      if (level > 0) return forkOf(sha256, child(0), child(1));
      const command = chunk?.commands[index - chunk.first];
      if (chunk === undefined || command === undefined) throw new Damaged(`its tree lacks entry ${index}`);
      const outcome = chunk.outcomes[index - chunk.first] ?? new Uint8Array();
      return outcomeLeaf(sha256, index, leafHash(sha256, command), outcome);
    };
    return nodeAt;
  };
  return {
    addEdge: (tree) => {
      for (const place of edgeOf(tree.size)) keep(place, recentNode(tree, place));
    },
    addCompleted: (tree) => {
      for (let [level, width] = [storedLevel, storedLeaves]; tree.size % width === 0; level++, width *= 2) {
        const place = { level, position: tree.size / width - 1 };
        keep(place, recentNode(tree, place));
      }
    },
    nodes,
    prune: (first, upTo) => {
      const [size, nodeAt] = [upTo - first + 1, nodes(first)];
      const edge = edgeOf(size).map((place) => [place, nodeAt(place)] as const);
      removeUpTo.run(size);
      for (const [place, hash] of edge) keep(place, hash);
    },
  };
}

/** The number of leaves up to a node's last one. */
function leavesUpTo({ level, position }: NodePlace): number {
  return (position + 1) * 2 ** level;
}
