/** Reads the CBOR items that have no parts: heads, numbers, texts and byte strings. Only their canonical forms are accepted. */
import { limits } from "../../ir/cost-table.ts";
import { canonical, gcd, isNegative } from "../primitives/integer.ts";
import type { Bytes, Int, Rat } from "../value.ts";
import { textOfRange } from "./byte-strings.ts";
import { decodeUtf8 } from "./utf8.ts";

/** The bytes from `at` to `end` are still to be read. */
export type Input = { readonly bytes: Uint8Array; readonly view: DataView; at: number; readonly end: number };

export class Refused extends Error {}

export function refuse(reason: string): never {
  throw new Refused(reason);
}

export function readByte(input: Input): number {
  if (input.at >= input.end) refuse("cut off");
  return input.bytes[input.at++] ?? 0;
}

/** The argument of an item of this major type, in its shortest form. A length never exceeds the rest of the input. */
export function readHead(input: Input, major: number): number {
  const value = readArgument(input, major);
  if (typeof value === "bigint") return refuse("a length beyond all bounds");
  if (major >= 2 && value > input.end - input.at) refuse("longer than what is there");
  return value;
}

function readArgument(input: Input, major: number): Int {
  const lead = readByte(input);
  if (lead >> 5 !== major) refuse("an item of another type");
  const low = lead & 0x1f;
  return low < 24 ? low : readFollowing(input, low);
}

function readFollowing(input: Input, low: number): Int {
  if (low > 27) refuse("a form that is not canonical");
  if (low === 27) return readLong(input);
  const { view, at, end } = input;
  input.at = Math.min(end, at + (1 << (low - 24)));
  if (input.at - at < 1 << (low - 24)) refuse("cut off");
  const value = low === 24 ? view.getUint8(at) : low === 25 ? view.getUint16(at) : view.getUint32(at);
  if (value < (leastArguments[low - 24] ?? 0)) refuse("not the shortest form");
  return value;
}

/** The least arguments that need one, two and four bytes. */
const leastArguments = [24, 0x100, 0x10000] as const;

function readLong(input: Input): Int {
  const { view, at, end } = input;
  input.at = Math.min(end, at + 8);
  if (input.at - at < 8) refuse("cut off");
  const high = view.getUint32(at);
  if (high === 0) refuse("not the shortest form");
  return high < 0x20_0000 ? high * 0x1_0000_0000 + view.getUint32(at + 4) : view.getBigUint64(at);
}

export function skipItem(input: Input): void {
  for (let left = 1; left > 0; left--) {
    const major = (input.bytes[input.at] ?? 0) >> 5;
    const argument = Number(readArgument(input, major));
    if (major === 2 || major === 3) input.at += argument;
    else if (major === 4) left += argument;
    else if (major === 6) left++;
  }
}

export function readInt(input: Input): Int {
  const lead = input.at < input.end ? (input.bytes[input.at] ?? 0) : 0;
  if (lead === 0xc2 || lead === 0xc3) return readBig(input, lead === 0xc3);
  const negative = lead >> 5 === 1;
  const size = readArgument(input, negative ? 1 : 0);
  if (!negative) return size;
  return typeof size === "number" && size < Number.MAX_SAFE_INTEGER ? -1 - size : canonical(-1n - BigInt(size));
}

function readBig(input: Input, negative: boolean): Int {
  input.at++;
  const length = readHead(input, 2);
  const { bytes, view, at } = input;
  input.at += length;
  if (length < 9 || bytes[at] === 0) refuse("not the shortest form");
  if (length * 8 > limits.integerBits) refuse("a number of too many bits");
  const size = bigOfRange(view, at, input.at);
  return negative ? canonical(-1n - size) : size;
}

/** The shifts by up to eight bytes. */
const shifts: readonly bigint[] = Array.from({ length: 9 }, (_, bytes) => BigInt(8 * bytes));

/** Joins halves, since adding one limb after the other takes quadratic time. At least eight bytes follow `start`. */
function bigOfRange(view: DataView, start: number, end: number): bigint {
  const length = end - start;
  if (length === 8) return view.getBigUint64(start);
  if (length < 8) return view.getBigUint64(start) >> (shifts[8 - length] ?? 0n);
  const lowBytes = 8 * Math.ceil(length / 16);
  const middle = end - lowBytes;
  return (
    (bigOfRange(view, start, middle) << (shifts[lowBytes] ?? BigInt(8 * lowBytes))) | bigOfRange(view, middle, end)
  );
}

export function readNat(input: Input): Int {
  const value = readInt(input);
  return isNegative(value) ? refuse("a natural number below 0") : value;
}

/**
 * `checks` says which fractions are checked for being reduced. The machine stores only reduced ones, and a gcd takes more time than reading
 * a row is charged for.
 */
export function readRat(input: Input, checks: "all" | "short" | "none"): Rat {
  if (readByte(input) !== 0xd8 || readByte(input) !== 0x1e || readByte(input) !== 0x82)
    refuse("a fraction was expected");
  const n = readInt(input);
  const d = readInt(input);
  const isChecked = checks === "all" || (checks === "short" && typeof n === "number" && typeof d === "number");
  if (d === 0 || isNegative(d) || (isChecked && gcd(n, d) !== 1)) refuse("a fraction that is not reduced");
  return { n, d };
}

export function readBool(input: Input): boolean {
  const byte = readByte(input);
  if (byte !== 0xf4 && byte !== 0xf5) refuse("neither true nor false");
  return byte === 0xf5;
}

export function readBytes(input: Input): Bytes {
  const length = readHead(input, 2);
  input.at += length;
  return { bytes: textOfRange(input.bytes, input.at - length, input.at) };
}

/** From this length on TextDecoder is faster than the loops. */
const longTextBytes = 64;

/** Strict UTF-8. */
export function readText(input: Input): string {
  const length = readHead(input, 3);
  const { bytes, at } = input;
  const end = at + length;
  if (length >= longTextBytes) {
    const decoded = decodeUtf8(bytes.subarray(at, end));
    input.at = end;
    return decoded.ok ? decoded.text : refuse("not UTF-8");
  }
  for (let i = at; i < end; i++) if ((bytes[i] ?? 0) >= 0x80) return readShortText(input, end);
  input.at = end;
  return textOfRange(bytes, at, end);
}

/** Written out, since for short texts this takes less than half the time of TextDecoder. */
function readShortText(input: Input, end: number): string {
  let text = "";
  while (input.at < end) {
    const lead = readByte(input);
    const extra = lead < 0x80 ? 0 : lead < 0xc2 ? -1 : lead < 0xe0 ? 1 : lead < 0xf0 ? 2 : lead < 0xf5 ? 3 : -1;
    if (extra < 0 || input.at + extra > end) return refuse("not UTF-8");
    let code = extra === 0 ? lead : lead & (0x3f >> extra);
    for (let i = 0; i < extra; i++) {
      const byte = readByte(input);
      if (byte >> 6 !== 2) refuse("not UTF-8");
      code = (code << 6) | (byte & 0x3f);
    }
    const surrogate = code >= 0xd800 && code <= 0xdfff;
    if ((extra === 2 && (code < 0x800 || surrogate)) || (extra === 3 && (code < 0x10000 || code > 0x10ffff)))
      refuse("not UTF-8");
    text += String.fromCodePoint(code);
  }
  return text;
}
