/**
 * Rows as bytes, in the form and order in which a state has them: a pair's head, the key, the value. A million rows as objects would stop the
 * node for a second while the platform looks for garbage; it never looks into bytes.
 *
 * A row that is taken out stays in its place, which it gets back if its length is still the same.
 */
import { type Copy, copyOf, isSameRange, type Span, textOfRange, viewOf, writeText } from "../codec/byte-strings.ts";
import { head } from "../codec/canonical.ts";
import { afterHead, lengthAt, majorAt } from "../codec/heads.ts";
import { hashOfRange } from "./key-hash.ts";

export type Packed = {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  /** Twice the offset of each row, and one more if the row is taken out. At the end twice the length of all rows. */
  readonly starts: Uint32Array;
  /** The number of rows that are not taken out. */
  left: number;
  /** The total length of their keys. */
  keyBytes: number;
  /** The number of searches that have found a row (guesses.ts). */
  searches: number;
};

/** The canonical bytes of a row's key and value. */
export type RowBytes = { readonly bytes: string; readonly value: string };

export const noneLeft: Packed = packedFrom(new Uint8Array(0), 0, 0);

/** The number of rows, with those taken out. */
export function placesIn({ starts }: Packed): number {
  return starts.length - 1;
}

function startOf({ starts }: Packed, place: number): number {
  return (starts[place] ?? 0) >>> 1;
}

export function isTaken({ starts }: Packed, place: number): boolean {
  return ((starts[place] ?? 0) & 1) === 1;
}

/** The first place whose key is at least `key`. */
export function placeFrom(packed: Packed, key: string): number {
  return search(packed, copyOf(key).bytes, key.length);
}

/** The first place from `key` on whose row is not taken out, or with `isDown` the last one below `key`; -1 if there is none. */
export function presentPlaceFrom(packed: Packed, key: string, isDown: boolean): number {
  if (packed.left === 0) return -1;
  let place = placeFrom(packed, key) - (isDown ? 1 : 0);
  while (isTaken(packed, place)) place += isDown ? -1 : 1;
  return place < placesIn(packed) ? place : -1;
}

/** Negative if the key in this place is below `key`, and 0 if they are equal. It reads only up to the first difference. */
export function compareKeyAt(packed: Packed, place: number, key: string): number {
  const { bytes } = packed;
  const at = startOf(packed, place) + 1;
  const [start, length] = [afterHead(bytes, at), lengthAt(bytes, at)];
  for (let i = 0; i < length && i < key.length; i++) {
    const difference = (bytes[start + i] ?? 0) - key.charCodeAt(i);
    if (difference !== 0) return difference;
  }
  return length - key.length;
}

function search({ bytes, starts }: Packed, wanted: Uint8Array, length: number): number {
  let low = 0;
  let high = starts.length - 1;
  // Neighbours begin alike, so both ends say how many bytes need no comparison.
  let sameLow = 0;
  let sameHigh = 0;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const at = ((starts[middle] ?? 0) >>> 1) + 1;
    const start = afterHead(bytes, at);
    const shared = Math.min(lengthAt(bytes, at), length);
    let same = sameLow < sameHigh ? sameLow : sameHigh;
    while (same < shared && bytes[start + same] === wanted[same]) same++;
    if (same < shared ? (bytes[start + same] ?? 0) < (wanted[same] ?? 0) : same < length) {
      low = middle + 1;
      sameLow = same;
    } else {
      high = middle;
      sameHigh = same;
    }
  }
  return low;
}

/** The place of the row whose key has these `length` bytes; -1 if there is none, or if it is taken out. */
export function placeOf(packed: Packed, key: Copy, length: number): number {
  if (packed.left === 0) return -1;
  const place = search(packed, key.bytes, length);
  return hasKey(packed, place, key, length) && !isTaken(packed, place) ? place : -1;
}

/** Whether this place exists and has the key with these `length` bytes. Its row may be taken out. */
export function hasKey(packed: Packed, place: number, key: Copy, length: number): boolean {
  if (place >= placesIn(packed)) return false;
  const { bytes } = packed;
  const at = startOf(packed, place) + 1;
  if (lengthAt(bytes, at) !== length) return false;
  return isSameRange(packed.view, afterHead(bytes, at), key.view, 0, length);
}

