/**
 * The files that browsers get: the console as one script and one style sheet, and `juno-bft/http` as one module. The package has them
 * ready. A checkout needs no build, so there they are bundled at the first request.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";

/** The entry of each file, from the root of a checkout. */
const entries = {
  "console.js": "gateway/console/main.ts",
  "console.css": "gateway/console/console.css",
  "icon.svg": "gateway/console/icon.svg",
  "index.html": "gateway/console/index.html",
  "sdk.js": "sdk/index.ts",
} as const;

export type BrowserFile = keyof typeof entries;

export function isBrowserFile(name: string): name is BrowserFile {
  return Object.hasOwn(entries, name);
}

export const browserFiles: readonly BrowserFile[] = Object.keys(entries).filter(isBrowserFile);

export function readBrowserFile(name: BrowserFile): Promise<string> {
  const root = join(import.meta.dirname, "..");
  return import.meta.filename.endsWith(".ts") ? bundle(root, name) : readFile(join(root, "browser", name), "utf8");
}

/** Needs the packages of a checkout. */
export async function bundle(checkout: string, name: BrowserFile): Promise<string> {
  const entry = join(checkout, entries[name]);
  if (!/\.(js|css)$/.test(name)) return readFile(entry, "utf8");
  const { build } = await import("esbuild");
  const { outputFiles } = await build({
    entryPoints: [entry],
    bundle: true,
    minify: true,
    format: "esm",
    write: false,
  });
  return outputFiles.map(({ text }) => text).join("");
}
