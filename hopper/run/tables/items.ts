/** Reads the items of a state one after the other: all together may be longer than a string can be. */
import type { Shape } from "../../ir/ir.ts";
import { textOfBytes } from "../codec/canonical.ts";
import { decode } from "../codec/decode.ts";
import { afterHead, lengthAt, majorAt } from "../codec/heads.ts";
import type { Value } from "../value.ts";

export type Cursor = { readonly bytes: Uint8Array; at: number };

/** Reads the head of an item of this major type and returns its number: for a list, text or byte string its length. */
export function readLength(cursor: Cursor, major: number): number {
  const { bytes, at } = cursor;
  if (majorAt(bytes, at) !== major) throw new Error(`an item of another type, at byte ${at}`);
  cursor.at = afterHead(bytes, at);
  return lengthAt(bytes, at);
}

/** Where the item at this offset ends. It consists of numbers, texts, byte strings and lists. */
export function endOfItem(bytes: Uint8Array, start: number): number {
  let at = start;
  for (let left = 1; left > 0; left--) {
    const major = majorAt(bytes, at);
    const length = lengthAt(bytes, at);
    if (major === 1 || major > 4) throw new Error(`an item of another type, at byte ${at}`);
    at = afterHead(bytes, at) + (major === 2 || major === 3 ? length : 0);
    if (major === 4) left += length;
    if (at > bytes.length) throw new Error("cut off");
  }
  return at;
}

export function readItem(cursor: Cursor, shape: Shape): Value {
  const start = cursor.at;
  cursor.at = endOfItem(cursor.bytes, start);
  const read = decode(textOfBytes(cursor.bytes.subarray(start, cursor.at)), shape, [], Number.POSITIVE_INFINITY);
  if (!read.ok) throw new Error(`${read.reason}, at byte ${start + read.at}`);
  return read.value;
}
