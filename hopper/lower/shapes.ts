/** Translates types into shapes, which describe stored and sent values: type parameters are filled in, and each named type occurs once. */
import { sha256 } from "@noble/hashes/sha2.js";
import { boundWalk, extraStep } from "../core/budget.ts";
import { encodeType } from "../core/encode.ts";
import { dataKind, mayCopy } from "../core/kind.ts";
import {
  type DataType,
  kindOf,
  listData,
  mapData,
  partsOf,
  resolve,
  runTimeArgs,
  substitute,
  type Type,
} from "../core/type.ts";
import type { NamedShape, Shape, StoredFunction } from "../ir/ir.ts";

type Waiting = { readonly index: number; readonly data: DataType; readonly args: readonly Type[] };
export type Shapes = {
  readonly found: NamedShape[];
  readonly indices: Map<string, number>;
  /** Named shapes that still lack their constructors. */
  readonly waiting: Waiting[];
};

export function startShapes(): Shapes {
  return { found: [], indices: new Map(), waiting: [] };
}

/** Adds the type, which has to be storable, and all types that it needs to `shapes`. */
export function shapeOf(shapes: Shapes, type: Type, depth = 0): Shape {
  boundWalk(depth);
  const seen = resolve(type);
  switch (seen.kind) {
    case "base":
      return { of: seen.name };
    case "tuple":
      return { of: "tuple", items: seen.items.map((item) => shapeOf(shapes, item, depth + 1)) };
    case "arrow":
      return {
        of: "function",
        params: seen.params.map((param) => shapeOf(shapes, param, depth + 1)),
        result: shapeOf(shapes, seen.result, depth + 1),
        once: seen.once,
      };
    case "data": {
      const [first, second] = seen.args;
      if (seen.data === listData && first !== undefined) return { of: "list", item: shapeOf(shapes, first, depth + 1) };
      if (seen.data === mapData && first !== undefined && second !== undefined) {
        return { of: "map", key: shapeOf(shapes, first, depth + 1), value: shapeOf(shapes, second, depth + 1) };
      }
      return { of: "named", index: nameShape(shapes, seen.data, runTimeArgs(seen.data, seen.args)) };
    }
    default:
      throw new Error("assert: only closed types are stored or sent");
  }
}

/** The stored form of a function of this type with these captured values; null if their types are open. */
export function storedFunction(shapes: Shapes, captures: readonly Type[], type: Type): StoredFunction | null {
  const whole = { left: storedPartsMax };
  if (![...captures, type].every((one) => isClosed(one, whole))) return null;
  if (captures.some((one) => kindOf(one) !== dataKind)) return null;
  return { captures: captures.map((one) => shapeOf(shapes, one)), type: shapeOf(shapes, type) };
}

/** A limit: inferred types may be exponentially larger than the text, and nobody stores such values. */
const storedPartsMax = 1000;

/** True if the type has no open parts, and no more parts than are left. */
function isClosed(type: Type, whole: { left: number }): boolean {
  const seen = resolve(type);
  if (--whole.left < 0 || seen.kind === "param" || seen.kind === "wrong" || seen.kind === "hole") return false;
  const held = seen.kind === "data" ? { ...seen, args: runTimeArgs(seen.data, seen.args) } : seen;
  return partsOf(held).every((part) => isClosed(part, whole));
}

/** Longer types are named by their hash: V8 hashes very long strings by their length alone, and refuses still longer ones. */
const keyBytesMax = 256;
/** Steps for a constructor of a named shape. */
const constructorSteps = 8;

function nameShape(shapes: Shapes, data: DataType, args: readonly Type[]): number {
  const bytes = encodeType({ kind: "data", data, args });
  const key = (bytes.length > keyBytesMax ? sha256(bytes) : bytes).join();
  const before = shapes.indices.get(key);
  if (before !== undefined) return before;
  const index = shapes.found.length;
  shapes.indices.set(key, index);
  // Reserve the index, since a type may contain itself. Its constructors are filled in later, since types may be nested deeply.
  shapes.found.push({ name: data.name, constructors: [], amount: null });
  shapes.waiting.push({ index, data, args });
  if (shapes.waiting.length > 1) return index;
  for (let next = shapes.waiting[0]; next !== undefined; next = shapes.waiting[0]) {
    fill(shapes, next);
    shapes.waiting.shift();
  }
  return index;
}

function fill(shapes: Shapes, { index, data, args }: Waiting): void {
  extraStep(constructorSteps * data.constructors.length);
  const constructors = data.constructors.map((made) => ({
    name: made.name,
    fields: made.fields.map((f) => shapeOf(shapes, substitute(f.type, args))),
    labels: made.fields.map((f) => f.name),
  }));
  shapes.found[index] = { name: data.name, constructors, amount: amountOf(data, args) };
}

/** The fields that hold the amount and the unit of an asset with one constructor. */
function amountOf(data: DataType, args: readonly Type[]): NamedShape["amount"] {
  const [only, another] = data.constructors;
  if (!data.isAsset || only === undefined || another !== undefined) return null;
  const at = (name: string): number => only.fields.findIndex((f) => f.name === name);
  const amount = at("amount");
  const type = only.fields[amount]?.type;
  if (type?.kind !== "base" || type.name !== "Nat") return null;
  const holdsMore = only.fields.some((field) => !mayCopy(kindOf(substitute(field.type, args))));
  return { unit: at("unit") < 0 ? null : at("unit"), amount, holdsMore };
}
