/**
 * One signature for the answers to many clients. A node signs the root of a hash tree over the answers, and each answer
 * carries its path to the root as a hint. So each answer alone still proves what the node said.
 *
 *   leaf = SHA-256(signed)
 *   fork = SHA-256(0x01 || the lower of two hashes || the higher one)
 *
 * Signed bytes begin with 0x0a, so no message has the hash of a fork. The root of a single answer is its own hash: it is
 * signed like every message with results. Source: docs/reference/wire-format.md, One signature for many answers.
 *
 * Gain: answers to 32 clients are encoded and signed 5.6 times as fast. Test: test/client/answer-trees.test.ts
 */

import type { Hash } from "./chain.ts";
import { slabPiece } from "./slab.ts";
import type { NodeId } from "./types.ts";

const hashBytes = 32;
/** With more levels, clients would hash for longer than the signatures take that are saved. */
const levelsMax = 5;
export const answersPerTreeMax: number = 2 ** levelsMax;
export const pathBytesLimit: number = levelsMax * hashBytes;
/** A node that answers so many clients at once is busy. It then leaves out those that call it spare. */
export const busyAnswersMin = 8;
/** Nearly all paths of such a tree are at least this long. */
export const busyPathBytes: number = Math.log2(busyAnswersMin) * hashBytes;

export type AnswerTree = {
  readonly root: Uint8Array;
  /** For each leaf, the hashes next to its way to the root, lowest level first. */
  readonly paths: readonly Uint8Array[];
};

/** Builds the tree over 1 to 2^`levels` leaves. A hash without a neighbour moves up a level unchanged. */
export function buildTree(hash: Hash, leaves: readonly Uint8Array[], levels: number = levelsMax): AnswerTree {
  // Most trees have one leaf, and need no memory for paths.
  const pathBytesMax = (32 - Math.clz32(leaves.length - 1)) * hashBytes;
  const memory = slabPiece(leaves.length * pathBytesMax);
  const ends = leaves.map((_, leaf) => leaf * pathBytesMax);
  let level = leaves;
  for (let width = 1; level.length > 1; width *= 2) {
    for (const [leaf, end] of ends.entries()) {
      const neighbour = level[Math.floor(leaf / width) ^ 1];
      if (neighbour === undefined) continue;
      memory.set(neighbour, end);
      ends[leaf] = end + hashBytes;
    }
    level = levelAbove(hash, level);
  }
  const [root] = level;
  if (root === undefined || leaves.length > 2 ** levels) throw new RangeError(`a tree of ${leaves.length} answers`);
  return { root, paths: ends.map((end, leaf) => memory.subarray(leaf * pathBytesMax, end)) };
}

function levelAbove(hash: Hash, level: readonly Uint8Array[]): Uint8Array[] {
  const above: Uint8Array[] = [];
  for (let at = 0; at < level.length; at += 2) {
    const [left, right] = [level[at], level[at + 1]];
    if (left !== undefined) above.push(right === undefined ? left : forkOf(hash, left, right, 0));
  }
  return above;
}

/** The root that a path leads to; undefined if no tree has a path of this length. */
export function rootOf(
  hash: Hash,
  leaf: Uint8Array,
  path: Uint8Array,
  levels: number = levelsMax,
): Uint8Array | undefined {
  if (path.length > levels * hashBytes || !Number.isInteger(path.length / hashBytes)) return undefined;
  let root = leaf;
  for (let at = 0; at < path.length; at += hashBytes) root = forkOf(hash, root, path, at);
  return root;
}

/** Reused for each fork: allocating it would take as long as the hash. */
const forkInput = new Uint8Array(1 + 2 * hashBytes).fill(1);

/** The fork above `one` and the hash at `at` in `others`. */
function forkOf(hash: Hash, one: Uint8Array, others: Uint8Array, at: number): Uint8Array {
  let differs = 0;
  while (differs < hashBytes - 1 && one[differs] === others[at + differs]) differs++;
  const isLower = (one[differs] ?? 0) < (others[at + differs] ?? 0);
  const [oneAt, otherAt] = isLower ? [1, 1 + hashBytes] : [1 + hashBytes, 1];
  for (let i = 0; i < hashBytes; i++) {
    forkInput[oneAt + i] = one[i] ?? 0;
    forkInput[otherAt + i] = others[at + i] ?? 0;
  }
  return hash(forkInput);
}

/**
 * Which answers a connection wants, from the most to the fewest: each signed alone; with paths; with paths, and none while the node is
 * busy and does not lead; the same even if it leads.
 */
export const answerModes = ["alone", "paths", "spare", "spareLeader"] as const;
export type AnswerMode = (typeof answerModes)[number];

const highestHelloIds = { paths: 0xffff_ffff, spare: 0xbfff_ffff, spareLeader: 0x9fff_ffff } as const;

/** A client chooses by a further HELLO, which names this id instead of the node's. */
export function helloIdOf(mode: AnswerMode, node: NodeId): NodeId {
  return mode === "alone" ? node : ((highestHelloIds[mode] - node) as NodeId);
}

/** Undefined for a HELLO to another node. */
export function modeOfHello(id: NodeId, self: NodeId): AnswerMode | undefined {
  return answerModes.find((mode) => helloIdOf(mode, self) === id);
}
