/**
 * Compiles what the package contains into dist/: Node.js strips no types below node_modules. npm runs this after an
 * install in a checkout, before `npm pack`, and for an install from a git URL; in plain JavaScript, for the Node.js that npm runs on.
 */
import { execFileSync } from "node:child_process";
import { chmodSync, cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

process.chdir(join(dirname(fileURLToPath(import.meta.url)), ".."));
rmSync("dist", { recursive: true, force: true });
const tsc = join(dirname(createRequire(import.meta.url).resolve("typescript/package.json")), "bin", "tsc");
const compile = (...flags) => execFileSync(process.execPath, [tsc, ...flags], { stdio: "inherit" });
// `npm run types` checks the types; the output is the same without, in a third of the time.
compile("-p", "tsconfig.build.json", "--noCheck");

// Programs need only the declarations that the exports lead to.
const { exports } = JSON.parse(readFileSync("package.json", "utf8"));
const declared = new Set(Object.values(exports).flatMap(({ types }) => (types === undefined ? [] : [join(types)])));
for (const file of declared)
  for (const [, path] of readFileSync(file, "utf8")
    .replace(/\/\*.*?\*\//gs, "")
    .matchAll(/(?:from |import[ (])"(\.[^"]*)\.[jt]s"/g))
    declared.add(join(dirname(file), `${path}.d.ts`));
for (const file of readdirSync("dist", { recursive: true }))
  if (file.endsWith(".d.ts") && !declared.has(join("dist", file))) rmSync(join("dist", file));

// A bundler follows imports, and would leave files next to the code behind.
const modules = readdirSync("pools")
  .filter((file) => file.endsWith(".wasm"))
  .map((file) => [file.slice(0, -".wasm".length), readFileSync(join("pools", file), "base64")]);
writeFileSync(
  join("dist", "pools", "wasm-bytes.js"),
  `const modules = ${JSON.stringify(Object.fromEntries(modules))};
export const wasmBytes = (name) => Buffer.from(modules[name], "base64");\n`,
);

const { browserFiles, bundle } = await import("../dist/gateway/console-bundle.js");
mkdirSync(join("dist", "browser"));
for (const name of browserFiles) writeFileSync(join("dist", "browser", name), await bundle(process.cwd(), name));

// Files that are read at run time, next to the code that reads them.
const data = readdirSync("hopper", { recursive: true }).filter((file) => file.endsWith(".hop"));
const others = [
  join("cluster", "ops", "dashboards"),
  join("bench", "bounds.json"),
  join("bench", "harness", "accounts.hop"),
  join("bench", "harness", "orders.hop"),
];
for (const file of [...data.map((one) => join("hopper", one)), ...others]) {
  cpSync(file, join("dist", file), { recursive: true });
}
chmodSync(join("dist", "cli", "juno.js"), 0o755);
// For scripts/install.sh: these are the packages that were installed.
if (existsSync("node_modules")) cpSync("package-lock.json", join("node_modules", ".juno-installed"));
