/**
 * The sum of many keys, each multiplied by a scalar, with buckets (see buckets.ts). Word i of a scalar multiplies 2^(32 i) A, the first
 * entry of the key's table i. So only eight points of a key are read, once each: the tables of hundreds of keys do not fit into the cache.
 */
import { addBuckets } from "./buckets";
import { KEY_BUCKETS, KEY_BUCKETS_MAX, keyTable } from "./layout";
import { addTo, copyPoint, POINT_BYTES, setIdentity, subtractFrom } from "./point";

/** Windows cover the bits of a word and the carry of its last signed digit. */
const LEVELS: i32 = 33;

const FILLED: usize = memory.data(KEY_BUCKETS_MAX, 16);
const ADDENDS: usize = memory.data(8 * 160, 16);

/** Empties the buckets of all windows. */
export function clearKeyBuckets(): void {
  memory.fill(FILLED, 0, KEY_BUCKETS_MAX);
}

/** Puts a slot's key into the buckets of each window, by the digits of `scalar` (8 words). `width` is 9 or 11 bits. */
export function fillKeyBuckets(slot: i32, scalar: usize, width: i32): void {
  // Copied first, so that the processor waits for all of them at once.
  for (let i: usize = 0; i < 8; i++) copyPoint(ADDENDS + POINT_BYTES * i, keyTable(slot, i));
  const digitMax = 1 << (width - 1);
  for (let i: usize = 0; i < 8; i++) {
    let rest = <i64>load<u32>(scalar + 4 * i);
    for (let first = 0; rest != 0; first += digitMax) {
      // From 1 - digitMax to digitMax, so the last window leaves no carry.
      const digit = <i32>((rest + digitMax - 1) & (2 * digitMax - 1)) - digitMax + 1;
      rest = (rest - digit) >> width;
      if (digit == 0) continue;
      const place = first + abs(digit) - 1;
      const bucket = KEY_BUCKETS + POINT_BYTES * place;
      if (load<u8>(FILLED + place) == 0) setIdentity(bucket);
      store<u8>(FILLED + place, 1);
      if (digit > 0) addTo(bucket, ADDENDS + POINT_BYTES * i);
      else subtractFrom(bucket, ADDENDS + POINT_BYTES * i);
    }
  }
}

/** Adds the window that begins at bit `level` to `total`, if there is one. */
export function addKeyWindow(total: usize, level: i32, width: i32): void {
  if (level >= LEVELS || level % width != 0) return;
  const digitMax = 1 << (width - 1);
  const first = (level / width) * digitMax;
  addBuckets(total, KEY_BUCKETS + POINT_BYTES * first, FILLED + first, digitMax);
}
