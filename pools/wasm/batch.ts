/**
 * Verifies Ed25519 signatures by the rules of ZIP-215: many with one equation, or a single one with its own.
 *
 * A signature (R, S) of message M under key A is valid if A and R decode, S < L and 8 (k A + R - S B) = 0, with k =
 * SHA-512(R || A || M). For many: 8 (sum over keys (sum z k) A + sum z R - (sum z S) B) = 0 with a random z of 128 bits
 * for each signature. Multiplied by eight, all terms are in the group of prime order L, where the term of an invalid
 * signature is not 0. So whatever the other factors are, at most one of its own makes the sum 0: a chance of 2^-128. No
 * secret is involved, so the running time may depend on the input.
 *
 * The caller writes `data`, `checks`, `random` and keys, calls `prepare`, and then `sum` or `single` in any order.
 */
import { addWindow } from "./buckets";
import { completeFour, decompressFour, ENCODINGS, HINTS, pointOf } from "./decompress";
import { addKeyWindow, clearKeyBuckets, fillKeyBuckets } from "./key-buckets";
import * as layout from "./layout";
import { addTo, double, isSmallOrder, oddMultiples, operations, POINT_BYTES, setIdentity, subtractFrom, toAddend } from "./point";
import { addProduct, isReduced, reduce, signedDigits, SUM_WORDS } from "./scalar";
import { sha512 } from "./sha512";

export { addKey } from "./keys";
export { isFused } from "./field";
// For the tests of field, scalars and group.
export * from "./laws";

/** Levels of doubling: 128 bits and the last carry. */
const LEVELS: i32 = 129;
const HEADS: usize = memory.data(4 * 129, 16);
/** From so many points on, buckets are faster than tables: first with windows of five bits, then of six and more. */
const BUCKETS_FROM: i32 = 72;
const SIX_BITS_FROM: i32 = 112;
const SEVEN_BITS_FROM: i32 = 300;
const EIGHT_BITS_FROM: i32 = 700;
/** From so many keys on, they go into buckets too: first with windows of nine bits, then of eleven. */
const KEY_BUCKETS_FROM: i32 = 100;
const ELEVEN_BITS_FROM: i32 = 600;
const LISTED: usize = memory.data(4 * 1024, 16);
const LISTED_SLOTS: usize = memory.data(4 * 1024, 16);
const DIGITS: usize = memory.data(2 * 66, 16);
const SCALAR: usize = memory.data(32, 16);
const TOTAL: usize = memory.data(160, 16);
const ADDEND: usize = memory.data(160, 16);
/** Values in layout.SOUND: decoded; with the addend of R; with its odd multiples. */
const SOUND: u8 = 1;
const ADDEND_MADE: u8 = 2;
const TABLED: u8 = 3;
/** Up to four checks each, whose R is decoded together: with and without a hint. */
const HINTED: usize = memory.data(16, 16);
const PLAIN: usize = memory.data(16, 16);
let hinted: i32 = 0;
let plain: i32 = 0;
let entryCount: usize = 0;

export function checksMax(): i32 {
  return layout.CHECKS_MAX;
}

export function dataBytesMax(): i32 {
  return <i32>layout.DATA_MAX;
}

export function keysMax(): i32 {
  return layout.KEYS_MAX;
}

export function dataStart(): usize {
  return layout.DATA;
}

export function checksStart(): usize {
  return layout.CHECKS;
}

export function randomStart(): usize {
  return layout.RANDOM;
}

export function hintsStart(): usize {
  return layout.HINTS;
}

export function soundStart(): usize {
  return layout.SOUND;
}

export function keysStart(): usize {
  return layout.KEYS;
}

/** Number of point additions and doublings so far. */
export function operationCount(): u64 {
  return operations;
}

/**
 * Hashes and decodes the input, and marks the sound checks: S < L, and A and R decode. A hint spares the square root of R;
 * a wrong one costs a few products more.
 */
export function prepare(count: i32): void {
  hinted = 0;
  plain = 0;
  for (let i = 0; i < count; i++) {
    store<u8>(layout.SOUND + i, 0);
    if (load<i32>(layout.CHECKS + 16 * i, 12) < 0 || !isReduced(signatureOf(i) + 32)) continue;
    if (hasHint(i)) complete(i);
    else decompress(i);
  }
  if (hinted > 0) completeGroup();
  if (plain > 0) decompressGroup();
  for (let i = 0; i < count; i++) {
    if (load<u8>(layout.SOUND + i) == 0) continue;
    const check = layout.CHECKS + 16 * i;
    const message = load<u32>(check);
    const key = layout.KEYS + 32 * load<u32>(check, 12);
    sha512(layout.HASHES + 64 * i, signatureOf(i), key, layout.DATA + message, load<u32>(check, 4) - message);
  }
}

