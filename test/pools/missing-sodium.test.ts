import { execFile } from "node:child_process";
import { promisify } from "node:util";
import test from "ava";
import { temporaryFolder } from "../cli/juno-process.ts";
import { withoutAddon } from "./without-addon.ts";

const folder = temporaryFolder();
let env: NodeJS.ProcessEnv;

test.before(() => {
  env = { ...process.env, ...withoutAddon(folder.path) };
});
test.after.always(folder.remove);

const expected = 'sodium-native cannot be loaded here \\(.+\\); choose engine = "simd" or "openssl"';

/** Runs a program on a machine where sodium-native does not load, and returns what it prints. */
async function printed(program: string, flags: readonly string[] = []): Promise<string> {
  const pools = new URL("../../pools/", import.meta.url).href;
  const source = `const pools = ${JSON.stringify(pools)};\n${program}`;
  const args = [...flags, "--eval", source];
  return (await promisify(execFile)(process.execPath, args, { env })).stdout.trim();
}

test("a signer and an engine do without it, whether they load together or in turn", async (t) => {
  for (const order of ["loadCurve(), loadEngine('simd')", "await loadCurve(), loadEngine('simd')"]) {
    const output = await printed(`
      const { loadEngine } = await import(pools + "engine.ts");
      const { loadCurve, nobleCurve } = await import(pools + "salted-signer.ts");
      const [curve, engine] = await Promise.all([${order}]);
      console.log(curve === nobleCurve, engine.name, (await loadCurve()) === nobleCurve);
    `);
    t.is(output, "true simd true");
  }
});

test("an engine that cannot be loaded says in one line what to do, and the others run", async (t) => {
  const output = await printed(`
    const { loadEngine } = await import(pools + "engine.ts");
    await loadEngine("sodium").catch((error) => console.log(error.message));
    const engine = await loadEngine("openssl");
    console.log(engine.verify(new Uint8Array(64), new Uint8Array(0), new Uint8Array(32)));
  `);
  // y = 0 as key and R, S = 0: of small order, so valid.
  t.regex(output, new RegExp(`^${expected}\ntrue$`));
});

test("the pool does not start then, says the same, and leaves nothing that keeps the process", async (t) => {
  const output = await printed(`
    const { startPiscinaVerifier } = await import(pools + "piscina-verifier.ts");
    const config = { engine: "sodium", threads: 2, name: "t/missing" };
    await startPiscinaVerifier(config).catch((error) => console.log(error.message));
  `);
  t.regex(output, new RegExp(`^${expected}$`));
});

test("a pool that is never closed does not keep the process either", async (t) => {
  const output = await printed(`
    const { startPiscinaVerifier } = await import(pools + "piscina-verifier.ts");
    const pool = await startPiscinaVerifier({ engine: "openssl", threads: 1, name: "t/open" });
    console.log(pool.stats().threads);
  `);
  t.is(output, "1");
});

test("the simd engine does without it: openssl signs, and batches are its own", async (t) => {
  const output = await printed(`
    const { startPiscinaVerifier } = await import(pools + "piscina-verifier.ts");
    const { loadEngine } = await import(pools + "engine.ts");
    const { generateKeyPair } = await import(pools + "public-key.ts");
    const { SignatureBatchBuilder } = await import(pools + "signature-batch-builder.ts");
    const engine = await loadEngine("simd");
    const { publicKey, secretSeed } = generateKeyPair();
    const builder = new SignatureBatchBuilder();
    for (const message of ["one", "two", "three", "four", "five"]) {
      const signature = engine.sign(Buffer.from(message), secretSeed);
      const at = builder.addSource(Buffer.concat([signature, Buffer.from(message === "two" ? "2" : message)]));
      builder.addCheck(at + 64, at + 64 + (message === "two" ? 1 : message.length), at, publicKey);
    }
    const pool = await startPiscinaVerifier({ engine: "simd", threads: 1, name: "t/simd" });
    console.log((await pool.verify(builder.build().batch)).valid.join(" "));
    await pool.close();
  `);
  t.is(output, "1 0 1 1 1");
});

test("where WebAssembly cannot run the simd engine, one line says what to do", async (t) => {
  const output = await printed(`
    const { loadEngine } = await import(pools + "engine.ts");
    // Node strips types by WebAssembly itself, so this comes after what the engine imports.
    await loadEngine("openssl");
    await import(pools + "simd.ts");
    globalThis.WebAssembly.Module = function () {
      throw new Error("no such instruction\\nwith a second line");
    };
    await loadEngine("simd").catch((error) => console.log(error.message));
  `);
  t.is(
    output,
    `this machine does not support WebAssembly's relaxed SIMD (no such instruction); choose engine = "sodium"`,
  );
});

test("the simd engine is right on a processor that rounds twice, too", async (t) => {
  const program = `
    const { loadEngine } = await import(pools + "engine.ts");
    const { generateKeyPair } = await import(pools + "public-key.ts");
    const engine = await loadEngine("simd");
    const { publicKey, secretSeed } = generateKeyPair();
    const [message, other] = [Buffer.from("one"), Buffer.from("two")];
    const signature = engine.sign(message, secretSeed);
    console.log(engine.name, engine.verify(signature, message, publicKey), engine.verify(signature, other, publicKey));
  `;
  t.is(await printed(program, ["--no-enable-fma3"]), "simd true false");
});
