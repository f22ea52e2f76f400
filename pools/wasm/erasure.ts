/**
 * The inner loop of a Reed-Solomon code: multiplies bytes by a constant of GF(256), sixteen at a time. A product is the sum of the products
 * of both half-bytes, and each of those is a lookup in a table of 16 bytes.
 * Source: Plank, Greenan and Miller, "Screaming Fast Galois Field Arithmetic Using Intel SIMD Instructions", 2013.
 */

/** For each factor, its products with 0 to 15, and then with 0x00 to 0xf0. The caller fills them in. */
const TABLES: usize = memory.data(256 * 32, 16);

export function tablesStart(): usize {
  return TABLES;
}

/** The caller may use all memory from here on. */
export function freeStart(): usize {
  return (__heap_base + 15) & ~15;
}

/** Adds `factor` times the source to the target. `bytes` is a multiple of 16. */
export function addMultiple(target: usize, source: usize, bytes: usize, factor: usize): void {
  const low = v128.load(TABLES + 32 * factor);
  const high = v128.load(TABLES + 32 * factor, 16);
  const mask = i8x16.splat(15);
  for (let at: usize = 0; at < bytes; at += 16) {
    const value = v128.load(source + at);
    const product = v128.xor(i8x16.swizzle(low, v128.and(value, mask)), i8x16.swizzle(high, i8x16.shr_u(value, 4)));
    v128.store(target + at, v128.xor(v128.load(target + at), product));
  }
}
