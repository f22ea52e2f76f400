/**
 * Checks Ed25519 signatures in WebAssembly by the rules of ZIP-215: many with one sum, or one alone (see
 * wasm/batch.ts).
 */
import { randomFillSync } from "node:crypto";
import { KeySlots } from "./key-slots.ts";
import { numbersPerCheck } from "./signature-batch.ts";
import { wasmBytes } from "./wasm-bytes.ts";

/** The exports of wasm/batch.ts that are used here; addresses and sizes in bytes. */
type Exports = {
  readonly memory: WebAssembly.Memory;
  readonly checksMax: () => number;
  readonly dataBytesMax: () => number;
  readonly keysMax: () => number;
  readonly dataStart: () => number;
  readonly checksStart: () => number;
  readonly randomStart: () => number;
  readonly hintsStart: () => number;
  readonly soundStart: () => number;
  readonly keysStart: () => number;
  readonly isFused: () => number;
  readonly addKey: (slot: number) => number;
  readonly prepare: (count: number) => void;
  readonly sum: (start: number, end: number) => number;
  readonly single: (number: number) => number;
  readonly operationCount: () => bigint;
};

export type BatchEquation = {
  /** False on a processor that cannot multiply and add with one rounding: then all results are wrong. */
  readonly isExact: boolean;
  /** Most checks in one `load`. */
  readonly checksMax: number;
  /** Most bytes of data in one `load`. */
  readonly dataBytesMax: number;
  /**
   * For each check 32 bytes: the x-coordinate of R, little-endian. The next `load` or `checkOne` reads them as hints, and
   * decodes R faster where they are right; zeros are none. It then writes the true ones of all sound checks.
   */
  readonly hints: Uint8Array;
  /**
   * Loads checks and replaces the previous ones. `data` holds all their messages and signatures between `dataStart` and
   * `dataEnd`. The first `count` of `checks` are four numbers each, as in `SignatureBatch`, but with the key's slot
   * instead of its number.
   */
  readonly load: (data: Uint8Array, dataStart: number, dataEnd: number, checks: Uint32Array, count: number) => void;
  /** Loads one check, replaces the previous ones, and returns whether it is valid. */
  readonly checkOne: (signature: Uint8Array, message: Uint8Array, slot: number) => boolean;
  /** True if all sound checks from `start` to `end` are valid. */
  readonly sum: (start: number, end: number) => boolean;
  /** True if this loaded check is valid. */
  readonly single: (number: number) => boolean;
  /** False if S is too large, or if the key or R is not a point. Such a check is invalid, and sums leave it out. */
  readonly isSound: (number: number) => boolean;
  /** Number of keys whose tables are cached. */
  readonly keysMax: number;
  readonly keys: KeySlots;
  /** Number of point additions and doublings so far. */
  readonly operations: () => bigint;
};

/** Creates an instance with some 15 MB of memory, most of which is never touched. Each thread needs its own. */
export function createBatchEquation(): BatchEquation {
  const wasm = instance().exports as unknown as Exports;
  const checksMax = wasm.checksMax();
  const dataBytesMax = wasm.dataBytesMax();
  // These views stay valid because the memory never grows.
  const { buffer } = wasm.memory;
  const data = new Uint8Array(buffer, wasm.dataStart(), dataBytesMax);
  const numbers = new Uint32Array(buffer, wasm.checksStart(), checksMax * 4);
  const random = new Uint8Array(buffer, wasm.randomStart(), checksMax * 16);
  const hints = new Uint8Array(buffer, wasm.hintsStart(), checksMax * 32);
  const sound = new Uint8Array(buffer, wasm.soundStart(), checksMax);
  const keysMax = wasm.keysMax();
  const keyBytes = new Uint8Array(buffer, wasm.keysStart(), (keysMax + 1) * 32);

  /** Number of loaded checks, and how many of them have new random factors. */
  let loaded = 0;
  let randomised = 0;

  const single = (number: number): boolean => sound[number] !== 0 && wasm.single(number) !== 0;

  function prepare(count: number): void {
    loaded = count;
    randomised = 0;
    wasm.prepare(count);
  }

  return {
    isExact: wasm.isFused() !== 0,
    checksMax,
    dataBytesMax,
    hints,
    load: (from, dataStart, dataEnd, checks, count) => {
      if (count > checksMax || dataEnd - dataStart > dataBytesMax) throw new RangeError("too much for one batch");
      data.set(from.subarray(dataStart, dataEnd));
      for (let at = 0; at < count * numbersPerCheck; at++) {
        const number = checks[at] ?? 0;
        numbers[at] = at % numbersPerCheck === numbersPerCheck - 1 ? number : number - dataStart;
      }
      prepare(count);
    },
    checkOne: (signature, message, slot) => {
      if (64 + message.length > dataBytesMax) throw new RangeError("too much for one check");
      data.set(signature);
      data.set(message, 64);
      numbers.set([64, 64 + message.length, 0, slot]);
      prepare(1);
      return single(0);
    },
    sum: (start, end) => {
      // New random factors for each batch, drawn after it is complete: anyone who knew them could craft invalid
      // signatures whose errors cancel out.
      if (randomised < loaded) {
        randomFillSync(random, 0, loaded * 16);
        randomised = loaded;
      }
      return wasm.sum(start, end) !== 0;
    },
    single,
    isSound: (number) => sound[number] !== 0,
    keysMax,
    keys: new KeySlots(keysMax, (slot, key) => {
      keyBytes.set(key, slot * 32);
      return wasm.addKey(slot) !== 0;
    }),
    operations: wasm.operationCount,
  };
}

let compiled: WebAssembly.Module | undefined;

function instance(): WebAssembly.Instance {
  compiled ??= new WebAssembly.Module(wasmBytes("ed25519-batch"));
  return new WebAssembly.Instance(compiled, {
    env: {
      abort: () => {
        throw new Error("ed25519-batch.wasm has stopped");
      },
    },
  });
}
