/** The package as people install it: packed, and unpacked into an empty folder with the packages that it depends on, and no others. */
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { canCopyCheckout, commitFolder } from "../e2e/copy-checkout.ts";

const checkout = fileURLToPath(new URL("../..", import.meta.url));

export type InstalledPackage = {
  /** Where a program would stand that uses the package. */
  readonly folder: string;
  /** The package's own folder in it. */
  readonly own: string;
  /** Of the checkout that was packed; `unknown` without git. */
  readonly commit: string;
  readonly remove: () => void;
};

export function installPackage(): InstalledPackage {
  const folder = mkdtempSync(join(tmpdir(), "juno-package-"));
  // As the pages say. It writes "type": "commonjs", under which .js and .ts files are no ES modules.
  execFileSync("npm", ["init", "--yes"], { cwd: folder, stdio: "ignore" });
  const copy = join(folder, "checkout");
  copyCheckout(copy);
  const commit = canCopyCheckout ? commitFolder(copy) : "unknown";
  const run = (command: string, args: readonly string[]) =>
    execFileSync(command, args, { cwd: copy, encoding: "utf8", stdio: ["ignore", "pipe", "pipe"] });
  // Packing builds the package: what is tested is the sources as they are now.
  const packed = run("npm", ["pack", "--silent", "--pack-destination", folder]).trim().split("\n").at(-1) ?? "";
  const modules = join(folder, "node_modules");
  const own = join(modules, "juno-bft");
  mkdirSync(own, { recursive: true });
  run("tar", ["-xzf", join(folder, packed), "-C", own, "--strip-components=1"]);
  rmSync(copy, { recursive: true });
  for (const name of dependencies()) linkPackage(folder, name);
  return { folder, own, commit, remove: () => rmSync(folder, { recursive: true, force: true }) };
}

/** Packing deletes and writes dist/, while other tests may use it or pack too. So each test packs a copy of its own. */
function copyCheckout(copy: string): void {
  const { include } = JSON.parse(readFileSync(join(checkout, "tsconfig.json"), "utf8"));
  const sources = [...include.filter((name: string) => name !== "test"), "docs", "examples"];
  // In a worktree, .git is a file. With it, git would take the copy for that worktree, and commit to its branch.
  const files = readdirSync(checkout, { withFileTypes: true }).filter(
    (entry) => entry.isFile() && entry.name !== ".git",
  );
  // The bundler follows links, and refuses code from outside the checkout.
  const bundled = [
    ...dependencies(),
    ...["eventsource-parser", "preact", "uplot"].map((name) => `node_modules/${name}`),
  ];
  for (const name of [...sources, ...files.map(({ name }) => name), ...bundled])
    cpSync(join(checkout, name), join(copy, name), { recursive: true });
  for (const tool of ["esbuild", "typescript", "@types/node"]) linkPackage(copy, `node_modules/${tool}`);
}

/** Installs one of the checkout's packages, such as `node_modules/zod`. */
export function linkPackage(folder: string, name: string): void {
  mkdirSync(dirname(join(folder, name)), { recursive: true });
  symlinkSync(join(checkout, name), join(folder, name));
}

/** What `npm install` brings with the package, by the lockfile. */
function dependencies(): string[] {
  const { packages } = JSON.parse(readFileSync(join(checkout, "package-lock.json"), "utf8"));
  return Object.entries(packages as Record<string, { dev?: boolean; optional?: boolean; devOptional?: boolean }>)
    .filter(([name, { dev, optional, devOptional }]) => name !== "" && !(dev || optional || devOptional))
    .map(([name]) => name)
    .filter((name) => !name.slice("node_modules/".length).includes("/node_modules/"));
}
