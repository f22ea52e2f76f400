/**
 * A quick hash of a key's canonical bytes: FNV-1a, with its high bits folded into the low ones. It only says where to look first, so no
 * outcome depends on it.
 */
const basis = 0x811c9dc5 | 0;
const prime = 0x01000193;

export function hashOfKey(bytes: string): number {
  let hash = basis;
  for (let i = 0; i < bytes.length; i++) hash = Math.imul(hash ^ bytes.charCodeAt(i), prime);
  return folded(hash);
}

/** The same for a key among packed rows. */
export function hashOfRange(bytes: Uint8Array, start: number, end: number): number {
  let hash = basis;
  for (let i = start; i < end; i++) hash = Math.imul(hash ^ (bytes[i] ?? 0), prime);
  return folded(hash);
}

/** 30 bits, which V8 stores without an object. */
function folded(hash: number): number {
  return (hash ^ (hash >>> 15)) & 0x3fff_ffff;
}
