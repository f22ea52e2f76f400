/**
 * The small record of each type that was decoded last. The next one is often the same, such as the unit of a coin. It is then the same
 * object too, which rows share, and whose encoding, weight and text are cached.
 */
import type { NamedShape, Shape } from "../ir/ir.ts";
import { viewOf } from "./byte-strings.ts";
import { hasFewParts } from "./few-parts.ts";
import type { Data } from "./value.ts";

export type LastRecord = {
  /** Room for its bytes; undefined if the type is no small record. */
  readonly view: DataView | undefined;
  length: number;
  value: Data | undefined;
  /** A remaining depth that was enough for it. */
  room: number;
};

/** Longer values are not cached: each type has a cache, and anyone can publish types. */
export const lastBytesMax = 128;

const byModule = new WeakMap<readonly NamedShape[], LastRecord[]>();

export function lastRecordOf(shape: Extract<Shape, { of: "named" }>, shapes: readonly NamedShape[]): LastRecord {
  let ofModule = byModule.get(shapes);
  if (ofModule === undefined) {
    ofModule = [];
    byModule.set(shapes, ofModule);
  }
  const known = ofModule[shape.index];
  if (known !== undefined) return known;
  const view = hasFewParts(shape, shapes) ? viewOf(new Uint8Array(lastBytesMax)) : undefined;
  const last = { view, length: 0, value: undefined, room: 0 };
  ofModule[shape.index] = last;
  return last;
}
