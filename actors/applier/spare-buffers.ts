/**
 * Buffers of kept results that were dropped or written to the file, for the next results to use. A new buffer costs a page fault for
 * every 4 KiB, and brings the next garbage collection closer.
 *
 * Test: test/actors/results-kept.test.ts
 */

export type SpareBuffers = {
  readonly bytesMax: number;
  bytes: number;
  /** The oldest first. */
  readonly buffers: Uint8Array[];
  /** Number of buffers at the start of the list that nothing reads any more. Queued answers may still refer to the others. */
  unread: number;
};

/** The allocator reuses smaller buffers itself. */
const spareBytesMin: number = 16 * 1024;
/** A buffer counts towards the limit of results with its whole length, so it may not be much longer than needed. */
const excessMax = 1.25;
/** Likely lengths have a margin, and a buffer should still serve when results grow by a byte. */
const shortfallMax: number = 1 / 16;

export function createSpareBuffers(bytesMax: number): SpareBuffers {
  return { bytesMax, bytes: 0, buffers: [], unread: 0 };
}

/** A buffer with any contents, of at least `needed` bytes, and of about `likely` bytes if that is more. */
export function bufferOf(spare: SpareBuffers, needed: number, likely: number): Uint8Array {
  const { buffers } = spare;
  const length = Math.max(needed, likely);
  const least = Math.max(needed, (1 - shortfallMax) * likely);
  // The latest one is the most likely to be in the processor's cache.
  for (let at = length < spareBytesMin ? -1 : spare.unread - 1; at >= 0; at--) {
    const buffer = buffers[at];
    if (buffer === undefined || buffer.length < least || buffer.length > excessMax * length) continue;
    removeAt(spare, at);
    return buffer;
  }
  return new Uint8Array(length);
}

/** The buffer is not overwritten before the next `allowReuse`. */
export function addSpare(spare: SpareBuffers, buffer: Uint8Array): void {
  if (buffer.length < spareBytesMin) return;
  spare.buffers.push(buffer);
  spare.bytes += buffer.length;
  while (spare.bytes > spare.bytesMax) removeAt(spare, 0);
}

/** To be called when no answer is queued. */
export function allowReuse(spare: SpareBuffers): void {
  spare.unread = spare.buffers.length;
}

function removeAt(spare: SpareBuffers, at: number): void {
  spare.bytes -= spare.buffers.splice(at, 1)[0]?.length ?? 0;
  if (at < spare.unread) spare.unread--;
}
