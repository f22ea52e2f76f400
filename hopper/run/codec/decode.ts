/**
 * Decodes canonical CBOR by shape. Any other encoding is refused, so encoding the result gives the same bytes again. Invalid input is a
 * value with a reason, and never uses more memory than its length allows.
 */
import { limits } from "../../ir/cost-table.ts";
import type { NamedShape, Shape } from "../../ir/ir.ts";
import { nestingOfValue } from "../compare.ts";
import type { Linked } from "../execution.ts";
import { Fault } from "../fault.ts";
import { emptyDictionary } from "../primitives/dictionary.ts";
import { hexOf } from "../print/show.ts";
import { isSameShape } from "../same-shape.ts";
import { type Closure, type Data, emptyList, type MapEntry, principal, type Value } from "../value.ts";
import { copyOf, type Span, textOfRange } from "./byte-strings.ts";
import { encodeFree } from "./canonical.ts";
import { hasFewParts } from "./few-parts.ts";
import { createLastRecord, keepRecord, sameRecordAt } from "./last-records.ts";
import { type OfShape, perShape } from "./per-shape.ts";
import {
  type Input,
  Refused,
  readBool,
  readByte,
  readBytes,
  readHead,
  readInt,
  readNat,
  readRat,
  readText,
  refuse,
  skipItem,
} from "./read-scalars.ts";
import { keyBytes, recentKeyAt } from "./recent-keys.ts";
import { planOfKey, readStoredEntry } from "./stored-keys.ts";

export type Decoded =
  { readonly ok: true; readonly value: Value } | { readonly ok: false; readonly reason: string; readonly at: number };

/** Finds the module of a stored function by its hash in hex. */
export type FindModule = (hash: string) => Linked | undefined;

/** A value's bytes: a string with a character below 256 for each, or a part of an array. */
export type Encoded = string | Span;

type OpenEntry = { -readonly [name in keyof MapEntry]: MapEntry[name] };

type Source = Input & {
  /** How much deeper values may be nested. */
  room: number;
  readonly modules: FindModule | undefined;
  /** Whether the bytes are known to be canonical, so that the keys of maps need not be built (stored-keys.ts). */
  readonly isTrusted: boolean;
  /** The entries of each map, outer maps first. Their order is computed at the end, when all keys are read. */
  maps: OpenEntry[][] | undefined;
  /** Each reads a key that lies too deep for recursion (see deep-keys.ts). */
  postponed: (() => void)[] | undefined;
};

/** Reads the values of one shape. */
export type Reader = (source: Source) => Value;

/** A stored value may have a map at its deepest place, with a key that is as deep again, and principals count twice here. */
const storedNestingMax = 2 * limits.valueNesting + 2;

/** `modules` is given for values that the machine has stored. Without it functions are refused, since clients must not send them. */
export function decode(
  encoded: Encoded,
  shape: Shape,
  shapes: readonly NamedShape[],
  bytesMax: number = limits.valueBytes,
  modules?: FindModule,
): Decoded {
  return decodeBy(readerOf(shape, shapes), encoded, bytesMax, modules);
}

/** The same for callers that keep the reader of their shape. */
export function decodeBy(read: Reader, encoded: Encoded, bytesMax: number, modules?: FindModule): Decoded {
  return decodeSource(read, encoded, bytesMax, modules, false);
}

/** The same for a row that this node has written or checked. */
export function decodeTrusted(read: Reader, encoded: Encoded, bytesMax: number, modules?: FindModule): Decoded {
  const decoded = decodeSource(read, encoded, bytesMax, modules, true);
  // `readStoredEntry` refuses some valid keys.
  return decoded.ok ? decoded : decodeBy(read, encoded, bytesMax, modules);
}

