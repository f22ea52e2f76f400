/** Builds a map's key from its `order`, the bytes of `encodeFree`. Its nesting is within the limit. */
import { limits } from "../../ir/cost-table.ts";
import { nestingOfValue } from "../compare.ts";
import type { Linked } from "../execution.ts";
import { emptyDictionary } from "../primitives/dictionary.ts";
import { type Bytes, type Closure, type Data, emptyList, type MapEntry, unit, type Value } from "../value.ts";
import { newCopy, writeText } from "./byte-strings.ts";
import { afterHead, lengthAt } from "./heads.ts";
import { type Input, readBool, readBytes, readInt, readRat, readText } from "./read-scalars.ts";

/** `encodeFree` writes each part as a pair of its kind and its contents. */
export const freeKinds = { int: 0, bool: 1, text: 2, bytes: 3, rat: 4, list: 5, map: 6, closure: 7, data: 8 } as const;

/** Not that of `copyOf`, since a key may be needed while a caller holds that. */
const { bytes, view } = newCopy(limits.valueBytes);

type KeyInput = Input & { readonly modules: readonly Linked[]; functionsRead: number };

/** `modules` has the module of each function in the key, in the order of their bytes. */
export function decodeFree(order: string, modules: readonly Linked[] = []): Value {
  writeText(bytes, 0, order);
  return readPart({ bytes, view, at: 0, end: order.length, modules, functionsRead: 0 }, order);
}

function readPart(input: KeyInput, order: string): Value {
  input.at += 2;
  switch (bytes[input.at - 1]) {
    case freeKinds.int:
      return readInt(input);
    case freeKinds.bool:
      return readBool(input);
    case freeKinds.text:
      return readText(input);
    case freeKinds.bytes:
      return readKeyBytes(input, order);
    case freeKinds.rat:
      return readRat(input, "none");
    case freeKinds.list: {
      const count = readNumber(input);
      if (count === 0) return emptyList;
      if (count === 1) return { items: [readPart(input, order)] };
      const items = new Array<Value>(count);
      for (let i = 0; i < count; i++) items[i] = readPart(input, order);
      return { items };
    }
    case freeKinds.map:
      return readMap(input, order);
    case freeKinds.closure:
      return readClosure(input, order);
    case freeKinds.data:
      return readData(input, order);
    default:
      throw new Error("assert: a stored key has parts of known kinds");
  }
}

/** The number in a head. The bytes need no check, since a translation has written them. */
function readNumber(input: Input): number {
  const { at } = input;
  const low = (bytes[at] ?? 0) & 0x1f;
  input.at = low < 24 ? at + 1 : afterHead(bytes, at);
  return low < 24 ? low : lengthAt(bytes, at);
}

/** V8 copies shorter slices. A longer one would keep the whole `order` alive. */
const copiedBytesMax = 12;

function readKeyBytes(input: Input, order: string): Bytes {
  const length = lengthAt(bytes, input.at);
  if (length > copiedBytesMax) return readBytes(input);
  input.at += 1 + length;
  return { bytes: order.slice(input.at - length, input.at) };
}

function readClosure(input: KeyInput, order: string): Closure {
  const module = input.modules[input.functionsRead++];
  if (module === undefined) throw new Error("assert: each function of a stored key has its module");
  readNumber(input);
  const hashBytes = readNumber(input);
  input.at += hashBytes;
  const index = readNumber(input);
  const captured = new Array<Value>(readNumber(input));
  for (let i = 0; i < captured.length; i++) captured[i] = readPart(input, order);
  return { module, index, captured };
}

function readData(input: KeyInput, order: string): Data {
  const length = readNumber(input);
  const tag = readNumber(input);
  if (length === 1 && tag === 0) return unit;
  if (length === 2) return [tag, readPart(input, order)];
  const data = new Array<Value>(length) as [number, ...Value[]];
  data[0] = tag;
  for (let i = 1; i < length; i++) data[i] = readPart(input, order);
  return data;
}

function readMap(input: KeyInput, order: string): Value {
  const count = readNumber(input);
  if (count === 0) return emptyDictionary;
  const entries = new Array<MapEntry>(count);
  for (let i = 0; i < entries.length; i++) {
    const start = ++input.at;
    const key = readPart(input, order);
    entries[i] = {
      order: order.slice(start, input.at),
      nesting: nestingOfValue(key),
      key,
      value: readPart(input, order),
    };
  }
  return { entries };
}
