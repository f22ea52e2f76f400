import test from "ava";
import { interpolate } from "../../pools/erasure-code.ts";
import { cutFrame, joinPieces } from "../../wire/parts.ts";
import fc from "../properties.ts";

function multiply(a: number, b: number): number {
  let product = 0;
  for (let rest = b, term = a; rest > 0; rest >>= 1, term = (term << 1) ^ (term & 0x80 ? 0x11d : 0))
    if (rest & 1) product ^= term;
  return product;
}

test("the pieces are the values of a polynomial, as plain arithmetic computes them", async (t) => {
  const polynomials = fc.array(fc.uint8Array({ minLength: 5, maxLength: 5 }), { minLength: 1, maxLength: 40 });
  await fc.assert(
    fc.property(polynomials, fc.uniqueArray(fc.nat(62), { minLength: 8, maxLength: 8 }), (all, points) => {
      const pieceAt = (x: number) =>
        Uint8Array.from(all, (factors) => factors.reduce((sum, factor) => multiply(sum, x) ^ factor, 0));
      const known = new Map(points.slice(0, 5).map((x) => [x, pieceAt(x)]));
      t.deepEqual(interpolate(known, points), points.map(pieceAt));
    }),
  );
});

test("any of the parts rebuild a frame, if they are enough", async (t) => {
  const choices = fc
    .integer({ min: 1, max: 63 })
    .chain((count) => fc.tuple(fc.constant(count), fc.shuffledSubarray([...Array(count).keys()], { minLength: 1 })));
  await fc.assert(
    fc.property(fc.uint8Array({ minLength: 1, maxLength: 3000, size: "max" }), choices, (frame, [count, chosen]) => {
      const pieces = cutFrame(interpolate, frame, chosen.length, count);
      t.deepEqual(joinPieces(interpolate, new Map(chosen.map((at) => [at, pieces[at]])), frame.length), frame);
    }),
  );
});

test("the largest frame is rebuilt without its first parts", (t) => {
  const frame = Uint8Array.from({ length: 4 * 1024 * 1024 }, (_, at) => (at * at) >> 7);
  const rest = [...cutFrame(interpolate, frame, 10, 15).entries()].slice(5);
  t.is(Buffer.compare(joinPieces(interpolate, new Map(rest), frame.length), frame), 0);
});
