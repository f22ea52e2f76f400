/**
 * The small record of a type that was decoded last. The next one is often the same, such as the unit of a coin. It is then the same
 * object too, which rows share, and whose encoding and weight are cached.
 *
 * Gain: without it, a transfer takes 1.12 times as long. Test: test/hopper/run/caches.test.ts
 */

import type { Value } from "../value.ts";
import { isSameRange, viewOf } from "./byte-strings.ts";
import type { Input } from "./read-scalars.ts";

export type LastRecord = {
  /** Room for its bytes. */
  readonly view: DataView;
  length: number;
  value: Value | undefined;
  /** A remaining depth that was enough for it. */
  room: number;
  /** The number of other records since one was the same. */
  misses: number;
};

/** Longer values are not cached: each type has a cache, and anyone can publish types. */
const lastBytesMax = 128;
/** After so many other records, only one in so many is kept: types such as accounts hardly ever repeat. */
const keptOneIn = 16;

export function createLastRecord(): LastRecord {
  return { view: viewOf(new Uint8Array(lastBytesMax)), length: 0, value: undefined, room: 0, misses: 0 };
}

/** Reads the next record if it is the last one again. `room` is the remaining depth. */
export function sameRecordAt(last: LastRecord, input: Input, room: number): Value | undefined {
  const { view, length, value } = last;
  if (value === undefined || room < last.room || input.at + length > input.end) return undefined;
  if (!isSameRange(view, 0, input.view, input.at, length)) return undefined;
  input.at += length;
  last.misses = 0;
  return value;
}

/** Keeps and returns the record that was just read from `start` on. */
export function keepRecord(last: LastRecord, input: Input, start: number, room: number, value: Value): Value {
  if (++last.misses === 2 * keptOneIn) last.misses = keptOneIn;
  const length = input.at - start;
  if (last.misses > keptOneIn || length > lastBytesMax) return value;
  last.length = length;
  last.value = value;
  last.room = room;
  for (let i = 0; i < length; i++) last.view.setUint8(i, input.view.getUint8(start + i));
  return value;
}
