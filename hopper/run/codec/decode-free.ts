/** Builds a map's key from its `order`, the bytes of `encodeFree`. The key holds no function, and its nesting is within the limit. */
import { limits } from "../../ir/cost-table.ts";
import { nestingOfValue } from "../compare.ts";
import { emptyDictionary } from "../primitives/dictionary.ts";
import { type Data, emptyList, type MapEntry, unit, type Value } from "../value.ts";
import { newCopy, writeText } from "./byte-strings.ts";
import { type Input, readBool, readBytes, readHead, readInt, readRat, readText } from "./read-scalars.ts";

/** `encodeFree` writes each part as a pair of its kind and its contents. */
export const freeKinds = { int: 0, bool: 1, text: 2, bytes: 3, rat: 4, list: 5, map: 6, closure: 7, data: 8 } as const;

/** Not that of `copyOf`, since a key may be needed while a caller holds that. */
const { bytes, view } = newCopy(limits.valueBytes);

export function decodeFree(order: string): Value {
  writeText(bytes, 0, order);
  return readPart({ bytes, view, at: 0, end: order.length }, order);
}

function readPart(input: Input, order: string): Value {
  input.at += 2;
  switch (bytes[input.at - 1]) {
    case freeKinds.int:
      return readInt(input);
    case freeKinds.bool:
      return readBool(input);
    case freeKinds.text:
      return readText(input);
    case freeKinds.bytes:
      return readBytes(input);
    case freeKinds.rat:
      return readRat(input, true);
    case freeKinds.list: {
      const count = readHead(input, 4);
      if (count === 0) return emptyList;
      const items = new Array<Value>(count);
      for (let i = 0; i < count; i++) items[i] = readPart(input, order);
      return { items };
    }
    case freeKinds.map:
      return readMap(input, order);
    case freeKinds.data:
      return readData(input, order);
    default:
      throw new Error("assert: a stored key has parts of known kinds");
  }
}

function readData(input: Input, order: string): Data {
  const length = readHead(input, 4);
  const tag = readHead(input, 0);
  if (length === 1 && tag === 0) return unit;
  const data = new Array<Value>(length) as [number, ...Value[]];
  data[0] = tag;
  for (let i = 1; i < length; i++) data[i] = readPart(input, order);
  return data;
}

function readMap(input: Input, order: string): Value {
  const count = readHead(input, 4);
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
