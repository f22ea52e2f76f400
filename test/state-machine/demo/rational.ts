/** Exact fractions for the model ledger, always in bigints, reduced and with a positive denominator, so equal values have equal fields. */
import { canonical } from "../../../hopper/run/primitives/integer.ts";
import type { Rat } from "../../../hopper/run/value.ts";

export type Rational = { readonly n: bigint; readonly d: bigint };

export const zero: Rational = { n: 0n, d: 1n };

/** Converts Hopper's fractions, in which small numbers are JavaScript numbers. */
export function rationalOf({ n, d }: Rat): Rational {
  return { n: BigInt(n), d: BigInt(d) };
}

export function ratOf({ n, d }: Rational): Rat {
  return { n: canonical(n), d: canonical(d) };
}

/** The reduced fraction n/d; throws if `d` is 0. */
export function rational(n: bigint, d: bigint): Rational {
  if (d === 0n) throw new Error("assert: a fraction with denominator 0");
  if (d === 1n) return { n, d };
  const g = greatestCommonDivisor(n < 0n ? -n : n, d < 0n ? -d : d);
  const unit = d < 0n ? -g : g;
  return { n: n / unit, d: d / unit };
}

export function add(a: Rational, b: Rational): Rational {
  if (a.d === b.d) return rational(a.n + b.n, a.d);
  return rational(a.n * b.d + b.n * a.d, a.d * b.d);
}

export function subtract(a: Rational, b: Rational): Rational {
  return add(a, { n: -b.n, d: b.d });
}

export function isLess(a: Rational, b: Rational): boolean {
  return a.d === b.d ? a.n < b.n : a.n * b.d < b.n * a.d;
}

/** True if numerator and denominator each have at most `bits` bits, without the sign. */
export function fitsBits(r: Rational, bits: number): boolean {
  // Nearly every amount is below 2^63; the shift allocates, so it is kept for the others.
  if (r.d < smallMax && r.n < smallMax && -smallMax < r.n) return bits >= 63 || (fits(r.n, bits) && fits(r.d, bits));
  return fits(r.n, bits) && fits(r.d, bits);
}

const smallMax = 1n << 63n;

function fits(value: bigint, bits: number): boolean {
  return (value < 0n ? -value : value) >> BigInt(bits) === 0n;
}

/** The stored form, "n%d". */
export function formatRational(r: Rational): string {
  return `${r.n}%${r.d}`;
}

/** Both numbers are at least 0, and one of them is positive. */
function greatestCommonDivisor(a: bigint, b: bigint): bigint {
  let x = a;
  let y = b;
  while (y !== 0n) [x, y] = [y, x % y];
  return x;
}
