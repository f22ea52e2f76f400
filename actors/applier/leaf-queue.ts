/**
 * Passes the preimages of leaves from the applier to a thread that hashes them, through shared memory. Hashing would otherwise add a
 * fifth to the applier's time for a transfer of std/money, and more for the demo's. No result depends on which thread hashes.
 *
 *   record = length u32, file i32, position f64, the bytes, padding to a multiple of 16
 *
 * For a leaf, the file is -1. Other records are kept results, which that thread writes to the file with this descriptor.
 * A record with the length 0 means that the next one is at the start of the memory.
 *
 * Gain: the tree adds 5 % to the applier's time instead of 22 %. Test: test/wire/outcome-tree.test.ts
 */
import { copyInto } from "../../pools/shared-memory.ts";
import { hashLeaf } from "./tree-nodes.ts";

/** All that the hashing thread needs; both threads see the same bytes. */
export type LeafQueue = {
  /** The bytes written and hashed so far, modulo 2^32, 1 once the hashing thread runs, and the number of its error in a write. */
  readonly counts: Int32Array;
  readonly records: Uint8Array;
  readonly lengths: Int32Array;
  readonly positions: Float64Array;
  readonly nodes: Uint8Array;
  /** Only the applier's: the bytes written so far, modulo 2^32. The hashing thread learns of them when it is woken. */
  end: number;
  /** Only the applier's: the bytes hashed when it last looked. Reading what another thread writes misses the processor's cache. */
  seenHashed: number;
};

/** Far apart, so that the two threads do not share a cache line. */
const [written, hashed, running] = [0, 32, 64];
const writeError = running + 1;
const noFile = -1;
const queueBytes = 2 ** 22;
const headBytes = 16;
/** The applier hashes a longer preimage itself. */
export const queuedBytesMax: number = queueBytes / 4;
/** The hashing thread has at most `queueBytes` to do, which takes milliseconds. After this long it must have ended. */
const stuckMs = 60_000;

export function createLeafQueue(nodes: Uint8Array): LeafQueue {
  const memory = new SharedArrayBuffer(queueBytes);
  const counts = new Int32Array(new SharedArrayBuffer(4 * (writeError + 1)));
  const views = {
    records: new Uint8Array(memory),
    lengths: new Int32Array(memory),
    positions: new Float64Array(memory),
  };
  return { counts, nodes, end: 0, seenHashed: 0, ...views };
}

export function isRunning({ counts }: LeafQueue): boolean {
  return Atomics.load(counts, running) === 1;
}

export function isEmpty({ counts, end }: LeafQueue): boolean {
  return Atomics.load(counts, hashed) === end;
}

function recordBytes(length: number): number {
  return (headBytes + length + 15) & ~15;
}

/** Returns the offset in `records` for a preimage. Call `endRecord` after it is written there. Waits while the queue is full. */
export function beginRecord(queue: LeafQueue, position: number, length: number, file: number = noFile): number {
  const { lengths, positions } = queue;
  let at = queue.end & (queueBytes - 1);
  const skipped = at + recordBytes(length) > queueBytes ? queueBytes - at : 0;
  const waitingMax = queueBytes - skipped - recordBytes(length);
  if (((queue.end - queue.seenHashed) | 0) > waitingMax) waitUntilAtMost(queue, waitingMax);
  if (skipped > 0) {
    lengths[at / 4] = 0;
    queue.end = (queue.end + skipped) | 0;
    at = 0;
  }
  lengths[at / 4] = length;
  lengths[at / 4 + 1] = file;
  positions[at / 8 + 1] = position;
  return at + headBytes;
}

export function endRecord(queue: LeafQueue, length: number): void {
  queue.end = (queue.end + recordBytes(length)) | 0;
}

/** The bytes may be overwritten afterwards. */
export function queueWrite(queue: LeafQueue, file: number, at: number, bytes: Uint8Array): void {
  if (bytes.length === 0) return;
  copyInto(queue.records, beginRecord(queue, at, bytes.length, file), bytes);
  endRecord(queue, bytes.length);
}

/** The system's number for the error of a failed write; 0 if none has failed. */
export function writeErrorOf({ counts }: LeafQueue): number {
  return Atomics.load(counts, writeError);
}

/** To be called after a run of records: waking a thread costs more than hashing several leaves. */
export function wakeHasher({ counts, end }: LeafQueue): void {
  Atomics.store(counts, written, end);
  Atomics.notify(counts, written);
}

/** Blocks until no more than this many bytes wait. With 0, all nodes are hashed. */
export function waitUntilAtMost(queue: LeafQueue, bytes: number): void {
  const { counts } = queue;
  queue.seenHashed = Atomics.load(counts, hashed);
  while (((queue.end - queue.seenHashed) | 0) > bytes) {
    wakeHasher(queue);
    // Several short waits, since one long one would also run out while the whole process is suspended.
    for (let seconds = 0; Atomics.wait(counts, hashed, queue.seenHashed, 1_000) === "timed-out"; seconds++)
      if (seconds * 1_000 >= stuckMs) throw new Error("the thread that hashes outcomes does not answer");
    queue.seenHashed = Atomics.load(counts, hashed);
  }
}

/** Returns the system's number for an error, or 0. */
export type WriteFile = (file: number, at: number, bytes: Uint8Array) => number;

/** The hashing thread's loop. */
export function hashForever({ counts, records, lengths, positions, nodes }: LeafQueue, write: WriteFile): never {
  Atomics.store(counts, running, 1);
  for (let done = 0; ;) {
    Atomics.wait(counts, written, done);
    for (const end = Atomics.load(counts, written); done !== end;) {
      const at = done & (queueBytes - 1);
      const length = lengths[at / 4] ?? 0;
      const file = lengths[at / 4 + 1] ?? noFile;
      const position = positions[at / 8 + 1] ?? 0;
      const bytes = records.subarray(at + headBytes, at + headBytes + length);
      if (length > 0 && file === noFile) hashLeaf(nodes, position, bytes);
      else if (length > 0) Atomics.compareExchange(counts, writeError, 0, write(file, position, bytes));
      done = (done + (length > 0 ? recordBytes(length) : queueBytes - at)) | 0;
    }
    Atomics.store(counts, hashed, done);
    Atomics.notify(counts, hashed);
  }
}
