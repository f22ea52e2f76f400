import { cpSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

/**
 * Imitates a machine for which sodium-native has no binary: the package is found, and throws while it loads. Returns the environment with
 * which all processes and threads use a copy of it in `folder`, without its binaries.
 */
export function withoutAddon(folder: string): Record<string, string> {
  const installed = dirname(fileURLToPath(import.meta.resolve("sodium-native")));
  const copy = join(folder, "sodium-native");
  cpSync(installed, copy, { recursive: true, filter: (path) => basename(path) !== "prebuilds" });
  symlinkSync(dirname(installed), join(copy, "node_modules"));
  const url = JSON.stringify(pathToFileURL(join(copy, "index.js")).href);
  const resolve = `(name, context, next) => next(name === "sodium-native" ? ${url} : name, context)`;
  const hook = join(folder, "without-addon.cjs");
  writeFileSync(hook, `require("node:module").registerHooks({ resolve: ${resolve} });\n`);
  // The tests' bundles name the binary itself.
  return { TEST_UNBUNDLED: "1", NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ""} --require=${JSON.stringify(hook)}` };
}
