/**
 * The applier's part of the outcome tree (wire/outcome-tree.ts). Its right edge is part of the state. The nodes over the latest entries
 * stay in memory too, to compute the roots at the indexes that other validators report.
 */
import { sha256, sha256Into } from "../../pools/sha256.ts";
import { edgeOf, forkPrefix, leafHeadBytes, type NodePlace, rootAt } from "../../wire/outcome-tree.ts";

export type RecentTree = {
  /** The log index of the first leaf. */
  readonly first: number;
  size: number;
  /** The size at which it was restored: the roots of smaller trees are unknown. */
  readonly restoredSize: number;
  /** For each level, a ring of pairs of nodes. Each pair is stored as the preimage of its parent. */
  readonly levels: Uint8Array[];
  /** Reused for the preimage of each leaf. */
  readonly preimage: Uint8Array;
};

/** A report is compared if it is in the log within so many entries: more than a second of the fastest load. It takes 8 MiB. */
export const recentLeaves: number = 2 ** 17;
const pairBytes = 1 + 2 * 32;
/** A longer outcome gets a buffer of its own. */
const preimageBytes = 16 * 1024;

export function createRecentTree(first: number, size = 0): RecentTree {
  return { first, size, restoredSize: size, levels: [], preimage: new Uint8Array(preimageBytes) };
}

/** Appends the next entry. Its command's hash is at `row` of `commandHashes`. */
export function addLeaf(tree: RecentTree, commandHashes: Uint8Array, row: number, outcome: Uint8Array): void {
  const length = leafHeadBytes + outcome.length;
  const preimage = length <= preimageBytes ? tree.preimage.subarray(0, length) : new Uint8Array(length);
  const index = tree.first + tree.size;
  const high = Math.floor(index / 2 ** 32);
  for (let i = 0; i < 4; i++) {
    preimage[4 - i] = high >>> (8 * i);
    preimage[8 - i] = index >>> (8 * i);
  }
  for (let i = 0; i < 32; i++) preimage[9 + i] = commandHashes[row * 32 + i] ?? 0;
  preimage.set(outcome, leafHeadBytes);
  let below = preimage;
  for (let level = 0, position = tree.size++; ; level++, position = (position - 1) / 2) {
    const ring = ringOf(tree, level);
    const at = offsetIn(ring, position);
    sha256Into(below, ring, at);
    if (position % 2 === 0) return;
    ring[at - 33] = forkPrefix;
    below = ring.subarray(at - 33, at + 32);
  }
}

function ringOf({ levels }: RecentTree, level: number): Uint8Array {
  levels[level] ??= new Uint8Array((Math.ceil(recentLeaves / 2 ** (level + 1)) + 2) * pairBytes);
  return levels[level];
}

function offsetIn(ring: Uint8Array, position: number): number {
  return (Math.floor(position / 2) % (ring.length / pairBytes)) * pairBytes + 1 + (position % 2) * 32;
}

/** A view of a node of the right edge, or of one that the latest entries have completed. */
export function recentNode(tree: RecentTree, { level, position }: NodePlace): Uint8Array {
  const ring = ringOf(tree, level);
  const at = offsetIn(ring, position);
  return ring.subarray(at, at + 32);
}

/** The root over the entries up to this index; undefined if the index is too old, or outside the tree. */
export function recentRoot(tree: RecentTree, index: number): Uint8Array | undefined {
  const size = index - tree.first + 1;
  if (size > tree.size || size < Math.max(1, tree.restoredSize, tree.size - recentLeaves)) return undefined;
  return rootAt(sha256, size, (place) => recentNode(tree, place));
}

/** For a snapshot: the index of the first leaf as u64, and the nodes of the right edge. */
export function encodeEdge(tree: RecentTree): Uint8Array {
  const edge = edgeOf(tree.size);
  const bytes = new Uint8Array(8 + 32 * edge.length);
  new DataView(bytes.buffer).setBigUint64(0, BigInt(tree.first));
  for (const [i, place] of edge.entries()) bytes.set(recentNode(tree, place), 8 + 32 * i);
  return bytes;
}

/** Reads the result of `encodeEdge` for a tree whose last leaf is the entry at `index`. */
export function decodeEdge(bytes: Uint8Array, index: number): RecentTree {
  const first = Number(new DataView(bytes.buffer, bytes.byteOffset, bytes.length).getBigUint64(0));
  const tree = createRecentTree(first, index - first + 1);
  for (const [i, place] of edgeOf(tree.size).entries())
    recentNode(tree, place).set(bytes.subarray(8 + 32 * i, 40 + 32 * i));
  return tree;
}
