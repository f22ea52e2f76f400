/**
 * Builds what the package contains into dist/: Node.js strips no types below node_modules. npm runs this after an install in a checkout,
 * before `npm pack`, and for an install from a git URL. The Node.js that npm runs on may know no TypeScript, so this compiles the builder.
 */
import { cpSync } from "node:fs";
import { fileURLToPath, pathToFileURL } from "node:url";

const root = fileURLToPath(new URL("..", import.meta.url));
process.chdir(root);
const { build } = await import("esbuild").catch((error) => {
  if (error.code !== "ERR_MODULE_NOT_FOUND") throw error;
  console.error("Juno's packages are not installed. Run ./scripts/install.sh, and then this command again.");
  process.exit(1);
});
const outfile = "node_modules/.cache/write-dist.mjs";
const entryPoints = ["scripts/package/write-dist.ts"];
await build({ absWorkingDir: root, entryPoints, outfile, bundle: true, format: "esm", packages: "external" });
const { writeDist } = await import(pathToFileURL(outfile).href);
await writeDist();
// For scripts/install.sh: these are the packages that were installed.
cpSync("package-lock.json", "node_modules/.juno-installed");
