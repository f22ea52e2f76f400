/**
 * Encodes values as canonical CBOR (RFC 8949 §4.2.1), by their shapes: each value has exactly one encoding. The result is a string of
 * characters below 256, one for each byte: such strings are joined and compared faster than arrays, and serve as keys of tables.
 */

import { limits } from "../../ir/cost-table.ts";
import type { IrFunction, IrModule, NamedShape, Shape } from "../../ir/ir.ts";
import { weight } from "../compare.ts";
import { fault } from "../fault.ts";
import {
  type Bytes,
  type Closure,
  type Data,
  type Dictionary,
  type Int,
  type List,
  principal,
  type Rat,
  type Value,
} from "../value.ts";
import { textOfRange, writeText } from "./byte-strings.ts";
import { hasDeepKey, postpone, withDeepKeys } from "./deep-keys.ts";
import { hasFewParts, haveFewParts } from "./few-parts.ts";
import { type OfShape, perShape } from "./per-shape.ts";
import { writePart, writeWhole } from "./shared-parts.ts";
import { straightWeigher, straightWeigherOfAll, straightWriter } from "./straight.ts";
import { bytesAtOnce, textOf, utf8, utf8Size } from "./utf8.ts";

/** Encodes values of one shape. */
export type Encoder = (value: Value) => string;

/** A value's bytes as a string of characters below 256; faults with TooLarge above the limit. */
export function encode(value: Value, shape: Shape, shapes: readonly NamedShape[]): string {
  return encoderOf(shape, shapes)(value);
}

/** The encoder of a shape, which is built once. */
export const encoderOf: OfShape<Encoder> = perShape(newEncoder);

function newEncoder(shape: Shape, shapes: readonly NamedShape[]): Encoder {
  const write = writerFor(shape, shapes);
  const open = !hasFewParts(shape, shapes);
  return (value) => {
    // A shape with few parts bounds the size of its values.
    const size = open ? weight(value) : 0;
    const bytes = open ? withDeepKeys(() => writeWhole(write, value, size), limits.valueBytes) : write(value);
    if (bytes.length > limits.valueBytes) fault("TooLarge");
    return bytes;
  };
}

/** The most canonical bytes for each unit of weight: a number of weight 4 may have 9 bytes, and a function of weight 41 may have 55. */
export const bytesPerWeightMax = 4;

/** Computes the weight of values of one shape. It may stop once that exceeds `most`. */
export type Weigher = (value: Value, most?: number) => number;
export type WeigherOfAll = (values: readonly Value[], most?: number) => number;

/** Longer texts are left to `weight`, which does not measure one that exceeds `most`. */
const straightLettersMax = 256;

function sizeIfShort(text: string): number {
  return text.length > straightLettersMax ? Number.POSITIVE_INFINITY : utf8Size(text);
}

/** Returns the same numbers as `weight`, but faster for shapes with few parts. */
export function weigherFor(shape: Shape, shapes: readonly NamedShape[]): Weigher {
  if (!hasFewParts(shape, shapes)) return weight;
  return straightWeigher(shape, shapes, { weight, size: sizeIfShort }) ?? weight;
}

/** The same for several values together. `general` weighs them if their shapes are not enough. */
export function weigherForAll(
  fields: readonly Shape[],
  shapes: readonly NamedShape[],
  general: WeigherOfAll,
): WeigherOfAll {
  if (!haveFewParts(fields, shapes)) return general;
  return straightWeigherOfAll(fields, shapes, { weight: general, size: sizeIfShort }) ?? general;
}

/** Encodes a value as part of a larger one, which was weighed before. */
const writerFor: OfShape<Encoder> = perShape((shape, shapes) => writerOf(shape, { shapes, named: new Map() }, ""));

/** Types may contain themselves, so each named shape has one encoder. */
type Making = { readonly shapes: readonly NamedShape[]; readonly named: Map<number, Encoder> };

/** `lead` precedes each value: constant bytes are joined once, not for every value. */
function writerOf(shape: Shape, making: Making, lead: string): Encoder {
  switch (shape.of) {
    case "Int":
    case "Nat":
    case "Time":
    case "Duration":
      return (value) => lead + encodeInt(value as Int);
    case "Rat":
      return (value) => lead + encodeRat(value as Rat);
    case "Bool":
      return (value) => lead + (value === true ? "\xf5" : "\xf4");
    case "Text":
      return (value) => lead + encodeText(value as string);
    case "Bytes":
    case "Id":
      return (value) => lead + encodeBytes(value as Bytes);
    case "Principal":
      return principalWriter(lead);
    case "list": {
      const write = lazyWriter(shape.item, making, "");
      return (value) => {
        const { items } = value as List;
        let text = lead + head(4, items.length);
        for (const item of items) text += write(item);
        return text;
      };
    }
    case "map": {
      // Entries are sorted by `order`, which only adds a tag to each part of these bytes, so their order is the same.
      const writeKey = lazyWriter(shape.key, making, "\x82");
      const write = lazyWriter(shape.value, making, "");
      return (value) => {
        const { entries } = value as Dictionary;
        let text = lead + head(4, entries.length);
        for (const entry of entries)
          text += (hasDeepKey(entry) ? postpone(() => writeKey(entry.key)) : writeKey(entry.key)) + write(entry.value);
        return text;
      };
    }
    case "tuple":
      return (
        straightWriterOf(shape, making, lead) ?? fieldsWriter(lead + head(4, shape.items.length), shape.items, making)
      );
    case "named": {
      const { constructors } = item(making.shapes, shape.index);
      const [only, other] = constructors;
      // A shape with few parts does not contain itself, so its encoder can be written out.
      if (only !== undefined && other === undefined && hasFewParts(shape, making.shapes))
        return (
          straightWriterOf(shape, making, lead) ?? fieldsWriter(lead + head(4, only.fields.length), only.fields, making)
        );
      const write = namedWriter(shape.index, making);
      return lead === "" ? write : (value) => lead + write(value);
    }
    case "function":
      return (value) => lead + encodeClosure(value as Closure);
  }
}

