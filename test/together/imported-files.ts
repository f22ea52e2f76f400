import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

const root = new URL("../..", import.meta.url);

/** Imports of values, and modules that are loaded by their URL, such as a worker's. */
const reference = /(?:^import (?!type )[^;"]*|import\(|new URL\()"([^"]+\.ts)"/gm;

export function sourceOf(file: string): string {
  return readFileSync(new URL(file, root), "utf8");
}

/** `files`, and all files below test/ that they load, directly or not. */
export function withImportedFiles(files: readonly string[]): string[] {
  const found = new Set(files);
  for (const file of found) {
    for (const [, specifier = ""] of sourceOf(file).matchAll(reference)) {
      const path = join(dirname(file), specifier);
      if (path.startsWith("test/") && existsSync(new URL(path, root))) found.add(path);
    }
  }
  return [...found];
}
