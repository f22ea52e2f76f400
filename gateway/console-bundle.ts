/**
 * The files that browsers get: the console as one script and one style sheet, and `juno-bft/http` as one module. The package has them
 * ready. A checkout needs no build, so there they are bundled at the first request.
 */
import { readdir, readFile } from "node:fs/promises";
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
  const { outputFiles, metafile } = await build({
    entryPoints: [entry],
    bundle: true,
    minify: true,
    format: "esm",
    write: false,
    metafile: true,
    absWorkingDir: checkout,
  });
  return outputFiles.map(({ text }) => text).join("") + (await licenceNotices(checkout, Object.keys(metafile.inputs)));
}

/** The licences of the packages that these files of a checkout belong to. */
export async function licenceNotices(checkout: string, files: readonly string[]): Promise<string> {
  const packages = files.flatMap((file) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file) ?? []);
  const notices = await Promise.all([...new Set(packages)].sort().map((folder) => noticeOf(join(checkout, folder))));
  return notices.join("");
}

/** The licence of a bundled package, as a comment that minifiers keep. */
async function noticeOf(folder: string): Promise<string> {
  const { name, version, license } = JSON.parse(await readFile(join(folder, "package.json"), "utf8"));
  const file = (await readdir(folder)).find((one) => /^licen[cs]e/i.test(one));
  const text = file === undefined ? await headersOf(folder) : await readFile(join(folder, file), "utf8");
  return `/*! ${name} ${version}, ${license}\n\n${text.replaceAll("*/", "* /")}*/\n`;
}

/** Protobuf has no licence file: its notices are the first comments of its sources. */
async function headersOf(folder: string): Promise<string> {
  const files = (await readdir(folder, { recursive: true })).filter((file) => /\bwire\b.*\.js$/.test(file)).sort();
  const sources = await Promise.all(files.map((file) => readFile(join(folder, file), "utf8")));
  const headers = new Set(sources.flatMap((source) => /^\/\/ Copyright.*\n(?:\/\/.*\n)*/m.exec(source) ?? []));
  if (headers.size === 0) throw new Error(`${folder} has no licence notice to bundle`);
  return [...headers].join("\n").replaceAll(/^\/\/ ?/gm, "");
}