function decodeSource(
  read: Reader,
  encoded: Encoded,
  bytesMax: number,
  modules: FindModule | undefined,
  isTrusted: boolean,
): Decoded {
  const isText = typeof encoded === "string";
  const start = isText ? 0 : encoded.start;
  const end = isText ? encoded.length : encoded.end;
  if (end - start > bytesMax) return { ok: false, reason: "too large", at: 0 };
  // Nothing may call `copyOf` while a value is read.
  const { bytes, view } = isText ? copyOf(encoded) : encoded;
  const room = roomFor(modules);
  const source: Source = {
    bytes,
    view,
    at: start,
    end,
    room,
    modules,
    isTrusted,
    maps: undefined,
    postponed: undefined,
  };
  try {
    const value = read(source);
    if (source.at !== end) return { ok: false, reason: "bytes are left over", at: source.at - start };
    if (source.maps !== undefined) finishMaps(source);
    return { ok: true, value };
  } catch (error) {
    // A number may have one bit too many.
    if (!(error instanceof Refused || error instanceof Fault)) throw error;
    return { ok: false, reason: error.message, at: source.at - start };
  }
}

function roomFor(modules: FindModule | undefined): number {
  return modules === undefined ? limits.valueNesting : storedNestingMax;
}

export const readerOf: OfShape<Reader> = perShape(newReader);

/** Readers of parts are built for the first value: types may be far larger and deeper than any value. */
function newReader(shape: Shape, shapes: readonly NamedShape[]): Reader {
  switch (shape.of) {
    // These do not add to the nesting depth, as in `weight`.
    case "Int":
    case "Time":
    case "Duration":
      return readInt;
    case "Nat":
      return readNat;
    case "Bool":
      return readBool;
    case "Text":
      return readText;
    case "Rat":
      return (source) => leave(source, readRat(enter(source), checkedFractions(source)));
    case "Bytes":
    case "Id":
      return (source) => leave(source, readBytes(enter(source)));
    case "Principal":
      return (source) => leave(source, readPrincipal(enter(source)));
    case "list":
      return listReader(shape.item, shapes);
    case "map":
      return mapReader(shape, shapes);
    case "tuple":
      return tupleReader(shape.items, shapes);
    case "named":
      return namedReader(shape, shapes);
    case "function":
      return (source) => leave(source, readClosure(enter(source), shape, shapes));
  }
}

function checkedFractions({ isTrusted, modules }: Source): Parameters<typeof readRat>[1] {
  if (isTrusted) return "none";
  return modules === undefined ? "all" : "short";
}

function enter(source: Source): Source {
  if (--source.room < 0) refuse("nested too deeply");
  return source;
}

function leave(source: Source, value: Value): Value {
  source.room++;
  return value;
}

/** Reads the next item if it is an empty list or map. All of those share one object. */
function skipsEmpty(source: Source): boolean {
  if (source.bytes[source.at] !== 0x80 || source.at >= source.end || source.room < 1) return false;
  source.at++;
  return true;
}

function listReader(item: Shape, shapes: readonly NamedShape[]): Reader {
  let read: Reader | undefined;
  return (source) => {
    if (skipsEmpty(source)) return emptyList;
    const count = readHead(enter(source), 4);
    read ??= readerOf(item, shapes);
    // V8 reserves room for 17 items when an empty list is pushed to. But an unchecked count must not decide about memory.
    const items = source.isTrusted ? new Array<Value>(count) : [];
    for (let i = 0; i < count; i++) items[i] = read(source);
    return leave(source, { items });
  };
}

function tupleReader(items: readonly Shape[], shapes: readonly NamedShape[]): Reader {
  let fields: readonly Reader[] | undefined;
  return (source) => {
    if (readHead(enter(source), 4) !== items.length) refuse("a tuple of another length");
    fields ??= readersOf(items, shapes);
    return leave(source, readFields(source, 0, fields));
  };
}

function readersOf(fields: readonly Shape[], shapes: readonly NamedShape[]): readonly Reader[] {
  return fields.map((field) => readerOf(field, shapes));
}

/** For a small record, it returns the last value of its type if the bytes are the same. */
function namedReader(shape: Extract<Shape, { of: "named" }>, shapes: readonly NamedShape[]): Reader {
  const named = shapes[shape.index];
  if (named === undefined) throw new Error("assert: shapes are whole");
  const read = constructorReader(named, shapes);
  if (!hasFewParts(shape, shapes)) return read;
  const last = createLastRecord();
  return (source) => {
    const { at, room } = source;
    return sameRecordAt(last, source, room) ?? keepRecord(last, source, at, room, read(source));
  };
}