/** Built for its first value: types may be far larger and deeper than any value. */
function lazyWriter(shape: Shape, making: Making, lead: string): Encoder {
  let write: Encoder | undefined;
  return (value) => {
    write ??= writerOf(shape, making, lead);
    return writePart(write, value);
  };
}

function straightWriterOf(shape: Shape, { shapes }: Making, lead: string): Encoder | undefined {
  return hasFewParts(shape, shapes) ? straightWriter(shape, shapes, partWriters, lead) : undefined;
}

/** Nearly all principals are keys of 32 bytes, whose head is constant. */
function principalWriter(lead: string): Encoder {
  const leadOfKey = `${lead}\x82\x00\x58\x20`;
  return (value) => {
    const [tag, key] = value as Data;
    return tag === principal.key ? leadOfKey + (key as Bytes).bytes : lead + encodePrincipal(value as Data);
  };
}

function namedWriter(index: number, making: Making): Encoder {
  const before = making.named.get(index);
  if (before !== undefined) return before;
  const { constructors } = item(making.shapes, index);
  const single = constructors.length === 1;
  // By tag, each built for its first value.
  const writers: Encoder[] = [];
  const add = (tag: number): Encoder => {
    const { fields } = item(constructors, tag);
    const start = head(4, fields.length + (single ? 0 : 1)) + (single ? "" : head(0, tag));
    writers[tag] = fieldsWriter(start, fields, making);
    return item(writers, tag);
  };
  const writer: Encoder = (value) => {
    const tag = (value as Data)[0];
    return (writers[tag] ?? add(tag))(value);
  };
  making.named.set(index, writer);
  return writer;
}

const partWriters = {
  head: (fields: number) => head(4, fields),
  int: encodeInt,
  rat: encodeRat,
  text: encodeText,
  bytes: encodeBytes,
  principal: encodePrincipal,
} as const;

/** Special cases for one and two fields, which most constructors and keys of tables have. */
function fieldsWriter(lead: string, fields: readonly Shape[], making: Making): Encoder {
  const writers = fields.map((field, i) => lazyWriter(field, making, i === 0 ? lead : ""));
  const [first, second] = writers;
  if (first === undefined) return () => lead;
  if (second === undefined) return (value) => first(at(value as Data, 0));
  if (writers.length === 2) return (value) => first(at(value as Data, 0)) + second(at(value as Data, 1));
  return (value) => {
    let text = "";
    for (let i = 0; i < writers.length; i++) text += item(writers, i)(at(value as Data, i));
    return text;
  };
}

function at(data: Data, field: number): Value {
  const value = data[field + 1];
  if (value === undefined) throw new Error("assert: a value has the fields of its shape");
  return value;
}

function item<T>(items: readonly T[], index: number): T {
  const found = items[index];
  if (found === undefined) throw new Error("assert: shapes are whole");
  return found;
}

/** The head of a CBOR item: major type and argument in the fewest bytes. The argument is below 2^53. */
export function head(major: number, argument: number): string {
  const lead = major << 5;
  if (argument < 24) return String.fromCharCode(lead | argument);
  if (argument < 0x100) return String.fromCharCode(lead | 24, argument);
  if (argument < 0x10000) return String.fromCharCode(lead | 25, argument >>> 8, argument & 0xff);
  // Bit operators take a number modulo 2^32; `%` would be a floating-point division.
  const [a, b, c, d] = [argument >>> 24, (argument >>> 16) & 0xff, (argument >>> 8) & 0xff, argument & 0xff];
  if (argument < 0x1_0000_0000) return String.fromCharCode(lead | 26, a, b, c, d);
  const high = Math.floor(argument / 0x1_0000_0000);
  return String.fromCharCode(
    lead | 27,
    high >>> 24,
    (high >>> 16) & 0xff,
    (high >>> 8) & 0xff,
    high & 0xff,
    a,
    b,
    c,
    d,
  );
}

