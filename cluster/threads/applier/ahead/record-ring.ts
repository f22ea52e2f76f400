/**
 * Shared memory in which threads hand the records of calls to the applier. Entries are numbered in chunks of `chunkRows`. Chunk n belongs
 * to thread n modulo their number, and has slot n modulo the number of slots, so no two threads write one slot.
 *
 *   slot = for each row: where its record starts i32, or 0 without one, and the microseconds that it took i32; the records
 */
import { type Span, viewOf } from "../../../../hopper/run/codec/byte-strings.ts";

export type RecordRing = {
  readonly threads: number;
  readonly bytes: Uint8Array;
  readonly view: DataView;
  /** At `passed`, the chunk that the applier is in; at `started`, the threads that are ready; for each slot, one more than its chunk. */
  readonly flags: Int32Array;
};

/** The applier waits for the first chunk of each batch, and each chunk may wake a thread. */
export const chunkRows = 16;
/** Calls that run further ahead would meet more changes of earlier ones. */
const slotsPerThread = 8;
const slotBytes: number = 64 * 1024;
const rowBytes = 8;

/** Flags are this far apart, so that no two share a cache line. */
const stride = 32;
const passed = 0;
const started: number = stride;

export function createRecordRing(threads: number): RecordRing {
  const slots = threads * slotsPerThread;
  const bytes = new Uint8Array(new SharedArrayBuffer(slots * slotBytes));
  return {
    threads,
    bytes,
    view: viewOf(bytes),
    flags: new Int32Array(new SharedArrayBuffer(4 * stride * (slots + 2))),
  };
}

function slotOf({ threads }: RecordRing, chunk: number): number {
  return chunk % (threads * slotsPerThread);
}

function flagOf(ring: RecordRing, chunk: number): number {
  return stride * (2 + slotOf(ring, chunk));
}

export function addStarted({ flags }: RecordRing): void {
  Atomics.add(flags, started, 1);
}

export function haveAllStarted({ flags, threads }: RecordRing): boolean {
  return Atomics.load(flags, started) === threads;
}

/** Returns the end of the record that it has written for this row of the chunk, or undefined. */
export type RunRow = (row: number, room: Span) => number | undefined;

/** On the chunk's thread. It waits until the slot is free, and stops if the applier has passed the chunk. */
export function fillChunk(ring: RecordRing, chunk: number, rows: number, runRow: RunRow): void {
  const { bytes, view, flags, threads } = ring;
  for (let seen = Atomics.load(flags, passed); chunk >= seen + threads * slotsPerThread;) {
    Atomics.wait(flags, passed, seen);
    seen = Atomics.load(flags, passed);
  }
  const slot = slotOf(ring, chunk) * slotBytes;
  let start = slot + chunkRows * rowBytes;
  let startedAt = performance.now();
  for (let row = 0; row < rows; row++) {
    if (Atomics.load(flags, passed) > chunk) return;
    const end = runRow(row, { bytes, view, start, end: slot + slotBytes });
    const endedAt = performance.now();
    view.setInt32(slot + row * rowBytes, end === undefined ? 0 : start, true);
    view.setInt32(slot + row * rowBytes + 4, 1000 * (endedAt - startedAt), true);
    start = end ?? start;
    startedAt = endedAt;
  }
  Atomics.store(flags, flagOf(ring, chunk), chunk + 1);
  Atomics.notify(flags, flagOf(ring, chunk));
}

/** The applier is done with all earlier chunks, and their records may be overwritten. */
export function passTo({ flags }: RecordRing, chunk: number): void {
  Atomics.store(flags, passed, chunk);
  Atomics.notify(flags, passed);
}

/** Returns false if the chunk is not filled in time. To be called after `passTo` this chunk. */
export function waitForChunk(ring: RecordRing, chunk: number, ms: number): boolean {
  const flag = flagOf(ring, chunk);
  for (let seen = Atomics.load(ring.flags, flag); seen !== chunk + 1; seen = Atomics.load(ring.flags, flag))
    if (Atomics.wait(ring.flags, flag, seen, ms) === "timed-out") return false;
  return true;
}

/** Where the record of this row of a filled chunk starts; 0 if there is none. */
export function startAt(ring: RecordRing, chunk: number, row: number): number {
  return ring.view.getInt32(slotOf(ring, chunk) * slotBytes + row * rowBytes, true);
}

export function microsecondsAt(ring: RecordRing, chunk: number, row: number): number {
  return ring.view.getInt32(slotOf(ring, chunk) * slotBytes + row * rowBytes + 4, true);
}
