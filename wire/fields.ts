/**
 * Protobuf fields, for the few messages that are encoded and decoded by hand because there are so many of them. All tags
 * take one byte. Source: https://protobuf.dev/programming-guides/encoding/
 */

/** Size of a number from 0 to 2^53 - 1 in its shortest form. */
export function varintBytes(value: number): number {
  let bytes = 1;
  for (let bound = 128; bound <= value; bound *= 128) bytes++;
  return bytes;
}

/** Size of a number field; 0 is left out. */
export function numberFieldBytes(value: number): number {
  return value === 0 ? 0 : 1 + varintBytes(value);
}

/** Size of a bytes field; an empty one is left out. */
export function bytesFieldBytes({ length }: Uint8Array): number {
  return length === 0 ? 0 : 1 + varintBytes(length) + length;
}

/** Writes a number in its shortest form and returns its end. Shifts are faster than divisions, but only work below 2^31. */
export function putVarint(into: Uint8Array, at: number, value: number): number {
  let end = at;
  let rest = value;
  for (; rest >= 2 ** 31; rest = Math.floor(rest / 128)) into[end++] = (rest % 128) | 0x80;
  for (; rest >= 128; rest >>= 7) into[end++] = (rest & 0x7f) | 0x80;
  into[end++] = rest;
  return end;
}

/** Writes a number field and returns its end; 0 is left out. */
export function putNumber(into: Uint8Array, at: number, tag: number, value: number): number {
  if (value === 0) return at;
  into[at] = tag;
  return putVarint(into, at + 1, value);
}

/** Writes a bytes field and returns its end; an empty one is left out. */
export function putBytes(into: Uint8Array, at: number, tag: number, bytes: Uint8Array): number {
  if (bytes.length === 0) return at;
  into[at] = tag;
  const start = putVarint(into, at + 1, bytes.length);
  into.set(bytes, start);
  return start + bytes.length;
}

/** A position in untrusted bytes. The functions below move it and never throw. */
export type Cursor = { data: Uint8Array; at: number };

/** Reads a number of at most `max` that ends at or before `end`; -1 if there is none, or not in its shortest form. */
export function readVarint(cursor: Cursor, end: number, max: number): number {
  const { data } = cursor;
  let value = 0;
  for (let scale = 1; cursor.at < end && scale <= 2 ** 49; scale *= 128) {
    const byte = data[cursor.at++] ?? 0;
    value += (byte & 0x7f) * scale;
    if (byte < 0x80) return value <= max && (byte > 0 || scale === 1) ? value : -1;
  }
  return -1;
}

/** Reads a number field: 0 if it is absent, -1 if it is malformed. An encoded 0 is malformed. */
export function readNumber(cursor: Cursor, tag: number, end: number, max: number): number {
  if (cursor.at >= end || cursor.data[cursor.at] !== tag) return 0;
  cursor.at++;
  return readVarint(cursor, end, max) || -1;
}

/** Moves to the content of a bytes field and returns where that ends, at or before `end`; -1 if there is no such field. */
export function enterBytes(cursor: Cursor, tag: number, end: number): number {
  if (cursor.at >= end || cursor.data[cursor.at] !== tag) return -1;
  cursor.at++;
  const length = readVarint(cursor, end, end);
  return length >= 0 && length <= end - cursor.at ? cursor.at + length : -1;
}