/** The `hashOfKey` of the key in this place. */
export function hashAt(packed: Packed, place: number): number {
  const at = startOf(packed, place) + 1;
  const start = afterHead(packed.bytes, at);
  return hashOfRange(packed.view, start, start + lengthAt(packed.bytes, at));
}

export function takeOut(packed: Packed, place: number): void {
  const key = lengthAt(packed.bytes, startOf(packed, place) + 1);
  packed.starts[place] = (packed.starts[place] ?? 0) | 1;
  packed.left--;
  packed.keyBytes -= key;
}

/** Puts a row back into the place from which it was taken, with another value; returns false if that does not fit. */
export function putBack(packed: Packed, place: number, value: string): boolean {
  if (!overwrite(packed, place, value)) return false;
  packed.starts[place] = (packed.starts[place] ?? 0) & ~1;
  packed.left++;
  packed.keyBytes += lengthAt(packed.bytes, startOf(packed, place) + 1);
  return true;
}

/** Replaces the value in this place; returns false if the new one has another length. */
export function overwrite(packed: Packed, place: number, value: string): boolean {
  const { bytes } = packed;
  const key = startOf(packed, place) + 1;
  const at = afterHead(bytes, key) + lengthAt(bytes, key);
  if (lengthAt(bytes, at) !== value.length) return false;
  writeText(bytes, afterHead(bytes, at), value);
  return true;
}

/** All rows that are not taken out, in order. */
export function* rowsIn(packed: Packed): Generator<RowBytes> {
  for (let place = 0; place < placesIn(packed); place++) {
    if (!isTaken(packed, place)) yield { bytes: keyAt(packed, place), value: valueAt(packed, place) };
  }
}

export function keyAt(packed: Packed, place: number): string {
  const { bytes } = packed;
  const at = startOf(packed, place) + 1;
  const start = afterHead(bytes, at);
  return textOfRange(bytes, start, start + lengthAt(bytes, at));
}

export function valueAt(packed: Packed, place: number): string {
  const { bytes, start, end } = valueSpanAt(packed, place);
  return textOfRange(bytes, start, end);
}

/** Valid until the row is overwritten. */
export function valueSpanAt(packed: Packed, place: number): Span {
  const { bytes, view } = packed;
  const key = startOf(packed, place) + 1;
  const at = afterHead(bytes, key) + lengthAt(bytes, key);
  const start = afterHead(bytes, at);
  return { bytes, view, start, end: start + lengthAt(bytes, at) };
}

/** Copies of the bytes of the rows from one place to another, without those that are taken out. */
export function* runsIn(packed: Packed, from: number, to: number): Generator<Run> {
  for (let place = from; place < to; place++) {
    const start = startOf(packed, place);
    let rows = 0;
    while (place < to && !isTaken(packed, place)) {
      place++;
      rows++;
    }
    if (rows > 0) yield { rows, run: ownCopy(packed.bytes, start, startOf(packed, place)) };
  }
}

/** Neighbouring rows as a state has them. */
export type Run = { readonly rows: number; readonly run: Uint8Array };

/** The rows of `packed` from one place to another that are not taken out, and `more` between them, which is in ascending order. */
export function repack(packed: Packed, from: number, to: number, more: readonly RowBytes[] = []): Packed {
  const texts = more.map(rowText);
  let rows = more.length;
  let length = texts.reduce((sum, text) => sum + text.length, 0);
  let keyBytes = more.reduce((sum, { bytes }) => sum + bytes.length, 0);
  for (let place = from; place < to; place++) {
    if (isTaken(packed, place)) continue;
    rows++;
    length += startOf(packed, place + 1) - startOf(packed, place);
    keyBytes += lengthAt(packed.bytes, startOf(packed, place) + 1);
  }
  const bytes = new Uint8Array(length);
  const made = { bytes, view: viewOf(bytes), starts: new Uint32Array(rows + 1), left: 0, keyBytes, searches: 0 };
  let place = from;
  for (const [i, text] of texts.entries()) {
    // Tables that only grow, such as that of signed commands, mostly add rows after all others.
    const next = place === to ? to : placeFrom(packed, more[i]?.bytes ?? "");
    appendRows(made, packed, place, next);
    writeText(bytes, startOf(made, made.left), text);
    endRow(made, text.length);
    place = next;
  }
  appendRows(made, packed, place, to);
  return made;
}