function constructorReader(named: NamedShape, shapes: readonly NamedShape[]): Reader {
  const { constructors } = named;
  const tags = constructors.length === 1 ? 0 : 1;
  const byTag: (readonly Reader[])[] = [];
  return (source) => {
    const count = readHead(enter(source), 4);
    const tag = tags === 0 ? 0 : readHead(source, 0);
    const made = constructors[tag];
    if (made === undefined) return refuse(`${named.name} has no such constructor`);
    if (count !== made.fields.length + tags) refuse(`${made.name} has another number of fields`);
    byTag[tag] ??= readersOf(made.fields, shapes);
    return leave(source, readFields(source, tag, byTag[tag]));
  };
}

/** Written out for few fields, which takes half the time. */
function readFields(source: Source, tag: number, fields: readonly Reader[]): Data {
  const { length } = fields;
  if (length === 0) return [tag];
  const first = (fields[0] as Reader)(source);
  if (length === 1) return [tag, first];
  if (length === 2) return [tag, first, (fields[1] as Reader)(source)];
  const data = new Array<Value>(length + 1) as [number, ...Value[]];
  data[0] = tag;
  data[1] = first;
  for (let i = 1; i < length; i++) data[i + 1] = (fields[i] as Reader)(source);
  return data;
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
  return { module, index, captured: stored.captures.map((one) => readerOf(one, module.ir.shapes)(source)) };
}

function mapReader(shape: Extract<Shape, { of: "map" }>, shapes: readonly NamedShape[]): Reader {
  const plan = planOfKey(shape.key, shapes);
  let readKey: Reader | undefined;
  let read: Reader | undefined;
  return (source) => {
    if (skipsEmpty(source)) return emptyDictionary;
    const count = readHead(enter(source), 4);
    readKey ??= readerOf(shape.key, shapes);
    read ??= readerOf(shape.value, shapes);
    if (source.isTrusted && plan !== undefined) {
      const entries = new Array<MapEntry>(count);
      for (let i = 0; i < count; i++) {
        readByte(source);
        entries[i] = readStoredEntry(source, plan, read);
      }
      return leave(source, { entries });
    }
    const isDeep = roomFor(source.modules) - source.room > limits.valueNesting;
    const entries: OpenEntry[] = [];
    source.maps ??= [];
    source.maps.push(entries);
    for (let i = 0; i < count; i++) {
      if (readByte(source) !== 0x82) refuse("a pair was expected");
      const entry: OpenEntry = { order: "", nesting: 0, key: 0, value: 0 };
      if (isDeep) postponeKey(source, entry, readKey);
      else entry.key = readKey(source);
      entry.value = read(source);
      entries.push(entry);
    }
    return leave(source, { entries });
  };
}

function postponeKey(source: Source, entry: OpenEntry, read: Reader): void {
  const { at } = source;
  source.postponed ??= [];
  source.postponed.push(() => {
    source.at = at;
    entry.key = read(source);
  });
  skipItem(source);
}

/** Inner maps come first, since the order of a key includes that of the keys inside it. */
function finishMaps({ postponed = [], maps = [] }: Source): void {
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

function readPrincipal(source: Source): Value {
  const count = readHead(enter(source), 4);
  const tag = readHead(source, 0);
  const wanted = tag === principal.key || tag === principal.module ? 2 : 3;
  if (tag > principal.role || count !== wanted) refuse("no principal");
  return leave(source, wanted === 2 ? readHashed(source, tag) : readComposed(source, tag));
}

function readHashed(source: Source, tag: number): Data {
  const length = readHead(source, 2);
  const { at } = source;
  source.at += length;
  if (length !== keyBytes) refuse("a principal's hash is not 32 bytes");
  if (tag === principal.key) return recentKeyAt(source.view, at).who;
  return [tag, { bytes: textOfRange(source.bytes, at, source.at) }];
}

function readComposed(source: Source, tag: number): Data {
  if (tag === principal.role) return [tag, readPrincipal(source), readText(source)];
  const least = readNat(source);
  return [tag, least, { items: Array.from({ length: readHead(source, 4) }, () => readPrincipal(source)) }];
}
