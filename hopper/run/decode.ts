/**
 * Decodes canonical CBOR by shape. Any other encoding is refused, so encoding the result gives the same bytes again. Invalid input is a
 * value with a reason, and never uses more memory than its length allows.
 */
import { limits } from "../ir/cost-table.ts";
import type { NamedShape, Shape } from "../ir/ir.ts";
import { copyOf, isSameRange } from "./byte-strings.ts";
import { encodeFree } from "./canonical.ts";
import { nestingOfValue } from "./compare.ts";
import type { Linked } from "./execution.ts";
import { Fault } from "./fault.ts";
import { canonical, gcd, isNegative } from "./integer.ts";
import { lastBytesMax, lastRecordOf } from "./last-records.ts";
import { keyBytes, recentKeyAt } from "./recent-keys.ts";
import { isSameShape } from "./same-shape.ts";
import { hexOf } from "./show.ts";
import { decodeUtf8, isAscii } from "./utf8.ts";
import {
  type Bytes,
  type Closure,
  type Data,
  type Dictionary,
  type Int,
  type MapEntry,
  principal,
  type Value,
} from "./value.ts";

export type Decoded =
  | { readonly ok: true; readonly value: Value }
  | { readonly ok: false; readonly reason: string; readonly at: number };

class Refused extends Error {}

/** Finds the module of a stored function by its hash in hex. */
export type FindModule = (hash: string) => Linked | undefined;

type OpenEntry = { -readonly [name in keyof MapEntry]: MapEntry[name] };

type Source = {
  readonly text: string;
  /** The same as bytes, followed by others. From `copyOf`, so nothing may call that while a value is read. */
  readonly bytes: Uint8Array;
  readonly view: DataView;
  at: number;
  depth: number;
  readonly depthMax: number;
  readonly modules: FindModule | undefined;
  /** The entries of each map, outer maps first. Their order is computed at the end, when all keys are read. */
  readonly maps: OpenEntry[][];
  /** Each reads a key that lies too deep for recursion (see deep-keys.ts). */
  readonly postponed: (() => void)[];
};

/** A stored value may have a map at its deepest place, with a key that is as deep again, and principals count twice here. */
const storedNestingMax = 2 * limits.valueNesting + 2;

/**
 * `text` has a character below 256 for each byte. `modules` is given for values that the machine has stored. Without it functions are
 * refused, since clients must not send them.
 */
export function decode(
  text: string,
  shape: Shape,
  shapes: readonly NamedShape[],
  bytesMax: number = limits.valueBytes,
  modules?: FindModule,
): Decoded {
  const depthMax = modules === undefined ? limits.valueNesting : storedNestingMax;
  if (text.length > bytesMax) return { ok: false, reason: "too large", at: 0 };
  const { bytes, view } = copyOf(text);
  const source: Source = { text, bytes, view, at: 0, depth: 0, depthMax, modules, maps: [], postponed: [] };
  try {
    const value = read(source, shape, shapes);
    if (source.at !== text.length) return { ok: false, reason: "bytes are left over", at: source.at };
    if (source.maps.length > 0) finishMaps(source);
    return { ok: true, value };
  } catch (error) {
    // A number may have one bit too many.
    if (error instanceof Refused || error instanceof Fault) return { ok: false, reason: error.message, at: source.at };
    throw error;
  }
}

function refuse(reason: string): never {
  throw new Refused(reason);
}

/** These do not add to the nesting depth, as in `weight`. */
function isFlat({ of }: Shape): boolean {
  return of === "Text" || of === "Nat" || of === "Int" || of === "Time" || of === "Duration" || of === "Bool";
}

function read(source: Source, shape: Shape, shapes: readonly NamedShape[]): Value {
  if (isFlat(shape)) return readInner(source, shape, shapes);
  if (++source.depth > source.depthMax) refuse("nested too deeply");
  const value = readInner(source, shape, shapes);
  source.depth--;
  return value;
}

