/**
 * Memory that threads share. V8 frees it only after every thread that has seen it has collected its garbage, but does not count it
 * towards a collection. So each thread ties ballast, which V8 does count, to the shared memory that it makes or receives.
 *
 * Reusing buffers would need a count of references across threads: the pool, the log, the applier and the sender all keep views.
 */

/** One piece of ballast stands for at least this much, so that small buffers cost nothing. */
const ballastBytesMin = 2 ** 20;

const ballast = new WeakMap<SharedArrayBuffer, ArrayBuffer>();
let uncountedBytes = 0;

export function sharedMemory(bytes: number): SharedArrayBuffer {
  const buffer = new SharedArrayBuffer(bytes);
  count(buffer);
  return buffer;
}

const { copy } = Buffer.prototype;

/** Like `target.set`, which V8 does byte by byte if the target is shared and the offsets are not aligned. */
export function copyInto(target: Uint8Array, at: number, source: Uint8Array): void {
  copy.call(source, target, at);
}

/** To be called with each message from another thread that may refer to shared memory. */
export function countSharedIn(message: unknown): void {
  for (const buffer of sharedIn(message, new Set())) count(buffer);
}

function sharedIn(value: unknown, found: Set<SharedArrayBuffer>): Set<SharedArrayBuffer> {
  if (typeof value !== "object" || value === null) return found;
  if (!ArrayBuffer.isView(value)) for (const part of Object.values(value)) sharedIn(part, found);
  else if (value.buffer instanceof SharedArrayBuffer) found.add(value.buffer);
  return found;
}

function count(buffer: SharedArrayBuffer): void {
  uncountedBytes += buffer.byteLength;
  if (uncountedBytes < ballastBytesMin) return;
  // A resizable buffer gets fresh pages, which take no memory until they are used.
  ballast.set(buffer, new ArrayBuffer(uncountedBytes, { maxByteLength: uncountedBytes }));
  uncountedBytes = 0;
}
