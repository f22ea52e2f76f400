/** Public functions copy the arguments that they read after an `await`, since the caller may have refilled them by then. */
import { setMember } from "../hopper/json/interface.ts";

/**
 * A deep copy of bytes, dates, lists, maps and plain objects. Unlike `structuredClone`, it copies only the viewed part of a buffer, and
 * passes on functions and other instances, such as signals and keys.
 */
export function copyOf<T>(value: T): T;
export function copyOf(value: unknown): unknown {
  return typeof value === "object" ? copyPart(value, new Map()) : value;
}

/** `copies` ends cycles, which a program's own fields may have. */
function copyPart(value: unknown, copies: Map<object, unknown>): unknown {
  if (typeof value !== "object" || value === null) return value;
  // A Buffer's own `slice` would share its memory.
  if (value instanceof Uint8Array) return Uint8Array.prototype.slice.call(value);
  if (value instanceof Date) return new Date(value);
  if (copies.has(value)) return copies.get(value);
  if (Array.isArray(value)) {
    const list: unknown[] = [];
    copies.set(value, list);
    for (const item of value) list.push(copyPart(item, copies));
    return list;
  }
  if (value instanceof Map) {
    const map = new Map<unknown, unknown>();
    copies.set(value, map);
    for (const [key, item] of value) map.set(copyPart(key, copies), copyPart(item, copies));
    return map;
  }
  if (!isPlain(value)) return value;
  const fields: Record<string, unknown> = { ...value };
  copies.set(value, fields);
  for (const name of Object.keys(fields)) setMember(fields, name, copyPart(fields[name], copies));
  return fields;
}

/** Also true for an object of another realm, such as a frame. */
function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}
