/**
 * The latest nodes of the outcome tree, in memory that two threads can share. Each level is a ring of pairs of nodes, and each pair is
 * stored as the preimage of its parent.
 */
import { sha256Into } from "../../pools/sha256.ts";
import { forkPrefix, type NodePlace } from "../../wire/outcome-tree.ts";

const leafPairs = 2 ** 16;
const pairsMin = 4;
const pairBytes = 1 + 2 * 32;
/** The right edges of this many earlier sizes are still in the rings: each keeps a quarter in reserve for incomplete pairs. */
export const recentLeaves: number = (2 * leafPairs * 3) / 4;

/** Enough for any index below 2^53. */
const pairsOfLevel = Array.from({ length: 54 }, (_, level) => Math.max(pairsMin, leafPairs / 2 ** level));
const startOfLevel = pairsOfLevel.map((_, level) =>
  pairsOfLevel.slice(0, level).reduce((sum, pairs) => sum + pairs, 0),
);
const pairsInAll = pairsOfLevel.reduce((sum, pairs) => sum + pairs);

/** It takes 8 MiB once the rings are full. */
export function createTreeNodes(): Uint8Array {
  return new Uint8Array(new SharedArrayBuffer(pairsInAll * pairBytes));
}

function offsetOf(level: number, position: number): number {
  // Bit operations see the position modulo 2^32, which keeps its low bits.
  const pair = (startOfLevel[level] ?? 0) + ((position >>> 1) & ((pairsOfLevel[level] ?? 0) - 1));
  return pair * pairBytes + 1 + (position & 1) * 32;
}

/** A view. */
export function nodeIn(nodes: Uint8Array, { level, position }: NodePlace): Uint8Array {
  const at = offsetOf(level, position);
  return nodes.subarray(at, at + 32);
}

/** Hashes the leaf at this position, and the nodes that it completes. */
export function hashLeaf(nodes: Uint8Array, leaf: number, preimage: Uint8Array): void {
  let below = preimage;
  for (let level = 0, position = leaf; ; level++, position = (position - 1) / 2) {
    const at = offsetOf(level, position);
    sha256Into(below, nodes, at);
    if ((position & 1) === 0) return;
    nodes[at - 33] = forkPrefix;
    below = nodes.subarray(at - 33, at + 32);
  }
}
