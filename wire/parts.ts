/**
 * The frame of a large AE, cut into erasure-coded parts. The leader signs one PART message with the root of a hash tree over all parts.
 * Each frame has that message, and one part in the place of its hints:
 *
 *   hints = 0x02 || position || piece || path
 *   leaf  = SHA-256(0x02 || position || piece)
 *
 * The first byte keeps a leaf from having the hash of a fork. Source: docs/reference/wire-format.md, Parts.
 */
import { concatBytes } from "@noble/hashes/utils.js";
import { buildTree, rootOf } from "./answer-tree.ts";
import type { Hash } from "./chain.ts";
import { validatorsMax } from "./limits.ts";
import { quorumOf } from "./quorum.ts";
import { type NodeId, type Part, sameBytes } from "./types.ts";

/** Computes the pieces at the `wanted` positions from as many others as the code needs. All pieces have one length. */
export type Interpolate = (known: ReadonlyMap<number, Uint8Array>, wanted: readonly number[]) => Uint8Array[];

const leafTag = 2;
const headBytes = 2;
const levelsMax = Math.log2(validatorsMax);
/** About what a part's frame has besides its piece: the message, its signature, the path, and a packet's headers. */
export const partOverheadBytes = 400;

/** So many parts rebuild an AE. The followers of any quorum have them, whatever the other validators do. */
export function partsNeeded(validators: number): number {
  return Math.max(1, quorumOf(validators) - 1);
}

/** A bit for each validator in the order of the configuration, from the lowest bit of the first byte. */
export function encodeHolders(validators: readonly NodeId[], holders: readonly NodeId[]): Uint8Array {
  const bits = new Uint8Array(Math.ceil(validators.length / 8));
  for (const [place, node] of validators.entries()) {
    if (holders.includes(node)) bits[place >> 3] = (bits[place >> 3] ?? 0) | (1 << (place & 7));
  }
  return bits;
}

/** The followers that get a part, in the order of their parts' positions. */
export function holdersIn(validators: readonly NodeId[], bits: Uint8Array): NodeId[] {
  return validators.filter((_, place) => ((bits[place >> 3] ?? 0) >> (place & 7)) & 1);
}

type Cut = { readonly root: Uint8Array; readonly parts: readonly Uint8Array[] };

export function cutFrame(interpolate: Interpolate, frame: Uint8Array, needed: number, count: number): Uint8Array[] {
  const pieceBytes = Math.ceil(frame.length / needed);
  const padded = new Uint8Array(needed * pieceBytes);
  padded.set(frame);
  const known = positionsBelow(needed).map(
    (at) => [at, padded.subarray(at * pieceBytes, (at + 1) * pieceBytes)] as const,
  );
  return interpolate(new Map(known), positionsBelow(count));
}

/** The root for the PART message, and the hints of each holder's frame. */
export function provePieces(hash: Hash, pieces: readonly Uint8Array[]): Cut {
  const leaves = pieces.map((piece, position) => concatBytes(Uint8Array.of(leafTag, position), piece));
  const hashes = leaves.map((leaf) => hash(leaf));
  const { root, paths } = buildTree(hash, hashes, levelsMax);
  return { root, parts: paths.map((path, position) => concatBytes(leaves[position] ?? new Uint8Array(), path)) };
}

/** The position that hints name; nothing proves it yet. */
export function positionIn(hints: Uint8Array): number {
  return hints[1] ?? -1;
}

/** The piece in a frame's hints; undefined unless its path leads to the message's root. */
export function provenPiece(hash: Hash, part: Part, needed: number, hints: Uint8Array): Uint8Array | undefined {
  const end = headBytes + Math.ceil(part.frameBytes / needed);
  if (hints.length < end || hints[0] !== leafTag) return undefined;
  const root = rootOf(hash, hash(hints.subarray(0, end)), hints.subarray(end), levelsMax);
  return root !== undefined && sameBytes(root, part.root) ? hints.subarray(headBytes, end) : undefined;
}

/** `pieces` are exactly as many as are needed. If the leader has lied, the result is no valid frame. */
export function joinPieces(
  interpolate: Interpolate,
  pieces: ReadonlyMap<number, Uint8Array>,
  frameBytes: number,
): Uint8Array {
  return concatBytes(...interpolate(pieces, positionsBelow(pieces.size))).subarray(0, frameBytes);
}

function positionsBelow(count: number): number[] {
  return Array.from({ length: count }, (_, position) => position);
}
