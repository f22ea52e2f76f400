/**
 * Memory for short-lived bytes, cut from a larger buffer. A buffer of its own costs a message more than encoding it does.
 *
 * A piece keeps its whole slab alive, and posting it to a thread copies the slab. So copy a piece before you keep or post it.
 */
const slabBytes = 32 * 1024;
/** A larger piece would leave too much of a slab unused. */
const pieceBytesMax = slabBytes / 8;

let slab = new ArrayBuffer(0);
let used = slabBytes;

/** Zeroed bytes that no other call returns. */
export function slabPiece(length: number): Uint8Array<ArrayBuffer> {
  if (length > pieceBytesMax) return new Uint8Array(length);
  if (used + length >= slabBytes) {
    slab = new ArrayBuffer(slabBytes);
    used = 0;
  }
  used += length;
  return new Uint8Array(slab, used - length, length);
}