function readInner(source: Source, shape: Shape, shapes: readonly NamedShape[]): Value {
  switch (shape.of) {
    case "Int":
    case "Time":
    case "Duration":
      return readInt(source);
    case "Nat": {
      const value = readInt(source);
      return isNegative(value) ? refuse("a natural number below 0") : value;
    }
    case "Rat":
      return readRat(source);
    case "Bool": {
      const byte = readByte(source);
      if (byte !== 0xf4 && byte !== 0xf5) refuse("neither true nor false");
      return byte === 0xf5;
    }
    case "Text":
      return readText(source);
    case "Bytes":
    case "Id":
      return readBytes(source);
    case "Principal":
      return readPrincipal(source);
    case "list": {
      const count = readHead(source, 4);
      const items: Value[] = [];
      for (let i = 0; i < count; i++) items.push(read(source, shape.item, shapes));
      return { items };
    }
    case "map":
      return readMap(source, shape, shapes);
    case "tuple": {
      if (readHead(source, 4) !== shape.items.length) refuse("a tuple of another length");
      return readFields(source, 0, shape.items, shapes);
    }
    case "named":
      return readNamed(source, shape, shapes);
    case "function":
      return readClosure(source, shape, shapes);
  }
}

/** A cache, since many rows hold functions of one type. */
const fitting = new WeakMap<Shape, WeakSet<Shape>>();

function fits(wanted: Shape, shapes: readonly NamedShape[], type: Shape, others: readonly NamedShape[]): boolean {
  if (fitting.get(wanted)?.has(type) === true) return true;
  if (!isSameShape({ shape: wanted, shapes }, { shape: type, shapes: others })) return false;
  fitting.set(wanted, (fitting.get(wanted) ?? new WeakSet<Shape>()).add(type));
  return true;
}

/** The function's module defines the shapes of the captured values, and whether the function has the expected type. */
function readClosure(source: Source, shape: Shape, shapes: readonly NamedShape[]): Closure {
  if (source.modules === undefined) return refuse("a function cannot be sent");
  if (readHead(source, 4) !== 3) refuse("a function has three parts");
  const module = source.modules(hexOf(readBytes(source)));
  if (module === undefined) return refuse("a function of an unknown module");
  const index = readHead(source, 0);
  const stored = module.ir.functions[index]?.stored;
  if (stored === undefined || stored === null) return refuse("no function that is stored");
  if (!fits(shape, shapes, stored.type, module.ir.shapes)) refuse("a function of another type");
  if (readHead(source, 4) !== stored.captures.length) refuse("another number of captured values");
  return { module, index, captured: stored.captures.map((one) => read(source, one, module.ir.shapes)) };
}

/** Returns the last record of its type if the bytes are the same. */
function readNamed(source: Source, shape: Extract<Shape, { of: "named" }>, shapes: readonly NamedShape[]): Data {
  const named = shapes[shape.index];
  if (named === undefined) throw new Error("assert: shapes are whole");
  const last = lastRecordOf(shape, shapes);
  const { view, length } = last;
  if (view === undefined) return readConstructor(source, named, shapes);
  const { text, at } = source;
  const room = source.depthMax - source.depth;
  const mayBeSame = last.value !== undefined && room >= last.room && at + length <= text.length;
  if (mayBeSame && isSameRange(view, 0, source.view, at, length)) {
    source.at += length;
    return last.value as Data;
  }
  const value = readConstructor(source, named, shapes);
  if (text.length > lastBytesMax) return value;
  last.length = source.at - at;
  last.value = value;
  last.room = room;
  for (let i = 0; i < last.length; i += 4) view.setInt32(i, source.view.getInt32(at + i, true), true);
  return value;
}

function readConstructor(source: Source, named: NamedShape, shapes: readonly NamedShape[]): Data {
  const count = readHead(source, 4);
  const single = named.constructors.length === 1;
  const tag = single ? 0 : readHead(source, 0);
  const made = named.constructors[tag];
  if (made === undefined) return refuse(`${named.name} has no such constructor`);
  if (count !== made.fields.length + (single ? 0 : 1)) refuse(`${made.name} has another number of fields`);
  return readFields(source, tag, made.fields, shapes);
}

