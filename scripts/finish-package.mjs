/**
 * Adapts the package to life outside a checkout. npm packs files as they are, but the pages link to sources and tests, and package.json
 * names scripts, that the package does not have. It changes the tarball that `npm pack` has just written, or the temporary clone of an
 * install from a git URL, for which npm runs only `prepare`. A checkout stays untouched.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, posix, resolve } from "node:path";

const { env } = process;
const { scripts, devDependencies, allowScripts, ...manifest } = JSON.parse(readFileSync("package.json", "utf8"));
const isClone = env._PACOTE_NO_PREPARE_ !== undefined && basename(process.cwd()).startsWith("git-clone");

if (isClone) adapt(".", packedPaths);
else if (env.npm_lifecycle_event === "postpack" && env.npm_config_dry_run !== "true") packAgain();

function packAgain() {
  const destination = resolve(env.INIT_CWD ?? ".", env.npm_config_pack_destination ?? ".");
  const root = mkdtempSync(join(tmpdir(), "juno-pack-"));
  try {
    const tarball = join(destination, `${manifest.name}-${manifest.version}.tgz`);
    tar("-xzf", tarball, "-C", root, "--strip-components=1");
    adapt(root, () => tar("-tzf", tarball).match(/(?<=^package\/).+/gm));
    pack(root, "--pack-destination", destination);
    console.error("The tarball was packed again for use outside a checkout: npm's checksums are of the first one.");
  } finally {
    rmSync(root, { recursive: true });
  }
}

function pack(cwd, ...flags) {
  return execFileSync(process.execPath, [env.npm_execpath, "pack", "--silent", ...flags], { cwd, encoding: "utf8" });
}

function tar(...args) {
  return execFileSync("tar", args, { encoding: "utf8" });
}

function packedPaths() {
  const [{ files }] = Object.values(JSON.parse(pack(".", "--dry-run", "--json")));
  return files.map(({ path }) => path);
}

/** Calls `listPaths` once the scripts are removed, since npm would run them again. */
function adapt(root, listPaths) {
  writeFileSync(join(root, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`);
  const paths = listPaths();
  const isPacked = (target) => {
    const prefix = posix.join(target, "/");
    return paths.some((path) => `${path}/`.startsWith(prefix));
  };
  for (const page of paths.filter((path) => path.endsWith(".md")))
    writeFileSync(join(root, page), withPackedLinks(readFileSync(join(root, page), "utf8"), dirname(page), isPacked));
}

/** A link to a source leads to its declarations. Any other link that leaves the package becomes its text. */
function withPackedLinks(page, folder, isPacked) {
  const codeOrLink = /^```[\s\S]*?^```|`[^`\n]*`|!?\[((?:[^[\]]|\[[^\]]*\])*)\]\(([^)#:\s]+)(#[^)\s]*)?\)/gm;
  return page.replace(codeOrLink, (whole, text, path) => {
    if (path === undefined) return whole;
    const target = posix.join(folder, path);
    if (isPacked(target)) return whole;
    const declarations = posix.join("dist", target.replace(/\.ts$/, ".d.ts"));
    return isPacked(declarations) ? `[${text}](${posix.relative(folder, declarations)})` : text;
  });
}
