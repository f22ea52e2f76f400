/**
 * A systematic Reed-Solomon code over GF(256), with the polynomial 0x11d. At each byte offset, the pieces are the values of one polynomial
 * at 0, 1, 2 and so on. So any k pieces give all others by Lagrange's interpolation, and encoding and decoding are the same function.
 *
 *     const [third] = interpolate(new Map([[0, first], [1, second]]), [2]);
 *     const [firstAgain] = interpolate(new Map([[1, second], [2, third]]), [0]);
 */
import type { Interpolate } from "../wire/parts.ts";
import { wasmBytes } from "./wasm-bytes.ts";

type Kernel = {
  readonly memory: WebAssembly.Memory;
  readonly tablesStart: () => number;
  readonly freeStart: () => number;
  readonly addMultiple: (target: number, source: number, bytes: number, factor: number) => void;
};

/** The powers of 2, which generate the field, and their inverse. */
const powers = new Uint8Array(255);
const logarithms = new Uint8Array(256);
for (let exponent = 0, value = 1; exponent < 255; exponent++) {
  powers[exponent] = value;
  logarithms[value] = exponent;
  value = (value << 1) ^ (value & 0x80 ? 0x11d : 0);
}

const logOf = (value: number): number => logarithms[value] ?? 0;
const powerOf = (exponent: number): number => powers[((exponent % 255) + 255) % 255] ?? 0;

const pageBytes = 65_536;
/** Most threads never need it. */
let loaded: Kernel | undefined;

function loadKernel(): Kernel {
  const instance = new WebAssembly.Instance(new WebAssembly.Module(wasmBytes("erasure-code")), {});
  const kernel = instance.exports as unknown as Kernel;
  const tables = new Uint8Array(kernel.memory.buffer, kernel.tablesStart(), 256 * 32);
  for (let factor = 1; factor < 256; factor++) {
    for (let half = 1; half < 16; half++) {
      tables[32 * factor + half] = powerOf(logOf(factor) + logOf(half));
      tables[32 * factor + 16 + half] = powerOf(logOf(factor) + logOf(half << 4));
    }
  }
  return kernel;
}

/** The logarithm of the product of `point - other` for all other points. Subtraction is XOR in this field. */
function logOfDistances(point: number, points: readonly number[]): number {
  return points.reduce((sum, other) => (other === point ? sum : sum + logOf(point ^ other)), 0);
}

export const interpolate: Interpolate = (known, wanted) => {
  loaded ??= loadKernel();
  const { memory, freeStart, addMultiple } = loaded;
  const points = [...known.keys()];
  const [{ length: bytes } = { length: 0 }] = known.values();
  const stride = Math.ceil(bytes / 16) * 16;
  const start = freeStart();
  const target = start + points.length * stride;
  const missing = target + stride - memory.buffer.byteLength;
  if (missing > 0) memory.grow(Math.ceil(missing / pageBytes));
  const heap = new Uint8Array(memory.buffer);
  for (const [place, piece] of [...known.values()].entries()) heap.set(piece, start + place * stride);
  const divisors = points.map((point) => logOfDistances(point, points));
  return wanted.map((position) => {
    const given = known.get(position);
    if (given !== undefined) return given;
    heap.fill(0, target, target + stride);
    const all = logOfDistances(position, points);
    for (const [place, point] of points.entries()) {
      const factor = powerOf(all - logOf(position ^ point) - (divisors[place] ?? 0));
      addMultiple(target, start + place * stride, stride, factor);
    }
    return heap.slice(target, target + bytes);
  });
};
