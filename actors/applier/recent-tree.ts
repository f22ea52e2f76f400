/**
 * The applier's part of the outcome tree (wire/outcome-tree.ts). Its right edge is part of the state. The nodes over the latest entries
 * stay in memory too, to compute the roots at the indexes that other validators report.
 */
import { sha256 } from "../../pools/sha256.ts";
import { copyInto } from "../../pools/shared-memory.ts";
import { edgeOf, leafHeadBytes, type NodePlace, rootAt } from "../../wire/outcome-tree.ts";
import {
  beginRecord,
  createLeafQueue,
  endRecord,
  isEmpty,
  isRunning,
  type LeafQueue,
  queuedBytesMax,
  waitUntilAtMost,
  wakeHasher,
} from "./leaf-queue.ts";
import { createTreeNodes, hashLeaf, nodeIn, recentLeaves } from "./tree-nodes.ts";

export type RecentTree = {
  /** The log index of the first leaf. */
  readonly first: number;
  size: number;
  /** The size at which it was restored: the roots of smaller trees are unknown. */
  readonly restoredSize: number;
  readonly nodes: Uint8Array;
  /** Reused for the preimage of each leaf that this thread hashes. */
  readonly preimage: Uint8Array;
  /** To the hashing thread, once that was started. */
  queue: LeafQueue | undefined;
  /** Whether the present run of leaves goes there. */
  isQueueing: boolean;
};

/** A longer outcome gets a buffer of its own. */
const preimageBytes = 16 * 1024;
/** Hashing fewer leaves takes about as long as waking another thread. */
const queuedLeavesMin = 32;

export function createRecentTree(first: number, size = 0): RecentTree {
  const memory = { nodes: createTreeNodes(), preimage: new Uint8Array(preimageBytes) };
  return { first, size, restoredSize: size, ...memory, queue: undefined, isQueueing: false };
}

/** Decides which thread hashes the next `count` leaves. The first long run calls `startHasher`. */
export function beginLeaves(tree: RecentTree, count: number, startHasher?: (queue: LeafQueue) => void): void {
  if (tree.queue === undefined && count >= queuedLeavesMin && startHasher !== undefined) {
    tree.queue = createLeafQueue(tree.nodes);
    startHasher(tree.queue);
  }
  const { queue } = tree;
  tree.isQueueing = queue !== undefined && isRunning(queue) && (count >= queuedLeavesMin || !isEmpty(queue));
}

export function endLeaves({ queue, isQueueing }: RecentTree): void {
  if (queue !== undefined && isQueueing) wakeHasher(queue);
}

/** Appends the next entry. Its command's hash is at `row` of `commandHashes`. */
export function addLeaf(tree: RecentTree, commandHashes: Uint8Array, row: number, outcome: Uint8Array): void {
  const length = leafHeadBytes + outcome.length;
  const position = tree.size++;
  const queue = tree.isQueueing && length <= queuedBytesMax ? tree.queue : undefined;
  const into = queue?.records ?? (length <= preimageBytes ? tree.preimage : new Uint8Array(length));
  const at = queue === undefined ? 0 : beginRecord(queue, position, length);
  const index = tree.first + position;
  const high = Math.floor(index / 2 ** 32);
  into[at] = 0;
  for (let i = 0; i < 4; i++) {
    into[at + 4 - i] = high >>> (8 * i);
    into[at + 8 - i] = index >>> (8 * i);
  }
  for (let i = 0; i < 32; i++) into[at + 9 + i] = commandHashes[row * 32 + i] ?? 0;
  copyInto(into, at + leafHeadBytes, outcome);
  if (queue !== undefined) endRecord(queue, length);
  else hashLeaf(hashedNodes(tree), position, into.subarray(0, length));
}

/** Waits for the hashing thread. */
function hashedNodes({ queue, nodes }: RecentTree): Uint8Array {
  if (queue !== undefined) waitUntilAtMost(queue, 0);
  return nodes;
}

/** A view of a node of the right edge, or of one that the latest entries have completed. */
export function recentNode(tree: RecentTree, place: NodePlace): Uint8Array {
  return nodeIn(hashedNodes(tree), place);
}

/** The root over the entries up to this index; undefined if the index is too old, or outside the tree. */
export function recentRoot(tree: RecentTree, index: number): Uint8Array | undefined {
  const size = index - tree.first + 1;
  if (size > tree.size || size < Math.max(1, tree.restoredSize, tree.size - recentLeaves)) return undefined;
  return rootAt(sha256, size, (place) => recentNode(tree, place).slice());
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
