/** Converts between the JSON form of values and that of `juno hopper types`: whole numbers are bigints, and times are dates. */
import { bytesToHex } from "@noble/hashes/utils.js";
import type { Shape } from "../hopper/ir/ir.ts";
import {
  type Field,
  fieldsOf,
  type JsonValue,
  memberOf,
  type NamedShapes,
  setMember,
} from "../hopper/json/interface.ts";
import { otherReadingOf } from "../hopper/json/scalars.ts";

/** A copy in which each bigint, `Date`, `Uint8Array` and `Map` has its JSON form. `T` has to allow both forms. */
export function toJson<T>(value: T): T;
export function toJson(value: unknown): unknown {
  if (typeof value === "bigint") return String(value);
  if (typeof value !== "object" || value === null) return value;
  if (value instanceof Date)
    return otherReadingOf(value.getTime()) === undefined ? String(value.getTime()) : value.toISOString();
  if (value instanceof Uint8Array) return `0x${bytesToHex(value)}`;
  if (Array.isArray(value) || value instanceof Map) return [...value].map(toJson);
  const members: Record<string, unknown> = {};
  for (const name of Object.keys(value)) setMember(members, name, toJson(Reflect.get(value, name)));
  return members;
}

/** A part of another shape stays as it is: the nodes shortened it, or it is of another version of its module. */
export function fromJson(json: JsonValue | undefined, shape: Shape, shapes: NamedShapes): unknown {
  switch (shape.of) {
    case "Int":
    case "Nat":
    case "Duration":
      return isWhole(json) ? BigInt(json) : json;
    case "Time":
      return isWhole(json) ? new Date(Number(json)) : json;
    case "list":
      return Array.isArray(json) ? json.map((item) => fromJson(item, shape.item, shapes)) : json;
    case "tuple":
      return Array.isArray(json) ? shape.items.map((one, i) => fromJson(json[i], one, shapes)) : json;
    case "map":
      return fromJson(json, { of: "list", item: { of: "tuple", items: [shape.key, shape.value] } }, shapes);
    case "named": {
      const made = shapes[shape.index]?.constructors.find(({ name }) => name === memberOf(json, "$"));
      return made === undefined ? json : fieldsFromJson(json, fieldsOf(made), shapes);
    }
    default:
      return json;
  }
}

/** Members that are not among the fields stay as they are. */
export function fieldsFromJson(
  json: JsonValue | undefined,
  fields: readonly Field[],
  shapes: NamedShapes,
): Record<string, unknown> {
  const members = Object.entries(json ?? {}).map(([name, member]) => {
    const shape = fields.find((field) => field.name === name)?.shape;
    return [name, shape === undefined ? member : fromJson(member, shape, shapes)];
  });
  return Object.fromEntries(members);
}

function isWhole(json: JsonValue | undefined): json is string {
  return typeof json === "string" && /^-?\d+$/.test(json);
}
