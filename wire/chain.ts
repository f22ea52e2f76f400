/**
 * The log's hash chain. hash_i covers every entry up to i, so equal hashes mean equal logs.
 *
 *   leaf_i = SHA-256("juno/cmd" || signed command)
 *   hash_i = SHA-256("juno/entry" || hash_{i-1} || u64 i || u64 term_i || leaf_i),  hash_0 = SHA-256(genesis)
 *
 * Integers are big-endian. Source: docs/internals/consensus.md, The log.
 */

import { entryTag, leafTag } from "./domain.ts";
import type { Entries, Segment } from "./entries.ts";
import { slabPiece } from "./slab.ts";
import type { Digest, LogIndex, Term } from "./types.ts";

/** SHA-256, handed in by the caller: this folder may not import Node's. */
export type Hash = (bytes: Uint8Array) => Uint8Array;

/** The hash of one signed command (the envelope's bytes). */
export function leafHash(hash: Hash, command: Uint8Array): Digest {
  const preimage = slabPiece(leafTag.length + command.length);
  preimage.set(leafTag);
  preimage.set(command, leafTag.length);
  return hash(preimage) as Digest;
}

const prevAt = entryTag.length;
const indexAt = prevAt + 32;
const termAt = indexAt + 8;
const leafAt = termAt + 8;

/** Returns a function that computes the next hash of the chain. It reuses one buffer, so threads must not share it. */
export function chainer(hash: Hash): (prev: Uint8Array, index: LogIndex, term: Term, leaf: Uint8Array) => Digest {
  const preimage = new Uint8Array(leafAt + 32);
  preimage.set(entryTag);
  const view = new DataView(preimage.buffer);
  return (prev, index, term, leaf) => {
    preimage.set(prev, prevAt);
    putNumber(view, indexAt, index);
    putNumber(view, termAt, term);
    preimage.set(leaf, leafAt);
    return hash(preimage) as Digest;
  };
}

/**
 * Returns the hash after each of some entries, 32 bytes each. `previous` is the hash before the first of them, `terms` and
 * `leaves` have a row for each.
 */
export type ChainRows = (
  previous: Uint8Array,
  first: LogIndex,
  terms: Float64Array,
  leaves: Uint8Array,
) => Uint8Array<ArrayBuffer>;

/** Like `chainer`, for many entries in one call. */
export function rowChainer(hash: Hash): ChainRows {
  const chain = chainer(hash);
  return (previous, first, terms, leaves) => {
    const hashes = new Uint8Array(terms.length * 32);
    let last = previous;
    for (const [row, term] of terms.entries()) {
      last = chain(last, (first + row) as LogIndex, term as Term, leaves.subarray(row * 32, row * 32 + 32));
      hashes.set(last, row * 32);
    }
    return hashes;
  };
}

/** The segment that these entries are after `prevHash`. */
export function chained(hash: Hash, prevHash: Digest, first: LogIndex, entries: Entries): Segment {
  return { first, entries, hashes: rowChainer(hash)(prevHash, first, entries.terms, entries.leaves) };
}

/** Writes 64 bits, big-endian, in two halves: a BigInt for each number would create garbage. */
function putNumber(view: DataView, at: number, value: number): void {
  view.setUint32(at, Math.floor(value / 2 ** 32));
  view.setUint32(at + 4, value % 2 ** 32);
}