/** Written out for few fields, which takes half the time. */
function readFields(source: Source, tag: number, fields: readonly Shape[], shapes: readonly NamedShape[]): Data {
  const [first, second, third] = fields;
  if (first === undefined) return [tag];
  if (second === undefined) return [tag, read(source, first, shapes)];
  if (third === undefined) return [tag, read(source, first, shapes), read(source, second, shapes)];
  const data = new Array<Value>(fields.length + 1) as [number, ...Value[]];
  data[0] = tag;
  for (let i = 0; i < fields.length; i++) data[i + 1] = read(source, fields[i] as Shape, shapes);
  return data;
}

function readMap(source: Source, shape: Extract<Shape, { of: "map" }>, shapes: readonly NamedShape[]): Dictionary {
  const count = readHead(source, 4);
  const entries: OpenEntry[] = [];
  if (count > 0) source.maps.push(entries);
  for (let i = 0; i < count; i++) {
    if (readByte(source) !== 0x82) refuse("a pair was expected");
    const entry: OpenEntry = { order: "", nesting: 0, key: 0, value: 0 };
    if (source.depth <= limits.valueNesting) entry.key = read(source, shape.key, shapes);
    else postponeKey(source, entry, shape.key, shapes);
    entry.value = read(source, shape.value, shapes);
    entries.push(entry);
  }
  return { entries };
}

function postponeKey(source: Source, entry: OpenEntry, shape: Shape, shapes: readonly NamedShape[]): void {
  const { at } = source;
  source.postponed.push(() => {
    source.at = at;
    entry.key = read(source, shape, shapes);
  });
  skipItem(source);
}

function skipItem(source: Source): void {
  for (let left = 1; left > 0; left--) {
    const major = source.text.charCodeAt(source.at) >> 5;
    const argument = Number(readArgument(source, major));
    if (major === 2 || major === 3) source.at += argument;
    else if (major === 4) left += argument;
    else if (major === 6) left++;
  }
}

/** Inner maps come first, since the order of a key includes that of the keys inside it. */
function finishMaps({ postponed, maps }: Source): void {
  for (const readKey of postponed) readKey();
  for (const entries of maps.reverse()) {
    let before = "";
    for (const entry of entries) {
      entry.order = encodeFree(entry.key);
      entry.nesting = nestingOfValue(entry.key);
      if (before >= entry.order) refuse("keys out of order");
      before = entry.order;
    }
  }
}

function readByte(source: Source): number {
  if (source.at >= source.text.length) refuse("cut off");
  return source.bytes[source.at++] ?? 0;
}

/** The argument of an item of this major type, in its shortest form. A length never exceeds the rest of the input. */
function readHead(source: Source, major: number): number {
  const value = readArgument(source, major);
  if (typeof value === "bigint") return refuse("a length beyond all bounds");
  if (major >= 2 && value > source.text.length - source.at) refuse("longer than what is there");
  return value;
}

function readArgument(source: Source, major: number): Int {
  const lead = readByte(source);
  if (lead >> 5 !== major) refuse("an item of another type");
  const low = lead & 0x1f;
  if (low < 24) return low;
  if (low > 27) refuse("a form that is not canonical");
  if (low === 27) return readLong(source);
  let value = 0;
  for (let left = 1 << (low - 24); left > 0; left--) value = value * 256 + readByte(source);
  if (value < (leastArguments[low - 24] ?? 0)) refuse("not the shortest form");
  return value;
}

/** The least arguments that need one, two and four bytes. */
const leastArguments = [24, 0x100, 0x10000] as const;

function readLong(source: Source): Int {
  let value = 0n;
  for (let i = 0; i < 8; i++) value = value * 256n + BigInt(readByte(source));
  return value < 0x1_0000_0000n ? refuse("not the shortest form") : canonical(value);
}

