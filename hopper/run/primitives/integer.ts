/**
 * Exact whole numbers. Small ones are JavaScript numbers, for speed. `+ 0` turns JavaScript's minus zero, which has other bytes, into
 * zero. Nowhere else may the evaluators use operators on Hopper's numbers.
 */
import { type CostTable, limits } from "../../ir/cost-table.ts";
import { fault } from "../fault.ts";
import type { Int } from "../value.ts";

/** Numbers are below this one, and above its negative. */
const end = 1n << BigInt(limits.integerBits);
const lowEnd = -end;

/** In canonical form; faults with TooLarge if the number has too many bits. */
export function canonical(value: bigint): Int {
  if (value >= -9007199254740991n && value <= 9007199254740991n) return Number(value);
  if (value >= end || value <= lowEnd) fault("TooLarge");
  return value;
}

/** Sizes are found by comparing, which is a thousand times as fast as counting digits. Two levels of powers keep the tables small. */
const stride = 32;
/** 2^64, 2^128 and so on. */
const limbEnds: readonly bigint[] = Array.from({ length: stride }, (_, i) => 1n << BigInt(64 * (i + 1)));
/** The ends of 32 limbs, 64 limbs and so on, up to twice the limit, as products are no longer. */
const strideEnds: readonly bigint[] = Array.from(
  { length: (2 * limits.integerBits) / (64 * stride) },
  (_, i) => 1n << BigInt(64 * stride * (i + 1)),
);

