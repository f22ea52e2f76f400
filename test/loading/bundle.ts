/** Bundles the processes and threads that tests start, with the package's bundler. Each module keeps its place in the checkout. */
import { rm, writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { bundleModules, bundleName, threadEntries } from "../../scripts/package/bundle-modules.ts";
import { type Mutant, mutated } from "../mutants/mutant.ts";

const root = join(import.meta.dirname, "../..");
/** Below node_modules, where the bundles find their packages. */
const folder = join(root, "node_modules/.cache/bundled");
const require = createRequire(import.meta.url);

/** The search for this machine's add-on takes longer than loading it. */
function sodiumBinding(): string {
  require("sodium-native");
  const file = JSON.stringify(Object.keys(require.cache).find((one) => one.endsWith("sodium-native.node")));
  return `module.exports = process.getBuiltinModule("module").createRequire(${file})(${file});`;
}

/** Returns the bundle's URL. Size does not matter here, so an entry shares no files with others, and has fewer to load. */
async function writeBundle(entry: string, outdir: string, mutants: readonly Mutant[] = []): Promise<string> {
  const edit = (module: string, source: string) =>
    module.endsWith("/sodium-native/binding.js")
      ? sodiumBinding()
      : mutants.filter(({ file }) => file === module).reduce((text, mutant) => mutated(mutant, text), source);
  const placeOf = (module: string) => join(root, module);
  await bundleModules([entry], { root, outdir, placeOf, edit, morePackages: ["sodium-native", "zod"] });
  return pathToFileURL(join(outdir, bundleName(entry))).href;
}

/** Bundles the actors' thread with broken rules. Returns a module for `importing`, with which a node uses that bundle. */
export async function writeMutatedActors(mutants: readonly Mutant[]): Promise<URL> {
  const into = join(folder, mutants.map(({ name }) => name).join("+"));
  const url = await writeBundle("cluster/threads/actor-thread.ts", into, mutants);
  const found = JSON.stringify({ url, format: "module", shortCircuit: true });
  const resolve = `(name, context, next) => name.endsWith("/actor-thread.ts") ? ${found} : next(name, context)`;
  const hook = join(into, "hook.cjs");
  await writeFile(hook, `require("node:module").registerHooks({ resolve: ${resolve} });\n`);
  return pathToFileURL(hook);
}

/** Also writes the list of entries and their bundles, for use-bundles.cjs. */
export async function writeBundles(): Promise<void> {
  await rm(folder, { recursive: true, force: true });
  const bundles = ["cli/juno.ts", ...threadEntries(root)].map(async (entry) => ({
    entry: join(root, entry),
    url: await writeBundle(entry, folder),
  }));
  await writeFile(join(folder, "bundles.json"), JSON.stringify(await Promise.all(bundles)));
}
