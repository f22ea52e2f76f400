/**
 * A buffer for short texts in UTF-8, which are written without a string in between. Each function writes at an offset and returns the
 * offset after it. It returns `full` if there is no room, and always when it starts there, so callers check only at their end.
 */
import { viewOf } from "../codec/byte-strings.ts";
import { keyBytes, keyPlaces, recentKey } from "../codec/recent-keys.ts";
import { encodeUtf8, writeUtf8 } from "../codec/utf8.ts";
import { putDigits } from "./put-digits.ts";
import { isPlainLetter } from "./show.ts";

/** Work on a text that turns out longer is wasted, so the output buffer is small. */
export const full: number = 16 * 1024;

/** Valid until it is written again. The bytes from `full` on are room for moving others. */
export const outputBuffer: Uint8Array = new Uint8Array(2 * full);
export const outputView: DataView = viewOf(outputBuffer);
const view = outputView;

/** A constant text, eight bytes to a double. No eight bytes of UTF-8 are a NaN, whose bits a platform may change. */
export type Words = { readonly length: number; readonly words: readonly number[] };

/** Outcomes mark a cut with this character, and escape it in some places (show-outcome.ts). Texts that have it do not fit. */
const cutMark = "…";

export function wordsOf(text: string): Words {
  if (text.length >= full || text.includes(cutMark)) return { length: full, words: [] };
  const bytes = encodeUtf8(text);
  const padded = new Uint8Array(8 * Math.ceil(bytes.length / 8));
  padded.set(bytes);
  const source = viewOf(padded);
  const words: number[] = [];
  for (let at = 0; at < padded.length; at += 8) words.push(source.getFloat64(at, true));
  return { length: bytes.length, words };
}

/** Also overwrites up to seven bytes after the end. */
export function putWords({ length, words }: Words, at: number): number {
  if (at + length >= full) return full;
  for (let i = 0; i < words.length; i++) view.setFloat64(at + 8 * i, words[i] as number, true);
  return at + length;
}

export function putString(text: string, at: number): number {
  if (at + text.length >= full || text.includes(cutMark)) return full;
  // A text that does not fit ends beyond `full`.
  return Math.min(full, at + writeUtf8(text, outputBuffer.subarray(at)));
}

/** Writes printable ASCII in quotes; returns -1 if the text has another character, or one that needs an escape. */
export function putPlainQuoted(text: string, at: number): number {
  const { length } = text;
  if (at + length + 2 >= full) return full;
  for (let i = 0; i < length; i++) {
    const unit = text.charCodeAt(i);
    if (!isPlainLetter(unit)) return -1;
    outputBuffer[at + 1 + i] = unit;
  }
  outputBuffer[at] = 0x22;
  outputBuffer[at + 1 + length] = 0x22;
  return at + length + 2;
}

/** By byte: its two hex digits, the first one in the low bits. */
const hexPairs = Uint16Array.from({ length: 256 }, (_, byte) => {
  const digits = byte.toString(16).padStart(2, "0");
  return digits.charCodeAt(0) + 256 * digits.charCodeAt(1);
});

/** `bytes` has a character below 256 for each byte. */
export function putHex(bytes: string, at: number): number {
  const { length } = bytes;
  if (at + 2 * length >= full) return full;
  for (let i = 0; i < length; i++) view.setUint16(at + 2 * i, hexPairs[bytes.charCodeAt(i)] ?? 0, true);
  return at + 2 * length;
}

const keyDigits = 2 * keyBytes;
/** The digits of recent keys, by their places. */
const digits = viewOf(new Uint8Array(keyPlaces * keyDigits));

/** `putHex` for the hash of a key. Copying its digits is faster than reading its string again. */
export function putKeyHex(bytes: string, at: number): number {
  if (at + keyDigits >= full) return full;
  const recent = recentKey(bytes);
  const start = recent.place * keyDigits;
  if (recent.hasDigits) copyDigits(digits, start, view, at);
  else {
    putHex(bytes, at);
    copyDigits(view, at, digits, start);
    recent.hasDigits = true;
  }
  return at + keyDigits;
}

function copyDigits(source: DataView, from: number, target: DataView, to: number): void {
  for (let i = 0; i < keyDigits; i += 8) target.setFloat64(to + i, source.getFloat64(from + i, true), true);
}

/** The sign and the digits of 2^53. */
const integerBytesMax = 17;

/** Writes a safe integer in decimal. */
export function putInteger(value: number, at: number): number {
  if (at + integerBytesMax >= full) return full;
  if (value >= 0) return putDigits(outputBuffer, at, value);
  outputBuffer[at] = 0x2d;
  return putDigits(outputBuffer, at + 1, -value);
}

/** Compares the bytes of two ranges; a range that begins the other one is smaller. */
export function compareRanges(start: number, end: number, otherStart: number, otherEnd: number): number {
  const shared = Math.min(end - start, otherEnd - otherStart);
  let same = 0;
  while (same + 4 <= shared && view.getInt32(start + same) === view.getInt32(otherStart + same)) same += 4;
  while (same < shared && outputBuffer[start + same] === outputBuffer[otherStart + same]) same++;
  if (same === shared) return end - start - (otherEnd - otherStart);
  return (outputBuffer[start + same] ?? 0) - (outputBuffer[otherStart + same] ?? 0);
}
