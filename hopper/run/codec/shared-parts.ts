/**
 * Encodes each shared part of a large value once. V8 joins strings without copying them, so the length of an encoding is known after work
 * that grows with the distinct parts, and a command that cannot pay for that length ends before any byte is copied.
 */
import { PartCache } from "../part-cache.ts";
import type { Value } from "../value.ts";
import { postponedCount } from "./deep-keys.ts";

type Write = (value: Value) => string;

/** Lighter values are encoded faster without a cache. */
const uncachedWeightMax = 2048;
/** Shorter encodings are quicker to repeat than to cache. */
const cachedBytesMin = 32;

/** By writer, since one value may stand for several types. Undefined unless a large value is being encoded. */
let written: Map<Write, PartCache<string>> | undefined;

/** Encodes a whole value of this weight. */
export function writeWhole(write: Write, value: Value, weight: number): string {
  if (weight <= uncachedWeightMax || written !== undefined) return write(value);
  written = new Map();
  try {
    return write(value);
  } finally {
    written = undefined;
  }
}

/** Encodes a part of a value. */
export function writePart(write: Write, part: Value): string {
  if (written === undefined || typeof part === "number" || typeof part === "boolean") return write(part);
  const known = written.get(write)?.get(part);
  if (known !== undefined) return known;
  const before = postponedCount();
  const bytes = write(part);
  // The mark of a postponed key must occur only once.
  if (bytes.length >= cachedBytesMin && postponedCount() === before)
    written.set(write, (written.get(write) ?? new PartCache<string>()).set(part, bytes));
  return bytes;
}
