/** The layout of memory for everything but small constants: after the statics, in one allocation. */
import { POINT_BYTES } from "./point";

/** Most signatures in one batch: their points and the tables of sixteen keys fit into a second-level cache of 1 MB. */
export const CHECKS_MAX: i32 = 1024;
/** Most bytes of messages and signatures in one batch. */
export const DATA_MAX: usize = 1 << 20;
/** Number of keys whose tables are cached. The memory of each is touched when it is first used. */
export const KEYS_MAX: i32 = 1280;
/** An extra slot for keys that are used once. */
export const SLOTS: i32 = 1281;

/**
 * A key's tables hold the odd multiples up to 31 of 2^(32 i) A for i from 0 to 7, so that 32 doublings suffice for any
 * scalar.
 */
export const KEY_WIDTH: i32 = 6;
const KEY_STRIDE: usize = 16 * POINT_BYTES;
export const KEY_BYTES: usize = 8 * KEY_STRIDE;
/** The base point's tables hold the odd multiples up to 127. */
export const BASE_WIDTH: i32 = 8;
const BASE_STRIDE: usize = 64 * POINT_BYTES;
/** The table of each R holds R, 3R, 5R and 7R. */
export const R_WIDTH: i32 = 4;
export const R_BYTES: usize = 4 * POINT_BYTES;

const START: usize = (__heap_base + 63) & ~63;
/** Four words per check: start and end of its message, start of its signature (in the data), key's slot or -1. */
export const CHECKS: usize = START;
/** 16 random bytes per check. */
export const RANDOM: usize = CHECKS + 16 * CHECKS_MAX;
/** 32 bytes per check: the x-coordinate of R. Hints or zeros before `prepare`, and correct for sound checks after it. */
export const HINTS: usize = RANDOM + 16 * CHECKS_MAX;
/** One byte per check: 0 if S is too large or A or R does not decode. */
export const SOUND: usize = HINTS + 32 * CHECKS_MAX;
/** SHA-512 of R, A and message. */
export const HASHES: usize = SOUND + CHECKS_MAX;
/** R as a point. */
export const POINTS: usize = HASHES + 64 * CHECKS_MAX;
export const R_TABLES: usize = POINTS + POINT_BYTES * CHECKS_MAX;
/** 128 points. */
export const BUCKETS: usize = R_TABLES + R_BYTES * CHECKS_MAX;
/** For many keys: three windows of 1024 points, or four of 256. */
export const KEY_BUCKETS_MAX: i32 = 3072;
export const KEY_BUCKETS: usize = BUCKETS + 128 * POINT_BYTES;
/** Sums of scalars, by slot; the base point's is the last. */
export const SUMS: usize = KEY_BUCKETS + POINT_BYTES * KEY_BUCKETS_MAX;
export const SUM_STRIDE: usize = 96;
/** Digits to add, in lists by level: 8 bytes each; 33 at most of an R, 64 of a key or the base point. */
export const ENTRIES: usize = SUMS + SUM_STRIDE * (SLOTS + 1);
/** The keys' encodings, 32 bytes per slot. */
export const KEYS: usize = ENTRIES + 8 * (33 * CHECKS_MAX + 64 * (SLOTS + 1));
export const BASE_TABLES: usize = (KEYS + 32 * SLOTS + 63) & ~63;
export const DATA: usize = BASE_TABLES + 8 * BASE_STRIDE;
export const KEY_TABLES: usize = DATA + DATA_MAX;
const END: usize = KEY_TABLES + KEY_BYTES * SLOTS;

memory.grow(<i32>((END + 0xffff) >>> 16) - memory.size());

/** Odd multiples of 2^(32 i) A of a slot's key. */
@inline
export function keyTable(slot: i32, i: usize): usize {
  return KEY_TABLES + KEY_BYTES * slot + KEY_STRIDE * i;
}

/** Odd multiples of 2^(32 i) B. */
@inline
export function baseTable(i: usize): usize {
  return BASE_TABLES + BASE_STRIDE * i;
}
