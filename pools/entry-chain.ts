/**
 * The log's hash chain in WebAssembly: one call for a batch of entries. With a call of OpenSSL for each entry, most of the
 * time would go into the calls and their garbage.
 *
 * Gain: a chain of 256 entries is 1.8 times as fast. Test: test/pools/entry-chain.test.ts
 */
import type { ChainRows } from "../wire/chain.ts";
import { wasmBytes } from "./wasm-bytes.ts";

type Exports = {
  readonly memory: WebAssembly.Memory;
  /** Most entries in one call of `chain`. */
  readonly countMax: () => number;
  readonly previousStart: () => number;
  readonly termsStart: () => number;
  readonly leavesStart: () => number;
  readonly hashesStart: () => number;
  readonly chain: (count: number, first: number) => void;
};

/** Creates a function with its own memory; each thread needs one. It computes the same as `rowChainer` of wire/chain.ts. */
export function createEntryChain(): ChainRows {
  const instance = new WebAssembly.Instance(new WebAssembly.Module(wasmBytes("entry-chain")), {});
  const wasm = instance.exports as unknown as Exports;
  const countMax = wasm.countMax();
  // These views stay valid because the memory never grows.
  const { buffer } = wasm.memory;
  const before = new Uint8Array(buffer, wasm.previousStart(), 32);
  const termsIn = new Float64Array(buffer, wasm.termsStart(), countMax);
  const leavesIn = new Uint8Array(buffer, wasm.leavesStart(), countMax * 32);
  const hashesOut = new Uint8Array(buffer, wasm.hashesStart(), countMax * 32);
  return (previous, first, terms, leaves) => {
    const hashes = new Uint8Array(terms.length * 32);
    before.set(previous);
    for (let from = 0; from < terms.length; from += countMax) {
      const to = Math.min(from + countMax, terms.length);
      termsIn.set(terms.subarray(from, to));
      leavesIn.set(leaves.subarray(from * 32, to * 32));
      wasm.chain(to - from, first + from);
      const made = hashesOut.subarray(0, (to - from) * 32);
      hashes.set(made, from * 32);
      before.set(made.subarray(-32));
    }
    return hashes;
  };
}