@inline
function hasHint(i: i32): bool {
  const hint = layout.HINTS + 32 * i;
  return (load<u64>(hint) | load<u64>(hint, 8) | load<u64>(hint, 16) | load<u64>(hint, 24)) != 0;
}

/** Puts a check into the group of four that is completed next. */
function complete(i: i32): void {
  store<i32>(HINTED + 4 * hinted, i);
  hinted += 1;
  if (hinted == 4) completeGroup();
}

/** Puts a check into the group of four that is decoded next. */
function decompress(i: i32): void {
  store<i32>(PLAIN + 4 * plain, i);
  plain += 1;
  if (plain == 4) decompressGroup();
}

function completeGroup(): void {
  for (let j = 0; j < hinted; j++) {
    const i = load<i32>(HINTED + 4 * j);
    memory.copy(ENCODINGS + 32 * j, signatureOf(i), 32);
    memory.copy(HINTS + 32 * j, layout.HINTS + 32 * i, 32);
  }
  const good = completeFour(hinted);
  keepPoints(HINTED, hinted, good);
  const count = hinted;
  hinted = 0;
  for (let j = 0; j < count; j++) if (((good >> j) & 1) == 0) decompress(load<i32>(HINTED + 4 * j));
}

function decompressGroup(): void {
  for (let j = 0; j < plain; j++) memory.copy(ENCODINGS + 32 * j, signatureOf(load<i32>(PLAIN + 4 * j)), 32);
  keepPoints(PLAIN, plain, decompressFour(plain));
  plain = 0;
}

function keepPoints(group: usize, count: i32, good: i32): void {
  for (let j = 0; j < count; j++) {
    if (((good >> j) & 1) == 0) continue;
    const i = load<i32>(group + 4 * j);
    store<u8>(layout.SOUND + i, SOUND);
    pointOf(layout.POINTS + POINT_BYTES * i, j);
    memory.copy(layout.HINTS + 32 * i, HINTS + 32 * j, 32);
  }
}

/** Computes the multiples of R, once. */
function prepareTable(i: i32): void {
  if (load<u8>(layout.SOUND + i) == TABLED) return;
  memory.copy(TOTAL, layout.POINTS + POINT_BYTES * i, POINT_BYTES);
  oddMultiples(layout.R_TABLES + layout.R_BYTES * i, TOTAL, 1 << (layout.R_WIDTH - 2));
  store<u8>(layout.SOUND + i, TABLED);
}

/** Computes the addend of R, the first entry of its table, once. */
function prepareAddend(i: i32): void {
  if (load<u8>(layout.SOUND + i) != SOUND) return;
  toAddend(layout.R_TABLES + layout.R_BYTES * i, layout.POINTS + POINT_BYTES * i);
  store<u8>(layout.SOUND + i, ADDEND_MADE);
}

/** True if all sound checks from `start` to `end` are valid, except for a chance of 2^-128. */
export function sum(start: i32, end: i32): bool {
  clearSums(start, end);
  clearEntries();
  const base = sumOf(layout.SLOTS);
  const size = end - start;
  const width = widthFor(size);
  let listed = 0;
  for (let i = start; i < end; i++) {
    if (load<u8>(layout.SOUND + i) == 0) continue;
    const z = layout.RANDOM + 16 * i;
    addProduct(sumOf(load<i32>(layout.CHECKS + 16 * i, 12)), z, layout.HASHES + 64 * i, 16);
    addProduct(base, z, signatureOf(i) + 32, 8);
    if (width > 0) {
      prepareAddend(i);
      store<i32>(LISTED + 4 * listed, i);
      listed += 1;
      continue;
    }
    prepareTable(i);
    const count = signedDigits(DIGITS, z, 4, layout.R_WIDTH);
    for (let j = 0; j < count; j++) {
      addEntry(load<u8>(DIGITS + 2 * j), layout.R_TABLES + layout.R_BYTES * i, load<i8>(DIGITS + 2 * j, 1));
    }
  }
  const keys = listSlots(start, end);
  const keyWidth = keyWidthFor(keys);
  if (keyWidth > 0) clearKeyBuckets();
  for (let j = 0; j < keys; j++) {
    const slot = load<i32>(LISTED_SLOTS + 4 * j);
    reduce(SCALAR, sumOf(slot), SUM_WORDS);
    if (keyWidth > 0) fillKeyBuckets(slot, SCALAR, keyWidth);
    else addKeyDigits(slot);
  }
  reduce(SCALAR, base, SUM_WORDS);
  addBaseDigits();
  addLevels(LEVELS, width, listed, keyWidth);
  return isSmallOrder(TOTAL);
}

