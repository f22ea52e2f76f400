/**
 * The Merkle tree over log entries and their outcomes, whose roots validators report from rules 4 on. It is the tree of RFC 9162,
 * section 2.1, with one leaf for each entry.
 *
 *   leaf = SHA-256(0x00 || u64 index || the command's hash in the chain || outcome)
 *   fork = SHA-256(0x01 || left || right)
 *
 * The outcome of an entry that took no effect is empty. Source: docs/reference/wire-format.md, Outcome tree.
 */

import type { Hash } from "./chain.ts";
import { slabPiece } from "./slab.ts";

/** The root of a complete subtree: the `position`-th one, from 0, with 2^`level` leaves. */
export type NodePlace = { readonly level: number; readonly position: number };
export type NodeAt = (place: NodePlace) => Uint8Array;

/** The bytes of a leaf's preimage before the outcome. */
export const leafHeadBytes: number = 1 + 8 + 32;
export const forkPrefix = 1;

export function outcomeLeaf(hash: Hash, index: number, commandHash: Uint8Array, outcome: Uint8Array): Uint8Array {
  const preimage = new Uint8Array(leafHeadBytes + outcome.length);
  new DataView(preimage.buffer).setBigUint64(1, BigInt(index));
  preimage.set(commandHash, 9);
  preimage.set(outcome, leafHeadBytes);
  return hash(preimage);
}

export function forkOf(hash: Hash, left: Uint8Array, right: Uint8Array): Uint8Array {
  const preimage = slabPiece(1 + left.length + right.length);
  preimage[0] = forkPrefix;
  preimage.set(left, 1);
  preimage.set(right, 1 + left.length);
  return hash(preimage);
}

/** The right edge of a tree of `size` leaves: the largest complete subtrees that cover it, from left to right. */
export function edgeOf(size: number): NodePlace[] {
  const edge: NodePlace[] = [];
  for (let level = 0, count = size; count > 0; level++, count = Math.floor(count / 2))
    if (count % 2 === 1) edge.unshift({ level, position: count - 1 });
  return edge;
}

/** The root of the first `size` leaves, of which there is at least one. */
export function rootAt(hash: Hash, size: number, nodeAt: NodeAt): Uint8Array {
  return joined(hash, edgeOf(size), nodeAt);
}

function joined(hash: Hash, places: readonly NodePlace[], nodeAt: NodeAt): Uint8Array {
  return places.map(nodeAt).reduceRight((right, left) => forkOf(hash, left, right));
}

/** The inclusion proof of a leaf in the tree of the first `size` leaves, lowest level first. */
export function pathAt(hash: Hash, leaf: number, size: number, nodeAt: NodeAt): Uint8Array[] {
  const edge = edgeOf(size);
  const own = edge.findIndex(({ level, position }) => leaf < (position + 1) * 2 ** level);
  const within = Array.from({ length: edge[own]?.level ?? 0 }, (_, level) => {
    const position = Math.floor(leaf / 2 ** level);
    return nodeAt({ level, position: position % 2 === 0 ? position + 1 : position - 1 });
  });
  const right = own + 1 < edge.length ? [joined(hash, edge.slice(own + 1), nodeAt)] : [];
  return [...within, ...right, ...edge.slice(0, own).toReversed().map(nodeAt)];
}

/** The root that an inclusion proof leads to; undefined if its length does not fit the leaf's position (RFC 9162, 2.1.3.2). */
export function rootOfPath(
  hash: Hash,
  leaf: { readonly hash: Uint8Array; readonly position: number },
  size: number,
  path: readonly Uint8Array[],
): Uint8Array | undefined {
  if (leaf.position < 0 || leaf.position >= size) return undefined;
  let [root, used] = [leaf.hash, 0];
  for (let [at, last] = [leaf.position, size - 1]; last > 0; [at, last] = [Math.floor(at / 2), Math.floor(last / 2)]) {
    // The last node of a level moves up unchanged if it has no left neighbour in its pair.
    if (at === last && at % 2 === 0) continue;
    const neighbour = path[used++];
    if (neighbour?.length !== 32) return undefined;
    root = at % 2 === 1 ? forkOf(hash, neighbour, root) : forkOf(hash, root, neighbour);
  }
  return used === path.length ? root : undefined;
}
