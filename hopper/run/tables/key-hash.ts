/** A quick hash of a key's canonical bytes, four at a time. It only says where to look first, so no outcome depends on it. */
import { copyOf } from "../codec/byte-strings.ts";

/** 2^32 divided by the golden ratio. */
const factor = 0x9e3779b1 | 0;

export function hashOfKey(bytes: string): number {
  return hashOfRange(copyOf(bytes).view, 0, bytes.length);
}

/** The same for a key among packed rows. The result has 30 bits, which V8 stores without an object. */
export function hashOfRange(view: DataView, start: number, end: number): number {
  let hash = end - start;
  let at = start;
  for (; at + 4 <= end; at += 4) hash = mixed(hash, view.getInt32(at, true));
  for (; at < end; at++) hash = mixed(hash, view.getUint8(at));
  return mixed(hash, 0) & 0x3fff_ffff;
}

function mixed(hash: number, word: number): number {
  const product = Math.imul(hash ^ word, factor);
  return product ^ (product >>> 15);
}