/** Lists each slot once, even if several checks share it: the word after its sum marks it. Returns their number. */
function listSlots(start: i32, end: i32): i32 {
  let count = 0;
  for (let i = start; i < end; i++) {
    if (load<u8>(layout.SOUND + i) == 0) continue;
    const slot = load<i32>(layout.CHECKS + 16 * i, 12);
    const own = sumOf(slot);
    if (load<u32>(own, 4 * SUM_WORDS) != 0) continue;
    store<u32>(own, 1, 4 * SUM_WORDS);
    store<i32>(LISTED_SLOTS + 4 * count, slot);
    count += 1;
  }
  return count;
}

function clearSums(start: i32, end: i32): void {
  memory.fill(sumOf(layout.SLOTS), 0, layout.SUM_STRIDE);
  for (let i = start; i < end; i++) {
    if (load<u8>(layout.SOUND + i) == 0) continue;
    const own = sumOf(load<i32>(layout.CHECKS + 16 * i, 12));
    for (let at: usize = 0; at < layout.SUM_STRIDE; at += 16) v128.store(own + at, i64x2(0, 0));
  }
}

/** Bits of the windows for so many points; 0 means tables. */
function widthFor(points: i32): i32 {
  if (points < BUCKETS_FROM) return 0;
  if (points < SIX_BITS_FROM) return 5;
  if (points < SEVEN_BITS_FROM) return 6;
  return points < EIGHT_BITS_FROM ? 7 : 8;
}

/** The same for so many keys. */
function keyWidthFor(keys: i32): i32 {
  if (keys < KEY_BUCKETS_FROM) return 0;
  return keys < ELEVEN_BITS_FROM ? 9 : 11;
}

/** True if the sound check is valid, by its own equation. */
export function single(i: i32): bool {
  clearEntries();
  reduce(SCALAR, layout.HASHES + 64 * i, 16);
  addKeyDigits(load<i32>(layout.CHECKS + 16 * i, 12));
  memory.copy(SCALAR, signatureOf(i) + 32, 32);
  addBaseDigits();
  addLevels(32, 0, 0, 0);
  toAddend(ADDEND, layout.POINTS + POINT_BYTES * i);
  addTo(TOTAL, ADDEND);
  return isSmallOrder(TOTAL);
}

@inline
function signatureOf(i: i32): usize {
  return layout.DATA + load<u32>(layout.CHECKS + 16 * i, 8);
}

@inline
function sumOf(slot: i32): usize {
  return layout.SUMS + layout.SUM_STRIDE * slot;
}

/** Adds the entries for SCALAR times the key. */
function addKeyDigits(slot: i32): void {
  const count = signedDigits(DIGITS, SCALAR, 8, layout.KEY_WIDTH);
  for (let j = 0; j < count; j++) {
    const at = load<u8>(DIGITS + 2 * j);
    addEntry(at & 31, layout.keyTable(slot, at >> 5), load<i8>(DIGITS + 2 * j, 1));
  }
}

/** Adds the entries for SCALAR times the base point, to be subtracted. */
function addBaseDigits(): void {
  const count = signedDigits(DIGITS, SCALAR, 8, layout.BASE_WIDTH);
  for (let j = 0; j < count; j++) {
    const at = load<u8>(DIGITS + 2 * j);
    addEntry(at & 31, layout.baseTable(at >> 5), -(<i32>load<i8>(DIGITS + 2 * j, 1)));
  }
}

function clearEntries(): void {
  entryCount = 0;
  memory.fill(HEADS, 0, 4 * LEVELS);
}

/** Puts an addend's address in front of the list of its level; the address plus 1 means that it is subtracted. */
@inline
function addEntry(level: i32, table: usize, digit: i32): void {
  const entry = layout.ENTRIES + 8 * entryCount;
  const addend = digit > 0 ? table + POINT_BYTES * (digit >> 1) : table + POINT_BYTES * (-digit >> 1) + 1;
  store<u32>(entry, addend);
  store<u32>(entry, load<u32>(HEADS + 4 * level), 4);
  store<u32>(HEADS + 4 * level, entry);
  entryCount += 1;
}

/** TOTAL = the sum of all entries, each times 2^level, of the listed points by windows of `width`, and of the keys' buckets. */
function addLevels(levels: i32, width: i32, listed: i32, keyWidth: i32): void {
  setIdentity(TOTAL);
  let begun = false;
  for (let level = levels - 1; level >= 0; level--) {
    if (begun) double(TOTAL);
    if (listed > 0 && level % width == 0) {
      addWindow(TOTAL, level, width, LISTED, listed);
      begun = true;
    }
    if (keyWidth > 0) {
      addKeyWindow(TOTAL, level, keyWidth);
      begun = true;
    }
    for (let entry = load<u32>(HEADS + 4 * level); entry != 0; entry = load<u32>(entry, 4)) {
      const addend = load<u32>(entry);
      begun = true;
      if ((addend & 1) == 0) addTo(TOTAL, addend);
      else subtractFrom(TOTAL, addend - 1);
    }
  }
}
