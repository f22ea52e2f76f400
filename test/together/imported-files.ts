import { existsSync, readFileSync } from "node:fs";
import { posix } from "node:path";

const root = new URL("../..", import.meta.url);

/** Imports of values, and modules that are loaded by their URL, such as a worker's. */
const reference = /(?:^import (?!type )[^;"]*|import\(|new URL\()"([^"]+\.ts)"/gm;

const sources = new Map<string, string>();
const imports = new Map<string, string[]>();

export function sourceOf(file: string): string {
  return sources.getOrInsertComputed(file, () => readFileSync(new URL(file, root), "utf8"));
}

function importsOf(file: string): string[] {
  return [...sourceOf(file).matchAll(reference)]
    .map(([, specifier = ""]) => posix.join(posix.dirname(file), specifier))
    .filter((path) => path.startsWith("test/") && existsSync(new URL(path, root)));
}

/** `files`, and all files below test/ that they load, directly or not. */
export function withImportedFiles(files: readonly string[]): string[] {
  const found = new Set(files);
  for (const file of found) for (const path of imports.getOrInsertComputed(file, importsOf)) found.add(path);
  return [...found];
}
