/** The part of canonical CBOR (RFC 8949 §4.2.1) that core terms need: integers, bytes, strings, arrays, booleans, null. */
import { hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { countLetters } from "./budget.ts";

export type Plain = number | bigint | string | boolean | null | Uint8Array | readonly Plain[];

/** Only the first `length` of the bytes count. */
type Written = { bytes: Uint8Array; length: number };

export function encodePlain(value: Plain): Uint8Array {
  const written: Written = { bytes: new Uint8Array(64), length: 0 };
  const open: Plain[] = [value];
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    if (next === null) writeByte(written, 0xf6);
    else if (typeof next === "boolean") writeByte(written, next ? 0xf5 : 0xf4);
    else if (typeof next === "number" && next >= 0) writeHead(written, 0, next);
    else if (typeof next === "number" || typeof next === "bigint") writeInteger(written, BigInt(next));
    else if (typeof next === "string") writeText(written, next);
    else if (next instanceof Uint8Array) writeBytes(written, 2, next);
    else {
      writeHead(written, 4, next.length);
      for (let i = next.length - 1; i >= 0; i--) open.push(next[i] ?? null);
    }
  }
  return written.bytes.slice(0, written.length);
}

/** Adds room for so many bytes, and returns where it starts. */
function reserve(written: Written, count: number): number {
  countLetters(count);
  const { bytes, length } = written;
  if (length + count > bytes.length) {
    written.bytes = new Uint8Array(2 * (length + count));
    written.bytes.set(bytes);
  }
  written.length += count;
  return length;
}

function writeByte(written: Written, byte: number): void {
  const at = reserve(written, 1);
  written.bytes[at] = byte;
}

const notAscii = /[\u0080-\uffff]/;

function writeText(written: Written, text: string): void {
  if (notAscii.test(text)) {
    writeBytes(written, 3, utf8ToBytes(text));
    return;
  }
  writeHead(written, 3, text.length);
  const at = reserve(written, text.length);
  for (let i = 0; i < text.length; i++) written.bytes[at + i] = text.charCodeAt(i);
}

function writeBytes(written: Written, major: number, bytes: Uint8Array): void {
  writeHead(written, major, bytes.length);
  const at = reserve(written, bytes.length);
  written.bytes.set(bytes, at);
}

function writeInteger(written: Written, value: bigint): void {
  const size = value < 0n ? -1n - value : value;
  if (size < 1n << 64n) {
    writeHead(written, value < 0n ? 1 : 0, size);
    return;
  }
  const digits = size.toString(16);
  writeHead(written, 6, value < 0n ? 3 : 2);
  writeBytes(written, 2, hexToBytes(digits.length % 2 === 0 ? digits : `0${digits}`));
}

/** The head of an item: major type and argument in the fewest bytes. */
function writeHead(written: Written, major: number, argument: number | bigint): void {
  const lead = major << 5;
  if (argument < 24) {
    writeByte(written, lead | Number(argument));
    return;
  }
  const [code, bytes] =
    argument < 2 ** 8 ? [24, 1] : argument < 2 ** 16 ? [25, 2] : argument < 2 ** 32 ? [26, 4] : [27, 8];
  writeByte(written, lead | code);
  const at = reserve(written, bytes);
  for (let i = bytes - 1, rest = BigInt(argument); i >= 0; i--, rest >>= 8n)
    written.bytes[at + i] = Number(rest & 0xffn);
}
