/** Heads of CBOR items (RFC 8949 §3) in bytes: the major type, and a number of up to 8 bytes. The caller has checked that they are whole. */

export function majorAt(bytes: Uint8Array, at: number): number {
  return (bytes[at] ?? 0xff) >> 5;
}

/** The offset after the head. */
export function afterHead(bytes: Uint8Array, at: number): number {
  const low = (bytes[at] ?? 0) & 0x1f;
  return at + (low < 24 ? 1 : 1 + (1 << (low - 24)));
}

/** The number in the head: for lists, texts and byte strings their length. */
export function lengthAt(bytes: Uint8Array, at: number): number {
  const low = (bytes[at] ?? 0) & 0x1f;
  if (low < 24) return low;
  if (low === 24) return bytes[at + 1] ?? 0;
  let length = 0;
  for (let i = at + 1; i < afterHead(bytes, at); i++) length = length * 256 + (bytes[i] ?? 0);
  return length;
}

/** The offset after the whole item that starts at `at`. Values have no CBOR maps. */
export function afterItem(bytes: Uint8Array, at: number): number {
  let next = at;
  for (let left = 1; left > 0; left--) {
    const [major, length] = [majorAt(bytes, next), lengthAt(bytes, next)];
    next = afterHead(bytes, next);
    if (major === 2 || major === 3) next += length;
    else if (major === 4) left += length;
    else if (major === 6) left++;
  }
  return next;
}
