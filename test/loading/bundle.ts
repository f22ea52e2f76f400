/** Joins the modules of each entry into one script. A node loads up to 1,300 modules, which takes longer than most tests use it. */
import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { createRequire, isBuiltin } from "node:module";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { setFlagsFromString } from "node:v8";
import { Script } from "node:vm";
import { build, type Plugin } from "esbuild";
import { type Mutant, mutated } from "../mutants/mutant.ts";
import { type Bundle, bundles, codeFileOf, folder, serverFlags } from "./bundled.cjs";

/** Other packages are rarely loaded. */
const bundledPackages = /^(@bufbuild\/protobuf|@noble\/|@stricli\/|comlink|pino$|piscina|smol-toml|sodium-native|zod)/;

const root = join(import.meta.dirname, "../..");
const require = createRequire(import.meta.url);

const asInTheCheckout = (mutants: readonly Mutant[]): Plugin => ({
  name: "as in the checkout",
  setup: ({ onLoad, onResolve }) => {
    // Files and threads are found from each module's own place.
    onLoad({ filter: /\.ts$/ }, async ({ path }) => {
      const meta = { url: pathToFileURL(path).href, filename: path, dirname: dirname(path) };
      const own = mutants.filter(({ file }) => join(root, file) === path);
      const source = own.reduce((text, mutant) => mutated(mutant, text), await readFile(path, "utf8"));
      return { loader: "ts", contents: source.replaceAll("import.meta.", `(${JSON.stringify(meta)}).`) };
    });
    onLoad({ filter: /\/(piscina|pino|thread-stream)\/.*\.js$/ }, async ({ path }) => ({
      contents: (await readFile(path, "utf8")).replaceAll("__dirname", JSON.stringify(dirname(path))),
    }));
    // The search for this machine's add-on takes longer than loading it.
    onLoad({ filter: /\/sodium-native\/binding\.js$/ }, ({ path }) => {
      const binding: unknown = require(path);
      const file = Object.values(require.cache).find((one) => one?.exports === binding && one?.id.endsWith(".node"));
      return file && { contents: `module.exports = require(${JSON.stringify(file.id)});` };
    });
    // A bundle's imports load at once; `require` loads when the importing module runs.
    onResolve({ filter: /^[^./]|\.node$/ }, ({ path, kind, importer }) => {
      if (kind === "entry-point") return undefined;
      const isOfPackage = importer.includes("/node_modules/") && !/\.node$|^@napi-rs\//.test(path);
      if (!isBuiltin(path) && (bundledPackages.test(path) || isOfPackage)) return undefined;
      return kind === "import-statement" ? { path, namespace: "required" } : { path, external: true };
    });
    onLoad({ filter: /./, namespace: "required" }, ({ path }) => ({
      contents: `module.exports = require("${path}");`,
    }));
  },
});

/** The module as the function that run-script.cjs calls. V8 keeps and scans a text of ASCII in half the time. */
function scriptOf(module: string): string {
  const body = module
    .replace(/^#!.*/, "")
    .replace(/^export (?:default )?(\{[\w\s,]*\}|\w+\(\));$/m, "module.exports = $1;")
    .replaceAll("await import(", "await importOutsideBundle(")
    .replaceAll(/[^\0-\x7f]/g, (letter) => `\\u${letter.charCodeAt(0).toString(16).padStart(4, "0")}`);
  return `(async function (require, importOutsideBundle, module) { "use strict"; ${body}\n})`;
}

/** Compiles all functions. Node's compile cache has the top level only, and each thread would compile the rest. */
function compileAll(source: string, filename: string): Script {
  setFlagsFromString("--no-lazy");
  const script = new Script(source, { filename });
  setFlagsFromString("--lazy");
  return script;
}

/** Returns the script. */
async function writeBundle({ entry, script, starter }: Bundle, mutants: readonly Mutant[] = []): Promise<string> {
  const options = { bundle: true, format: "esm", platform: "node", write: false } as const;
  const { outputFiles } = await build({ ...options, plugins: [asInTheCheckout(mutants)], entryPoints: [entry] });
  const source = scriptOf(outputFiles[0]?.text ?? "");
  await writeFile(script, source);
  const runner = JSON.stringify(require.resolve("./run-script.cjs"));
  await writeFile(starter, `require(${runner})(${JSON.stringify(script)}, require, (name) => import(name), module);\n`);
  return source;
}

/** Bundles the actors' thread with broken rules. Returns a file for `--require` with which a node uses that bundle. */
export async function writeMutatedActors(mutants: readonly Mutant[]): Promise<string> {
  // Below node_modules, where the bundle finds its packages.
  const into = join(folder, mutants.map(({ name }) => name).join("+"));
  await mkdir(into, { recursive: true });
  const entry = join(root, "cluster/threads/actor-thread.ts");
  const [script, starter, hook] = [join(into, "actors.js"), join(into, "actors.cjs"), join(into, "hook.cjs")];
  await writeBundle({ entry, script, starter }, mutants);
  const found = JSON.stringify({ url: pathToFileURL(starter).href, format: "commonjs", shortCircuit: true });
  const resolve = `(name, context, next) => name.endsWith("/actor-thread.ts") ? ${found} : next(name, context)`;
  await writeFile(hook, `require("node:module").registerHooks({ resolve: ${resolve} });\n`);
  return hook;
}

/** Changes the flags of V8 in this process, so it has to be its last job. */
export async function writeBundles(): Promise<void> {
  await rm(folder, { recursive: true, force: true });
  await mkdir(folder, { recursive: true });
  const sources = await Promise.all(bundles.map((bundle) => writeBundle(bundle)));
  const scripts = bundles.map(({ script }, i) => [script, compileAll(sources[i] ?? "", script)] as const);
  for (const hasServerFlags of [false, true]) {
    if (hasServerFlags) setFlagsFromString(serverFlags);
    // The code is marked with the flags that hold when it is serialized.
    for (const [file, script] of scripts) await writeFile(codeFileOf(file, hasServerFlags), script.createCachedData());
  }
}
