import { execFile } from "node:child_process";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import test from "ava";

const root = join(import.meta.dirname, "../..");
const compiler = join(dirname(createRequire(import.meta.url).resolve("assemblyscript/package.json")), "bin/asc.js");
/** The compiler restarts itself without the first flag. It is WebAssembly in part, and ends before optimising that pays off. */
const nodeFlags = ["--enable-source-maps", "--liftoff-only"];

for (const [config, file] of [
  ["asconfig.json", "ed25519-batch.wasm"],
  ["chain.json", "entry-chain.wasm"],
  ["erasure.json", "erasure-code.wasm"],
] as const) {
  test(`the checked-in ${file} is what its source compiles to`, async (t) => {
    const folder = await mkdtemp(join(tmpdir(), "juno-wasm-"));
    try {
      const outFile = join(folder, file);
      const args = [...nodeFlags, compiler, "--config", join("pools/wasm", config), "--outFile", outFile];
      const { stderr } = await promisify(execFile)(process.execPath, args, { cwd: root });
      t.is(stderr, "");
      const [built, kept] = await Promise.all([readFile(outFile), readFile(join(root, "pools", file))]);
      t.true(built.equals(kept), "npm run wasm, and commit what it writes");
    } finally {
      await rm(folder, { recursive: true });
    }
  });
}
