/**
 * Writes the package's dist/, from the checkout in the current folder. The code is in dist/bundles. Each module that is started or
 * imported by its path has a short file in its usual place, such as dist/cli/juno.js, which loads its bundle.
 */
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { type Metafile, transform } from "esbuild";
import { builtRevisionOf, revisionFile } from "../../bench/testbed/revision-of.ts";
import { browserFiles, bundle, licenceNotices } from "../../gateway/console-bundle.ts";
import { bundleModules, bundleName, filesIn, threadEntries, withSlashes } from "./bundle-modules.ts";
import { linesOnly } from "./lines-only.ts";

const outdir = "dist/bundles";
const exported = ["client/index.ts", "sdk/index.ts", "cluster/index.ts"];
/** Users' programs import these: the exports, and the modules that the pages name by their paths. */
const libraries = [
  ...exported,
  "client/client.ts",
  "config/client-config.ts",
  "config/identity.ts",
  "state-machine/outcome-bytes.ts",
];

const read = (file: string): string => readFileSync(file, "utf8");

function write(file: string, text: string): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text, { mode: text.startsWith("#!") ? 0o755 : 0o644 });
}

/** npm packs no folder with the name node_modules. */
function placeOf(module: string): string {
  if (module.startsWith(".."))
    throw new Error(`${module} is outside this checkout; replace the link that leads there with a copy`);
  return resolve("dist", module.replace(/\.ts$/, ".js").replace("node_modules", "packages"));
}

export async function writeDist(): Promise<void> {
  rmSync("dist", { recursive: true, force: true });
  writeDeclarations();
  await writeCode();
  for (const name of browserFiles) write(join("dist/browser", name), await bundle(process.cwd(), name));
  write(join("dist", revisionFile), JSON.stringify(builtRevisionOf(process.cwd(), process.env)));
  // These files are read at run time.
  const assets = ["cluster/ops/dashboards", "cluster/ops/export/juno-README.md", "bench/bounds.json"];
  for (const file of [...filesIn(".", ["hopper", "bench"], /\.hop$/), ...assets])
    cpSync(file, join("dist", file), { recursive: true });
}

/** Programs need only the declarations that the exports lead to. */
function writeDeclarations(): void {
  // `npm run types` checks the types; the output is the same without, in a third of the time.
  const tsc = ["node_modules/typescript/bin/tsc", "-p", "tsconfig.build.json", "--noCheck"];
  execFileSync(process.execPath, tsc, { stdio: "inherit" });
  const declared = new Set(exported.map((module) => join("dist", module.replace(/\.ts$/, ".d.ts"))));
  for (const file of declared) {
    const code = read(file).replace(/\/\*.*?\*\//gs, "");
    for (const [, path] of code.matchAll(/(?:from |import[ (])"(\.[^"]*)\.[jt]s"/g))
      declared.add(join(dirname(file), `${path}.d.ts`));
  }
  for (const file of filesIn(".", ["dist"], /\.d\.ts$/)) if (!declared.has(join(file))) rmSync(file);
}

async function writeCode(): Promise<void> {
  const root = process.cwd();
  const entries = [...new Set(["cli/juno.ts", ...libraries, ...threadEntries(root), ...benchEntries()])];
  const edit = (module: string, source: string) => (module === "pools/wasm-bytes.ts" ? embeddedWasm() : source);
  // Short names, since imports repeat them some 15,000 times.
  const metafile = await bundleModules(entries, { root, outdir: resolve(outdir), placeOf, edit, chunkNames: "[hash]" });
  for (const file of Object.keys(metafile.outputs).filter((name) => name.endsWith(".map"))) {
    const { version, sources, mappings } = JSON.parse(read(file));
    write(file, JSON.stringify({ version, sources, names: [], mappings: linesOnly(mappings) }));
  }
  write(join(outdir, "LICENSES.txt"), await licenceNotices(root, Object.keys(metafile.inputs)));
  write(join(outdir, "prelude.mjs"), (await transform(read("scripts/package/prelude.ts"), { loader: "ts" })).code);
  for (const entry of entries) write(placeOf(entry), loaderOf(entry, metafile));
}

/** Benchmarks name the modules that they start in calls of `moduleFile`. */
function benchEntries(): string[] {
  const calls = filesIn(".", ["bench"], /\.ts$/).flatMap((file) => [...read(file).matchAll(/moduleFile\(\s*"(.+?)"/g)]);
  return ["bench/verbs/run-bench.ts", ...calls.map(([, name]) => `${name}.ts`)];
}

/** A user's bundler follows imports, and would leave files next to the code behind. */
function embeddedWasm(): string {
  const modules = filesIn(".", ["pools"], /\.wasm$/).map((file) => [file, readFileSync(file, "base64")]);
  return `const modules = ${JSON.stringify(Object.fromEntries(modules))};
export const wasmBytes = (name) => Buffer.from(modules["pools/" + name + ".wasm"], "base64");`;
}

function loaderOf(entry: string, { outputs }: Metafile): string {
  const pathTo = (name: string) => JSON.stringify(withSlashes(relative(dirname(placeOf(entry)), join(outdir, name))));
  const names = outputs[`${outdir}/${bundleName(entry)}`]?.exports ?? [];
  const code = pathTo(bundleName(entry));
  const reexport = `export { ${names.join(", ")} } from ${code};\n`;
  // The prelude changes the whole thread, which a library must not do.
  if (libraries.includes(entry)) return reexport;
  const prelude = `${/^#!.*\n/.exec(read(entry))?.[0] ?? ""}import ${pathTo("prelude.mjs")};\n`;
  // Node compiles static imports before the prelude can enable the cache.
  const isStart = names.length === 0 || entry.startsWith("node_modules/");
  return prelude + (isStart ? `await import(${code});\n` : reexport);
}
