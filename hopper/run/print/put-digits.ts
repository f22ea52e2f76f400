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
  let digits = 1;
  for (let end = 10; end <= n; end *= 10) digits++;
  return digits;
}

function putPadded(bytes: Uint8Array, start: number, n: number, digits: number): number {
  let rest = n | 0;
  for (let at = start + digits - 1; at >= start; at--) {
    const next = (rest / 10) | 0;
    bytes[at] = zero + rest - next * 10;
    rest = next;
  }
  return start + digits;
}
