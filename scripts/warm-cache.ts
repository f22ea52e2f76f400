/**
 * Writes the tests' bundles, and fills Node's compile cache with every TypeScript file, but runs none. Otherwise each
 * test file would load the type stripper for its own source, and so would every node until one has ended in order.
 */
import { globSync } from "node:fs";
import { enableCompileCache } from "node:module";
import { writeBundles } from "../test/loading/bundle.ts";
import { searchSeed } from "../test/search-size.ts";

const root = new URL("..", import.meta.url);
// The folder of ava.config.js.
enableCompileCache(process.env.NODE_COMPILE_CACHE ?? "node_modules/.cache/compiled");
await import("../pools/sodium.ts").catch(() => {
  console.error(
    "The tests need sodium-native, which cannot be loaded here (on Linux it needs glibc 2.33). Juno itself runs without it.",
  );
  process.exit(1);
});
await writeBundles();
const files = globSync(
  [
    "{actors,bench,cli,client,cluster,config,consensus,deals,gateway,hopper,ledger,pools,sdk,state-machine,test,transport,wire}/**/*.ts",
    "node_modules/.cache/bundled/*.mjs",
  ],
  {
    cwd: root,
    exclude: ["pools/wasm/**", "gateway/console/**", "**/*.d.ts"],
  },
);
const imports = files.map((file) => `import "${new URL(file, root)}";`);
// The missing export stops the import after all modules are compiled, and before any of them runs.
const source = `${imports.join("")} import { missing } from "node:os";`;
await import(`data:text/javascript,${encodeURIComponent(source)}`).catch((error: Error) => {
  if (!error.message.includes("'missing'")) throw error;
});
console.log(`Seed of all searches: ${searchSeed}. JUNO_SEED draws other cases.`);