function readInt(source: Source): Int {
  const lead = source.at < source.text.length ? (source.bytes[source.at] ?? 0) : 0;
  if (lead === 0xc2 || lead === 0xc3) {
    source.at++;
    const read = readBytes(source);
    const { bytes } = read;
    if (bytes.length < 9 || bytes.charCodeAt(0) === 0) refuse("not the shortest form");
    if (bytes.length * 8 > limits.integerBits) refuse("a number of too many bits");
    const size = BigInt(`0x${hexOf(read)}`);
    return canonical(lead === 0xc3 ? -1n - size : size);
  }
  const negative = lead >> 5 === 1;
  const size = readArgument(source, negative ? 1 : 0);
  if (!negative) return size;
  return typeof size === "number" && size < Number.MAX_SAFE_INTEGER ? -1 - size : canonical(-1n - BigInt(size));
}

function readRat(source: Source): Value {
  if (readByte(source) !== 0xd8 || readByte(source) !== 0x1e || readByte(source) !== 0x82)
    refuse("a fraction was expected");
  const n = readInt(source);
  const d = readInt(source);
  // The machine stores only reduced fractions, and the gcd of long numbers takes more time than reading a row is charged for.
  const isChecked = source.modules === undefined || (typeof n === "number" && typeof d === "number");
  if (d === 0 || isNegative(d) || (isChecked && gcd(n, d) !== 1)) refuse("a fraction that is not reduced");
  return { n, d };
}

function readBytes(source: Source): Bytes {
  const length = readHead(source, 2);
  const start = source.at;
  source.at += length;
  return { bytes: source.text.slice(start, source.at) };
}

/** A slice of this length keeps the whole text in memory. */
const sliceBytesMin = 13;

/** From this length on TextDecoder is faster than the loop. */
const longTextBytes = 64;

/** Strict UTF-8. Written out, since for short texts this takes less than half the time of TextDecoder. */
function readText(source: Source): string {
  const length = readHead(source, 3);
  const end = source.at + length;
  const short = length < sliceBytesMin ? source.text.slice(source.at, end) : "";
  if (short !== "" && isAscii(short)) {
    source.at = end;
    return short;
  }
  if (length >= longTextBytes) {
    const decoded = decodeUtf8(source.bytes.subarray(source.at, end));
    source.at = end;
    return decoded.ok ? decoded.text : refuse("not UTF-8");
  }
  let text = "";
  while (source.at < end) {
    const lead = source.text.charCodeAt(source.at++);
    const extra = lead < 0x80 ? 0 : lead < 0xc2 ? -1 : lead < 0xe0 ? 1 : lead < 0xf0 ? 2 : lead < 0xf5 ? 3 : -1;
    if (extra < 0 || source.at + extra > end) return refuse("not UTF-8");
    let code = extra === 0 ? lead : lead & (0x3f >> extra);
    for (let i = 0; i < extra; i++) {
      const byte = source.text.charCodeAt(source.at++);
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

function readPrincipal(source: Source): Data {
  if (++source.depth > source.depthMax) refuse("nested too deeply");
  const count = readHead(source, 4);
  const tag = readHead(source, 0);
  const wanted = tag === principal.key || tag === principal.module ? 2 : 3;
  if (tag > principal.role || count !== wanted) refuse("no principal");
  const value = readPrincipalFields(source, tag);
  source.depth--;
  return value;
}

function readPrincipalFields(source: Source, tag: number): Data {
  if (tag === principal.atLeast) {
    const least = readInt(source);
    if (isNegative(least)) refuse("a natural number below 0");
    const items = Array.from({ length: readHead(source, 4) }, () => readPrincipal(source));
    return [tag, least, { items }];
  }
  if (tag === principal.role) return [tag, readPrincipal(source), readText(source)];
  const length = readHead(source, 2);
  const { text, at } = source;
  source.at += length;
  if (length !== keyBytes) refuse("a principal's hash is not 32 bytes");
  return tag === principal.key ? recentKeyAt(source.view, at).who : [tag, { bytes: text.slice(at, source.at) }];
}
