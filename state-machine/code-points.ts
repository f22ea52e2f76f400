/**
 * Compares strings by code point, which is also the order of their UTF-8 bytes. Returns a negative number, 0 or a positive one.
 *
 * JavaScript's `<` compares UTF-16 units and so puts U+10000 and above, written as surrogates, before U+E000..U+FFFF.
 */
export function compareCodePoints(a: string, b: string): number {
  if (!surrogate.test(a) && !surrogate.test(b)) return a < b ? -1 : a > b ? 1 : 0;
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) {
    const x = a.charCodeAt(i);
    const y = b.charCodeAt(i);
    if (x !== y) return rank(x) - rank(y);
  }
  return a.length - b.length;
}

const surrogate = /[\ud800-\udfff]/;

/** Moves surrogates above all other code units. */
function rank(unit: number): number {
  return unit >= 0xd800 && unit <= 0xdfff ? unit + 0x10000 : unit;
}
