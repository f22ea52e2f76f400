import test from "ava";
import { slabPiece } from "../../wire/slab.ts";

test("pieces of any length begin as zeros, and never overlap", (t) => {
  const lengths = Array.from({ length: 250 }, (_, i) => [0, 4095, 4096, 4097, 40_000][i % 10] ?? i * 13);
  const pieces = lengths.map((length, i) => {
    const piece = slabPiece(length);
    t.true(piece.length === length && piece.every((byte) => byte === 0));
    return piece.fill(i + 1);
  });
  t.true(pieces.every((piece, i) => piece.every((byte) => byte === i + 1)));
});
