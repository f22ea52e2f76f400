/** Writes whole numbers in decimal into bytes, without making a text. */

const zero = 0x30;
/** So many digits fit a 32-bit integer, which V8 divides faster than a double. */
const halfDigits = 8;
const half = 1e8;

/** Writes a number from 0 to 2^53 at `at`, and returns its end. `bytes` has room for it. */
export function putDigits(bytes: Uint8Array, at: number, n: number): number {
  if (n < half) return putPadded(bytes, at, n, digitsOf(n));
  const high = Math.floor(n / half);
  return putPadded(bytes, putDigits(bytes, at, high), n - high * half, halfDigits);
}

function digitsOf(n: number): number {
  if (n < 10_000) return n < 100 ? (n < 10 ? 1 : 2) : n < 1000 ? 3 : 4;
  return n < 1e6 ? (n < 1e5 ? 5 : 6) : n < 1e7 ? 7 : 8;
}

/** The two digits of each number below 100. */
const pairs = Uint8Array.from(Array.from({ length: 100 }, (_, n) => String(n).padStart(2, "0")).join(""), (digit) =>
  digit.charCodeAt(0),
);

function putPadded(bytes: Uint8Array, start: number, n: number, digits: number): number {
  let rest = n | 0;
  let at = start + digits;
  for (; at > start + 1; at -= 2) {
    const next = (rest / 100) | 0;
    const pair = 2 * (rest - next * 100);
    bytes[at - 2] = pairs[pair] ?? 0;
    bytes[at - 1] = pairs[pair + 1] ?? 0;
    rest = next;
  }
  if (at > start) bytes[start] = zero + rest;
  return start + digits;
}
