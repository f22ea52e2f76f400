/**
 * The encoding of outcomes: counts as LEB128 in their shortest form, and texts as a count of bytes followed by UTF-8. Every value has
 * exactly one encoding, and the reader accepts no other.
 */
import { decodeUtf8, utf8Size, writeUtf8 } from "../hopper/run/codec/utf8.ts";

/** Bytes being written; only the first `length` of `bytes` count. */
export type Sink = { bytes: Uint8Array; length: number };

/** The buffer is reused by the next sink: allocating one took a third of the time of encoding an outcome. */
let spare: Uint8Array | null = null;
const spareBytes = 64 * 1024;
const nothing = new Uint8Array(0);

export function createSink(): Sink {
  const bytes = spare ?? new Uint8Array(spareBytes);
  spare = null;
  return { bytes, length: 0 };
}

/** The bytes written, without a copy: they are valid until the next sink is created. The sink is empty afterwards. */
export function writtenInPlace(sink: Sink): Uint8Array {
  const { bytes, length } = sink;
  if (bytes.length === spareBytes) spare = bytes;
  sink.bytes = nothing;
  sink.length = 0;
  return bytes.subarray(0, length);
}

/** A whole number from 0 to 2^31 - 1. */
export function putCount(sink: Sink, count: number): void {
  makeRoom(sink, 5);
  let rest = count;
  while (rest > 0x7f) {
    sink.bytes[sink.length++] = (rest & 0x7f) | 0x80;
    rest >>>= 7;
  }
  sink.bytes[sink.length++] = rest;
}

export function putText(sink: Sink, text: string): void {
  if (!text.isWellFormed()) throw new Error("assert: a text with a lone surrogate has no bytes");
  const length = utf8Size(text);
  putCount(sink, length);
  makeRoom(sink, length);
  sink.length += writeUtf8(text, sink.bytes.subarray(sink.length));
}

const spaces = ["", " ", "  ", "   ", "    ", "     ", "      "];

/** As many spaces as this count has bytes, and `more`. */
export function roomForCount(count: number, more: 0 | 1 = 0): string {
  return spaces[Math.ceil((32 - Math.clz32(count | 1)) / 7) + more] ?? "";
}

/** Writes a text to the start of an empty sink, which stays empty: for `skipText`. Returns false if it is not pure ASCII. */
export function writeAscii(sink: Sink, text: string): boolean {
  // If any character has several bytes, more is written than the text has characters. `putCount` needs the same room.
  makeRoom(sink, text.length + 8);
  return writeUtf8(text, sink.bytes) === text.length;
}

/** `putText` for a text that `writeAscii` has put into its place. */
export function skipText(sink: Sink, text: string): void {
  putCount(sink, text.length);
  sink.length += text.length;
}

function makeRoom(sink: Sink, bytesMore: number): void {
  const needed = sink.length + bytesMore;
  if (needed <= sink.bytes.length) return;
  const larger = new Uint8Array(Math.max(needed, 2 * sink.bytes.length));
  larger.set(sink.bytes);
  sink.bytes = larger;
}

/** Bytes being read. `fault` keeps the first error; after it, everything reads as 0 or empty. */
export type Source = { readonly bytes: Uint8Array; offset: number; fault: string | null };

export function createSource(bytes: Uint8Array): Source {
  return { bytes, offset: 0, fault: null };
}

export function takeCount(source: Source): number {
  let count = 0;
  for (let shift = 0; source.fault === null; shift += 7) {
    const byte = source.bytes[source.offset++];
    if (byte === undefined) return fail(source, "cut short in a count");
    if (shift === 28 && byte > 0x07) return fail(source, "a count above 2^31 - 1");
    if (byte === 0 && shift > 0) return fail(source, "a count not in its shortest form");
    count |= (byte & 0x7f) << shift;
    if (byte < 0x80) return count;
  }
  return 0;
}

export function takeText(source: Source): string {
  const length = takeCount(source);
  if (source.fault !== null) return "";
  const end = source.offset + length;
  if (end > source.bytes.length) {
    fail(source, "cut short in a text");
    return "";
  }
  const decoded = decodeUtf8(source.bytes.subarray(source.offset, end));
  source.offset = end;
  if (decoded.ok) return decoded.text;
  fail(source, "a text that is not UTF-8");
  return "";
}

/** Why the bytes are refused, which includes bytes after the last value; null if they are valid. */
export function faultAtEnd(source: Source): string | null {
  if (source.fault === null && source.offset !== source.bytes.length) fail(source, "bytes after the end");
  return source.fault;
}

export function fail(source: Source, reason: string): 0 {
  source.fault ??= `${reason} (byte ${source.offset})`;
  return 0;
}
