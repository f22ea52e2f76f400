/**
 * Adapts the tarball that `npm pack` has just written to life outside a checkout. npm packs files as they are, but the pages link to
 * sources and tests, and package.json names scripts, that the package does not have. The checkout stays untouched.
 */
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative, resolve } from "node:path";

const { INIT_CWD = ".", npm_config_pack_destination = ".", npm_config_dry_run, npm_execpath } = process.env;
if (npm_config_dry_run === "true") process.exit(0);

const { scripts, devDependencies, allowScripts, ...manifest } = JSON.parse(readFileSync("package.json", "utf8"));
const destination = resolve(INIT_CWD, npm_config_pack_destination);
const root = mkdtempSync(join(tmpdir(), "juno-pack-"));
try {
  const tarball = join(destination, `${manifest.name}-${manifest.version}.tgz`);
  execFileSync("tar", ["-xzf", tarball, "-C", root, "--strip-components=1"]);
  writeFileSync(join(root, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`);
  for (const page of readdirSync(root, { recursive: true }).filter((file) => file.endsWith(".md")))
    writeFileSync(join(root, page), withPackedLinks(page));
  execFileSync(process.execPath, [npm_execpath, "pack", "--silent", "--pack-destination", destination], { cwd: root });
  console.error("The tarball was packed again for use outside a checkout: npm's checksums are of the first one.");
} finally {
  rmSync(root, { recursive: true });
}

/** A link to a source leads to its compiled file. Any other link that leaves the package becomes its text. */
function withPackedLinks(page) {
  const codeOrLink = /^```[\s\S]*?^```|`[^`\n]*`|!?\[((?:[^[\]]|\[[^\]]*\])*)\]\(([^)#:\s]+)(#[^)\s]*)?\)/gm;
  return readFileSync(join(root, page), "utf8").replace(codeOrLink, (whole, text, path) => {
    if (path === undefined) return whole;
    const target = join(dirname(page), path);
    if (existsSync(join(root, target))) return whole;
    const compiled = join("dist", target.replace(/\.ts$/, ".js"));
    return existsSync(join(root, compiled)) ? `[${text}](${relative(dirname(page), compiled)})` : text;
  });
}