export function encodeInt(value: Int): string {
  if (typeof value === "number") return value < 0 ? head(1, -1 - value) : head(0, value);
  const size = value < 0n ? -1n - value : value;
  let hex = size.toString(16);
  if (hex.length % 2 === 1) hex = `0${hex}`;
  const bytes = hex.length / 2;
  if (bytes > 8) return `${value < 0n ? "\xc3" : "\xc2"}${head(2, bytes)}${bytesOfHex(hex)}`;
  return String.fromCharCode(value < 0n ? 0x3b : 0x1b) + bytesOfHex(hex.padStart(16, "0"));
}

/** Converts hex digits to bytes. */
export function bytesOfHex(hex: string): string {
  let text = "";
  const bytes: number[] = [];
  let size = 0;
  for (let i = 0; i < hex.length; i += 2) {
    bytes[size++] = (digit(hex.charCodeAt(i)) << 4) | digit(hex.charCodeAt(i + 1));
    if (size < bytesAtOnce) continue;
    text += textOf(bytes, size);
    size = 0;
  }
  return text + textOf(bytes, size);
}

/** The value of a hex digit: letters start at 65 and 97. */
function digit(character: number): number {
  return (character & 15) + (character >> 6) * 9;
}

function encodeRat({ n, d }: Rat): string {
  return `\xd8\x1e\x82${encodeInt(n)}${encodeInt(d)}`;
}

export function encodeText(text: string): string {
  const bytes = utf8(text);
  return head(3, bytes.length) + bytes;
}

function encodeBytes({ bytes }: Bytes): string {
  return head(2, bytes.length) + bytes;
}

export function encodePrincipal(value: Data): string {
  // The fast path for keys of 32 bytes.
  if (value[0] === 0) return `\x82\x00\x58\x20${(value[1] as Bytes).bytes}`;
  return writeWhole(encodeWeighed, value, weight(value));
}

function encodeWeighed(value: Value): string {
  const [tag, first, second] = value as Data;
  switch (tag) {
    case 0:
      return `\x82\x00\x58\x20${(first as Bytes).bytes}`;
    case 2:
      return `\x82${head(0, tag)}${encodeBytes(first as Bytes)}`;
    case 1: {
      const { items } = second as List;
      let text = `\x83\x01${encodeInt(first as Int)}${head(4, items.length)}`;
      for (const one of items) text += writePart(encodeWeighed, one);
      return text;
    }
    default:
      return `\x83\x03${writePart(encodeWeighed, first as Data)}${encodeText(second as string)}`;
  }
}

/** Faults with NotStorable if the types of the captured values are open, as in a generic function. */
function encodeClosure({ module, index, captured }: Closure): string {
  const { shapes } = module.ir;
  const { stored } = item(module.ir.functions, index);
  if (stored === null) return fault("BadArgument", "NotStorable");
  let text = startOfClosure(module.ir, index);
  for (let i = 0; i < captured.length; i++) {
    text += writePart(writerFor(item(stored.captures, i), shapes), item(captured, i));
  }
  return text;
}

const starts = new WeakMap<IrFunction, string>();

/** The bytes before the captured values. */
function startOfClosure({ hash, functions }: IrModule, index: number): string {
  const of = item(functions, index);
  const before = starts.get(of);
  if (before !== undefined) return before;
  const start = `\x83\x58\x20${bytesOfHex(hash)}${head(0, index)}${head(4, of.captures)}`;
  starts.set(of, start);
  return start;
}

/** Encodes a weighed value without its shape, by writing the kind of each part in front of it. */
export function encodeFree(value: Value): string {
  if (typeof value === "number" || typeof value === "bigint") return `\x82\x00${encodeInt(value)}`;
  if (typeof value === "boolean") return `\x82\x01${value ? "\xf5" : "\xf4"}`;
  if (typeof value === "string") return `\x82\x02${encodeText(value)}`;
  if ("bytes" in value) return `\x82\x03${encodeBytes(value)}`;
  if ("n" in value) return `\x82\x04${encodeRat(value)}`;
  if ("items" in value) return `\x82\x05${head(4, value.items.length)}${value.items.map(encodeFree).join("")}`;
  if ("entries" in value && !Array.isArray(value)) {
    const entries = (value as Dictionary).entries;
    return `\x82\x06${head(4, entries.length)}${entries.map((one) => `\x82${one.order}${encodeFree(one.value)}`).join("")}`;
  }
  if ("captured" in value) {
    const { module, index, captured } = value;
    return `\x82\x07${startOfClosure(module.ir, index)}${captured.map(encodeFree).join("")}`;
  }
  const [tag, ...fields] = value as Data;
  return `\x82\x08${head(4, fields.length + 1)}${head(0, tag)}${fields.map(encodeFree).join("")}`;
}

/** Bytes as a string of characters below 256. */
export function textOfBytes(bytes: Uint8Array): string {
  return textOfRange(bytes, 0, bytes.length);
}

export function bytesOfText(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  writeText(bytes, 0, text);
  return bytes;
}