/** Copies the rows from one place to another that are not taken out. */
function appendRows(target: Packed, source: Packed, from: number, to: number): void {
  for (let place = from; place < to; place++) {
    const start = startOf(source, place);
    const at = startOf(target, target.left);
    for (; place < to && !isTaken(source, place); place++)
      endRow(target, startOf(source, place + 1) - startOf(source, place));
    if (startOf(source, place) > start) target.bytes.set(source.bytes.subarray(start, startOf(source, place)), at);
  }
}

function endRow(target: Packed, length: number): void {
  target.starts[target.left + 1] = (target.starts[target.left] ?? 0) + 2 * length;
  target.left++;
}

/** Neighbouring rows, also as a string of characters below 256. */
export type Part = { readonly rows: number; readonly run: Uint8Array | string };

export function joined(parts: readonly Part[]): Run {
  const bytes = new Uint8Array(parts.reduce((sum, { run }) => sum + run.length, 0));
  let [rows, at] = [0, 0];
  for (const part of parts) {
    if (typeof part.run === "string") writeText(bytes, at, part.run);
    else bytes.set(part.run, at);
    rows += part.rows;
    at += part.run.length;
  }
  return { rows, run: bytes };
}

/** This many rows of a state from `at` on. Unless they are all of its bytes, they are copied. */
export function packedFrom(state: Uint8Array, at: number, rows: number): Packed {
  const starts = new Uint32Array(rows + 1);
  let keyBytes = 0;
  let next = at;
  for (let place = 0; place < rows; place++) {
    starts[place] = 2 * (next - at);
    const length = lengthAt(state, next + 1);
    keyBytes += length;
    const value = afterHead(state, next + 1) + length;
    next = afterHead(state, value) + lengthAt(state, value);
  }
  starts[rows] = 2 * (next - at);
  const bytes = at === 0 && next === state.length ? state : ownCopy(state, at, next);
  return { bytes, view: viewOf(bytes), starts, left: rows, keyBytes, searches: 0 };
}

/** The same rows in the same places, in one piece of other memory. */
export function copiedTo(packed: Packed, allocate: (bytes: number) => ArrayBufferLike): Packed {
  const memory = allocate(packed.starts.byteLength + packed.bytes.length);
  const starts = new Uint32Array(memory, 0, packed.starts.length);
  const bytes = new Uint8Array(memory, starts.byteLength);
  starts.set(packed.starts);
  bytes.set(packed.bytes);
  return { ...packed, bytes, view: viewOf(bytes), starts };
}

/** Whether each row is a pair of byte strings with heads in their shortest form, and inside of the bytes. */
export function isWellFormed(packed: Packed): boolean {
  const { bytes } = packed;
  for (let place = 0; place < placesIn(packed); place++) {
    const start = startOf(packed, place);
    const key = lengthAt(bytes, start + 1);
    const value = afterHead(bytes, start + 1) + key;
    const size = 1 + sizeOfItem(key) + sizeOfItem(lengthAt(bytes, value));
    const isPair = bytes[start] === pairHead && majorAt(bytes, start + 1) === 2 && majorAt(bytes, value) === 2;
    if (!isPair || startOf(packed, place + 1) !== start + size) return false;
  }
  return startOf(packed, placesIn(packed)) === bytes.length;
}

const pairHead = 0x82;

function sizeOfItem(length: number): number {
  return head(2, length).length + length;
}

/** A row as a state has it. */
export function rowText({ bytes, value }: RowBytes): string {
  return `\x82${head(2, bytes.length)}${bytes}${head(2, value.length)}${value}`;
}

/** Not `slice`, which gives a view for Node's kind of Uint8Array. */
function ownCopy(bytes: Uint8Array, start: number, end: number): Uint8Array {
  return new Uint8Array(bytes.subarray(start, end));
}
