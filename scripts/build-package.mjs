/**
 * Compiles what the package contains into dist/: Node.js strips no types below node_modules. npm runs this after an
 * install in a checkout, before `npm pack`, and for an install from a git URL; in plain JavaScript, for the Node.js that npm runs on.
 */
import { execFileSync } from "node:child_process";
import { chmodSync, cpSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

process.chdir(join(dirname(fileURLToPath(import.meta.url)), ".."));
rmSync("dist", { recursive: true, force: true });
const tsc = join(dirname(createRequire(import.meta.url).resolve("typescript/package.json")), "bin", "tsc");
const compile = (...flags) => execFileSync(process.execPath, [tsc, ...flags], { stdio: "inherit" });
// `npm run types` checks the types; the output is the same without, in a third of the time.
compile("-p", "tsconfig.build.json", "--noCheck");

// No program imports the benchmarks.
for (const file of readdirSync(join("dist", "bench"), { recursive: true }))
  if (file.endsWith(".d.ts")) rmSync(join("dist", "bench", file));

const { browserFiles, bundle } = await import("../dist/gateway/console-bundle.js");
mkdirSync(join("dist", "browser"));
for (const name of browserFiles) writeFileSync(join("dist", "browser", name), await bundle(process.cwd(), name));

// Files that are read at run time, next to the code that reads them.
const data = readdirSync("hopper", { recursive: true }).filter((file) => file.endsWith(".hop"));
const others = [
  join("pools", "ed25519-batch.wasm"),
  join("pools", "entry-chain.wasm"),
  join("cluster", "ops", "dashboards"),
  join("bench", "bounds.json"),
  join("bench", "harness", "accounts.hop"),
];
for (const file of [...data.map((one) => join("hopper", one)), ...others]) {
  cpSync(file, join("dist", file), { recursive: true });
}
chmodSync(join("dist", "cli", "juno.js"), 0o755);
// For scripts/install.sh: these are the packages that were installed.
if (existsSync("node_modules")) cpSync("package-lock.json", join("node_modules", ".juno-installed"));
