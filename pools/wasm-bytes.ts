/** The WebAssembly modules. In the package, scripts/package/write-dist.ts puts their bytes into this file, so that bundlers keep them. */
import { readFileSync } from "node:fs";

export function wasmBytes(name: "ed25519-batch" | "entry-chain" | "erasure-code"): Uint8Array<ArrayBuffer> {
  return readFileSync(new URL(`./${name}.wasm`, import.meta.url));
}
