/** Converts between the JSON form of values and that of `juno hopper types`: whole numbers are bigints, and times are dates. */
import { bytesToHex } from "@noble/hashes/utils.js";
import type { Shape } from "../hopper/ir/ir.ts";
import { type Field, fieldsOf, type JsonValue, type NamedShapes } from "../hopper/json/interface.ts";

/** A copy in which each bigint, `Date`, `Uint8Array` and `Map` has its JSON form. `T` has to allow both forms. */
export function toJson<T>(value: T): T;
export function toJson(value: unknown): unknown {
  if (typeof value === "bigint") return String(value);
  if (typeof value !== "object" || value === null) return value;
  if (value instanceof Date) return String(value.getTime());
  if (value instanceof Uint8Array) return `0x${bytesToHex(value)}`;
  if (Array.isArray(value) || value instanceof Map) return [...value].map(toJson);
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, toJson(member)]));
}

/** Throws a `TypeError` if the value has another shape: it was shortened, or is of another version of its module. */
export function fromJson(json: JsonValue | undefined, shape: Shape, shapes: NamedShapes): unknown {
  switch (shape.of) {
    case "Int":
    case "Nat":
    case "Duration":
      return BigInt(digitsOf(json));
    case "Time":
      return new Date(Number(digitsOf(json)));
    case "list":
      return itemsOf(json).map((item) => fromJson(item, shape.item, shapes));
    case "tuple":
      return shape.items.map((one, i) => fromJson(itemsOf(json)[i], one, shapes));
    case "map":
      return itemsOf(json).map((pair) => fromJson(pair, { of: "tuple", items: [shape.key, shape.value] }, shapes));
    case "named": {
      const name = memberOf(json, "$") ?? json;
      const made = shapes[shape.index]?.constructors.find((one) => one.name === name) ?? misfit();
      return made.fields.length === 0 ? name : { $: name, ...fieldsFromJson(json, fieldsOf(made), shapes) };
    }
    default:
      return json === undefined || memberOf(json, "$cut") !== undefined ? misfit() : json;
  }
}

export function fieldsFromJson(
  json: JsonValue | undefined,
  fields: readonly Field[],
  shapes: NamedShapes,
): Record<string, unknown> {
  return Object.fromEntries(fields.map(({ name, shape }) => [name, fromJson(memberOf(json, name), shape, shapes)]));
}

function memberOf(json: JsonValue | undefined, name: string): JsonValue | undefined {
  return typeof json === "object" ? Object.getOwnPropertyDescriptor(json, name)?.value : undefined;
}

function digitsOf(json: JsonValue | undefined): string {
  return typeof json === "string" && /^-?\d+$/.test(json) ? json : misfit();
}

function itemsOf(json: JsonValue | undefined): readonly JsonValue[] {
  return Array.isArray(json) ? json : misfit();
}

function misfit(): never {
  throw new TypeError(
    "a value does not fit these types: the nodes shortened it, or it is of another version of the module",
  );
}
