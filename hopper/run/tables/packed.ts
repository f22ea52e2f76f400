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
  /** The number of searches for a row, until `guesses` are made. */
  searches: number;
  /** Places by the hash of their keys, two for each hash. A row that is not among them is searched for. */
  guesses: Uint16Array | undefined;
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

function isTaken({ starts }: Packed, place: number): boolean {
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

/** Hashing all keys of a page takes as long as this many searches. */
const searchesBeforeGuesses = 64;

/** The place of the row whose key has these `length` bytes and `hashOfKey`; -1 if there is none, or if it is taken out. */
export function placeOf(packed: Packed, key: Copy, length: number, hash: number): number {
  const { guesses } = packed;
  if (guesses !== undefined) {
    const pair = hash & (guesses.length - 2);
    for (let slot = pair; slot < pair + 2; slot++) {
      const guess = ((guesses[slot] ?? 0) ^ tagOf(hash)) - 1;
      if (guess >= 0 && guess < guessedPlaces && guesses[slot] !== 0 && hasKey(packed, guess, key, length))
        return isTaken(packed, guess) ? -1 : guess;
    }
  } else if (++packed.searches === searchesBeforeGuesses && placesIn(packed) >= searchesBeforeGuesses)
    packed.guesses = guessesFor(packed);
  const place = search(packed, key.bytes, length);
  return place < placesIn(packed) && !isTaken(packed, place) && hasKey(packed, place, key, length) ? place : -1;
}

function hasKey(packed: Packed, place: number, key: Copy, length: number): boolean {
  const { bytes } = packed;
  const at = startOf(packed, place) + 1;
  if (lengthAt(bytes, at) !== length) return false;
  return isSameRange(packed.view, afterHead(bytes, at), key.view, 0, length);
}

/** A guess has one more than its place in its low 11 bits, and above them five bits of the hash, so that few wrong ones are tried. */
const guessedPlaces: number = 2 ** 11 - 1;

function tagOf(hash: number): number {
  return (hash >>> 25) << 11;
}

/** A search reads ten rows that are far apart in memory, and a right guess reads one. */
function guessesFor(packed: Packed): Uint16Array {
  const { bytes } = packed;
  const guesses = new Uint16Array(2 << (32 - Math.clz32(placesIn(packed) - 1)));
  for (let place = 0; place < Math.min(placesIn(packed), guessedPlaces); place++) {
    const at = startOf(packed, place) + 1;
    const start = afterHead(bytes, at);
    const hash = hashOfRange(packed.view, start, start + lengthAt(bytes, at));
    const pair = hash & (guesses.length - 2);
    guesses[guesses[pair] === 0 ? pair : pair + 1] = tagOf(hash) | (place + 1);
  }
  return guesses;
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
  const parts: Part[] = [];
  let place = from;
  for (const row of more) {
    // Tables that only grow, such as that of signed commands, mostly add rows after all others.
    const next = place === to ? to : placeFrom(packed, row.bytes);
    if (next > place) parts.push(...runsIn(packed, place, next));
    parts.push({ rows: 1, run: rowText(row) });
    place = next;
  }
  parts.push(...runsIn(packed, place, to));
  const { rows, run } = joined(parts);
  return packedFrom(run, 0, rows);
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
  return { bytes, view: viewOf(bytes), starts, left: rows, keyBytes, searches: 0, guesses: undefined };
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