/** The number of ends that are at most x. */
function endsWithin(ends: readonly bigint[], x: bigint): number {
  let low = 0;
  let high = ends.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (x < (ends[middle] as bigint)) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** 64-bit limbs of |x|, at least 1. */
export function limbs(x: Int): number {
  if (typeof x === "number") return 1;
  const size = x < 0n ? -x : x;
  // The fast path: most numbers are short.
  for (let i = 0; i < 8; i++) if (size < (limbEnds[i] as bigint)) return i + 1;
  const strides = endsWithin(strideEnds, size);
  return strides * stride + endsWithin(limbEnds, strides === 0 ? size : size >> BigInt(64 * stride * strides)) + 1;
}

/** Bytes of |x|. */
export function bytesOf(x: bigint): number {
  const whole = limbs(x) - 1;
  const top = (x < 0n ? -x : x) >> BigInt(64 * whole);
  return 8 * whole + Math.ceil(top.toString(16).length / 2);
}

/** Bits of |x|, up to 7 too many. */
function bitsOf(x: bigint): number {
  return 8 * bytesOf(x);
}

/** Digits are dropped in groups of this many, so that few powers of ten are cached. */
const digitGroup = 512;
const powersOfTen: bigint[] = [];

/** x in decimal, or its first digits, which are more than `count`. Printing all of a long number takes milliseconds. */
export function firstDigits(x: Int, count: number): string {
  if (typeof x === "number") return String(x);
  // Each limb below the highest adds more than 19 digits.
  const groups = Math.floor((19 * (limbs(x) - 1) - count) / digitGroup);
  if (groups <= 0) return String(x);
  powersOfTen[groups] ??= BigInt(`1${"0".repeat(groups * digitGroup)}`);
  return String(x / powersOfTen[groups]);
}

/** Has to be called before multiplying: the product may be too large to compute. */
function refuseHuge(a: Int, b: Int): void {
  if ((limbs(a) + limbs(b)) * 64 > limits.integerBits * 2) fault("TooLarge");
}

export function add(a: Int, b: Int): Int {
  if (typeof a === "number" && typeof b === "number") {
    const sum = a + b;
    if (Number.isSafeInteger(sum)) return sum + 0;
  }
  return canonical(BigInt(a) + BigInt(b));
}

export function subtract(a: Int, b: Int): Int {
  if (typeof a === "number" && typeof b === "number") {
    const difference = a - b;
    if (Number.isSafeInteger(difference)) return difference + 0;
  }
  return canonical(BigInt(a) - BigInt(b));
}

export function multiply(a: Int, b: Int): Int {
  if (typeof a === "number" && typeof b === "number") {
    const product = a * b;
    if (Number.isSafeInteger(product)) return product + 0;
  }
  refuseHuge(a, b);
  return canonical(BigInt(a) * BigInt(b));
}

export function negate(a: Int): Int {
  return typeof a === "number" ? 0 - a : canonical(-a);
}

/** Rounds towards minus infinity; faults with DivByZero for b = 0. */
export function divideFloor(a: Int, b: Int): Int {
  const quotient = divideTruncated(a, b);
  const rest = remainder(a, b);
  return rest !== 0 && isNegative(rest) !== isNegative(b) ? subtract(quotient, 1) : quotient;
}

/** The result has the sign of b. */
export function moduloFloor(a: Int, b: Int): Int {
  const rest = remainder(a, b);
  return rest !== 0 && isNegative(rest) !== isNegative(b) ? add(rest, b) : rest;
}

/** Rounds towards zero. */
export function divideTruncated(a: Int, b: Int): Int {
  if (b === 0) fault("DivByZero");
  // If the quotient is not whole, it is at least 1/b below the next whole number. Below 2^53 the error of a double is smaller than that.
  if (typeof a === "number" && typeof b === "number") return Math.trunc(a / b) + 0;
  return canonical(BigInt(a) / BigInt(b));
}

/** The result has the sign of a. */
export function remainder(a: Int, b: Int): Int {
  if (b === 0) fault("DivByZero");
  if (typeof a === "number" && typeof b === "number") return (a % b) + 0;
  return canonical(BigInt(a) % BigInt(b));
}

export function gcd(a: Int, b: Int): Int {
  if (typeof a === "number" && typeof b === "number") {
    let [x, y] = [Math.abs(a), Math.abs(b)];
    while (y !== 0) [x, y] = [y, x % y];
    return x + 0;
  }
  const x = BigInt(a) < 0n ? -BigInt(a) : BigInt(a);
  const y = BigInt(b) < 0n ? -BigInt(b) : BigInt(b);
  return canonical(x < y ? gcdOfLarge(y, x) : gcdOfLarge(x, y));
}

/** The number of leading bits for Lehmer's steps. With 48, all sums and products are exact as doubles. */
const leadingBits = 48;

/**
 * For x >= y. Tries Euclid's steps on the leading bits, and applies some twenty of them at a time to the numbers (Knuth, volume 2,
 * 4.5.2, algorithm L). One by one they take more than a second for the longest numbers.
 */
function gcdOfLarge(x: bigint, y: bigint): bigint {
  let bits = bitsOf(x);
  while (y > 9007199254740991n) {
    let shift = BigInt(bits - leadingBits);
    while (bits > leadingBits + 4 && x >> shift < 1n << BigInt(leadingBits - 4)) {
      bits -= 4;
      shift = BigInt(bits - leadingBits);
    }
    const [a, b, c, d] = trialSteps(Number(x >> shift), Number(y >> shift));
    if (b === 0) [x, y] = [y, x % y];
    else [x, y] = [BigInt(a) * x + BigInt(b) * y, BigInt(c) * x + BigInt(d) * y];
  }
  while (y !== 0n) [x, y] = [y, x % y];
  return x;
}

/** The combined factors of as many steps as do not depend on the lower bits: x becomes a*x + b*y, and y becomes c*x + d*y. */
function trialSteps(x: number, y: number): readonly [a: number, b: number, c: number, d: number] {
  let [a, b, c, d] = [1, 0, 0, 1];
  while (y + c !== 0 && y + d !== 0) {
    const quotient = Math.floor((x + a) / (y + c));
    if (quotient !== Math.floor((x + b) / (y + d))) break;
    [a, b, c, d] = [c, d, a - quotient * c, b - quotient * d];
    [x, y] = [y, x - quotient * y];
  }
  return [a, b, c, d];
}

/** A bigint lies beyond all numbers, so its sign decides. JavaScript's own comparison of the two kinds is slow. */
export function compareInt(a: Int, b: Int): number {
  if (typeof a === "number") return typeof b === "number" ? (a < b ? -1 : a > b ? 1 : 0) : b < 0n ? 1 : -1;
  if (typeof b === "number") return a < 0n ? -1 : 1;
  return a < b ? -1 : a > b ? 1 : 0;
}

export function isNegative(a: Int): boolean {
  return a < 0;
}

/** The gas for the gcd of two numbers of this size. */
export function gcdOfLimbs(costs: CostTable, size: number): number {
  return costs.gcd * size * size + costs.gcdLimb * (size - 1);
}

export const gasOf = {
  add: (costs: CostTable, a: Int, b: Int): number => costs.add + Math.max(limbs(a), limbs(b)),
  multiply: (costs: CostTable, a: Int, b: Int): number => costs.multiply + limbs(a) * limbs(b),
  divide: (costs: CostTable, a: Int, b: Int): number => costs.divide + 2 * limbs(a) * limbs(b),
  gcd: (costs: CostTable, a: Int, b: Int): number => gcdOfLimbs(costs, Math.max(limbs(a), limbs(b))),
} as const;
