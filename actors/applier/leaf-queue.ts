/**
 * Passes the preimages of leaves from the applier to a thread that hashes them, through shared memory. Hashing would otherwise add a
 * fifth to the applier's time for a transfer of std/money, and more for the demo's. No result depends on which thread hashes.
 *
 *   record = length u32, unused u32, the leaf's position f64, the preimage, padding to a multiple of 16
 *
 * A record with the length 0 means that the next one is at the start of the memory.
 *
 * Gain: the tree adds 5 % to the applier's time instead of 22 %. Test: test/wire/outcome-tree.test.ts
 */
import { hashLeaf } from "./tree-nodes.ts";

/** All that the hashing thread needs; both threads see the same bytes. */
export type LeafQueue = {
  /** The bytes written and hashed so far, modulo 2^32, and 1 once the hashing thread runs. */
  readonly counts: Int32Array;
  readonly records: Uint8Array;
  readonly lengths: Uint32Array;
  readonly positions: Float64Array;
  readonly nodes: Uint8Array;
};

/** Far apart, so that the two threads do not share a cache line. */
const [written, hashed, running] = [0, 32, 64];
const queueBytes = 2 ** 22;
const headBytes = 16;
/** The applier hashes a longer preimage itself. */
export const queuedBytesMax: number = queueBytes / 4;
/** The hashing thread has at most `queueBytes` to do, which takes milliseconds. After this long it must have ended. */
const stuckMs = 60_000;

export function createLeafQueue(nodes: Uint8Array): LeafQueue {
  const memory = new SharedArrayBuffer(queueBytes);
  const counts = new Int32Array(new SharedArrayBuffer(4 * (running + 1)));
  const views = {
    records: new Uint8Array(memory),
    lengths: new Uint32Array(memory),
    positions: new Float64Array(memory),
  };
  return { counts, nodes, ...views };
}

export function isRunning({ counts }: LeafQueue): boolean {
  return Atomics.load(counts, running) === 1;
}

export function isEmpty({ counts }: LeafQueue): boolean {
  return Atomics.load(counts, hashed) === counts[written];
}

function recordBytes(length: number): number {
  return (headBytes + length + 15) & ~15;
}

/** Returns the offset in `records` for a preimage. Call `endRecord` after it is written there. Waits while the queue is full. */
export function beginRecord(queue: LeafQueue, position: number, length: number): number {
  const { counts, lengths, positions } = queue;
  let at = (counts[written] ?? 0) & (queueBytes - 1);
  const skipped = at + recordBytes(length) > queueBytes ? queueBytes - at : 0;
  waitUntilAtMost(queue, queueBytes - skipped - recordBytes(length));
  if (skipped > 0) {
    lengths[at / 4] = 0;
    Atomics.add(counts, written, skipped);
    at = 0;
  }
  lengths[at / 4] = length;
  positions[at / 8 + 1] = position;
  return at + headBytes;
}

export function endRecord({ counts }: LeafQueue, length: number): void {
  Atomics.add(counts, written, recordBytes(length));
}

/** To be called after a run of records: waking a thread costs more than hashing several leaves. */
export function wakeHasher({ counts }: LeafQueue): void {
  Atomics.notify(counts, written);
}

/** Blocks until no more than this many bytes wait. With 0, all nodes are hashed. */
export function waitUntilAtMost(queue: LeafQueue, bytes: number): void {
  const { counts } = queue;
  for (let done = Atomics.load(counts, hashed); (((counts[written] ?? 0) - done) | 0) > bytes;) {
    wakeHasher(queue);
    // Several short waits, since one long one would also run out while the whole process is suspended.
    for (let seconds = 0; Atomics.wait(counts, hashed, done, 1_000) === "timed-out"; seconds++)
      if (seconds * 1_000 >= stuckMs) throw new Error("the thread that hashes outcomes does not answer");
    done = Atomics.load(counts, hashed);
  }
}

/** The hashing thread's loop. */
export function hashForever({ counts, records, lengths, positions, nodes }: LeafQueue): never {
  Atomics.store(counts, running, 1);
  for (let done = 0; ;) {
    Atomics.wait(counts, written, done);
    for (const end = Atomics.load(counts, written); done !== end;) {
      const at = done & (queueBytes - 1);
      const length = lengths[at / 4] ?? 0;
      if (length > 0)
        hashLeaf(nodes, positions[at / 8 + 1] ?? 0, records.subarray(at + headBytes, at + headBytes + length));
      done = (done + (length > 0 ? recordBytes(length) : queueBytes - at)) | 0;
    }
    Atomics.store(counts, hashed, done);
    Atomics.notify(counts, hashed);
  }
}
