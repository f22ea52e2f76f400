/**
 * Joins the modules of each entry into a few, with source maps. A node loads up to 1,300 modules, which takes longer than most tests
 * use it.
 */
import { readFile, rm, writeFile } from "node:fs/promises";
import { createRequire, isBuiltin } from "node:module";
import { dirname, extname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type Plugin, transform } from "esbuild";
import { type Mutant, mutated } from "../mutants/mutant.ts";
import { bundles, folder } from "./bundled.cjs";

/** Other packages are rarely loaded. */
const bundledPackages = /^(@bufbuild\/protobuf|@noble\/|@stricli\/|comlink|pino$|piscina|smol-toml|sodium-native|zod)/;

const root = join(import.meta.dirname, "../..");
const require = createRequire(import.meta.url);

/** Modules find files and threads from their own place, so each one keeps the place that it has in the checkout. */
async function inItsPlace(source: string, path: string): Promise<string> {
  const place = {
    "import.meta.url": pathToFileURL(path).href,
    "import.meta.filename": path,
    "import.meta.dirname": dirname(path),
    "import.meta.main": false,
    __dirname: dirname(path),
  };
  if (!Object.keys(place).some((name) => source.includes(name))) return source;
  const define = Object.fromEntries(Object.entries(place).map(([name, value]) => [name, JSON.stringify(value)]));
  return (await transform(source, { loader: loaderOf(path), define, sourcefile: path, sourcemap: "inline" })).code;
}

const loaderOf = (path: string): "ts" | "js" => (extname(path) === ".ts" ? "ts" : "js");

const asInTheCheckout = (mutants: readonly Mutant[]): Plugin => ({
  name: "as in the checkout",
  setup: ({ onLoad, onResolve }) => {
    onLoad({ filter: /\.ts$|\/(piscina|pino|thread-stream)\/.*\.js$/ }, async ({ path }) => {
      const own = mutants.filter(({ file }) => join(root, file) === path);
      const source = own.reduce((text, mutant) => mutated(mutant, text), await readFile(path, "utf8"));
      return { loader: loaderOf(path), contents: await inItsPlace(source, path) };
    });
    // The search for this machine's add-on takes longer than loading it.
    onLoad({ filter: /\/sodium-native\/binding\.js$/ }, ({ path }) => {
      const binding: unknown = require(path);
      const file = Object.values(require.cache).find((one) => one?.exports === binding && one?.id.endsWith(".node"));
      return file && { contents: `module.exports = require(${JSON.stringify(file.id)});` };
    });
    onResolve({ filter: /^[^./]|\.node$/ }, ({ path, importer }) => {
      const isOfPackage = importer.includes("/node_modules/") && !/\.node$|^@napi-rs\//.test(path);
      return !isBuiltin(path) && (bundledPackages.test(path) || isOfPackage) ? undefined : { path, external: true };
    });
  },
});

/** Writes NAME.mjs into a folder below node_modules, where it finds its packages. What the entry imports later is loaded later. */
async function writeBundle(entry: string, outdir: string, mutants: readonly Mutant[] = []): Promise<void> {
  await build({
    entryPoints: [entry],
    outdir,
    outExtension: { ".js": ".mjs" },
    bundle: true,
    splitting: true,
    format: "esm",
    platform: "node",
    sourcemap: "linked",
    sourcesContent: false,
    // Bundled packages of CommonJS require Node's own modules.
    banner: { js: 'const require = process.getBuiltinModule("module").createRequire(import.meta.url);' },
    plugins: [asInTheCheckout(mutants)],
  });
}

/** Bundles the actors' thread with broken rules. Returns a module for `importing`, with which a node uses that bundle. */
export async function writeMutatedActors(mutants: readonly Mutant[]): Promise<URL> {
  const into = join(folder, mutants.map(({ name }) => name).join("+"));
  await writeBundle(join(root, "cluster/threads/actor-thread.ts"), into, mutants);
  const url = pathToFileURL(join(into, "actor-thread.mjs")).href;
  const found = JSON.stringify({ url, format: "module", shortCircuit: true });
  const resolve = `(name, context, next) => name.endsWith("/actor-thread.ts") ? ${found} : next(name, context)`;
  const hook = join(into, "hook.cjs");
  await writeFile(hook, `require("node:module").registerHooks({ resolve: ${resolve} });\n`);
  return pathToFileURL(hook);
}

export async function writeBundles(): Promise<void> {
  await rm(folder, { recursive: true, force: true });
  await Promise.all(bundles.map(({ entry }) => writeBundle(entry, folder)));
}
