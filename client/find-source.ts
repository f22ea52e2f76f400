/** Finds the sources of modules: next to the module that uses them, below the same root, or among Juno's standard modules. */

import { dirname, join, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { unreadable } from "../config/files/because.ts";
import { readTextFile } from "../config/files/text-file.ts";
import { type FindSource, pathOf, type Source } from "../hopper/tools/load-modules.ts";
import { onMoney } from "../hopper/tools/on-money.ts";
import type { Checked } from "../wire/types.ts";

/** Holds std/ and demo/. */
const ownRoot = fileURLToPath(new URL("../hopper", import.meta.url));

/** Reads a file, or a standard module by its path, such as `std/coin`. A reason is one line that names the file. */
export function readSource(file: string): Checked<Source> {
  const read = readFile(file);
  const standard = read.ok || file.endsWith(".hop") ? undefined : standardSource(file);
  return standard === undefined ? read : { ok: true, value: standard };
}

/** A standard module by its path, such as `std/coin`; never another file. */
export function standardSource(path: string): Source | undefined {
  if (!/^[\p{L}\p{N}_]+(\/[\p{L}\p{N}_]+)*$/u.test(path)) return undefined;
  const read = readFile(join(ownRoot, `${path}.hop`));
  return read.ok && pathOf(read.value.text) === path ? read.value : derivedSource(path);
}

/** `std/money/escrow` and its like have no files of their own. */
function derivedSource(path: string): Source | undefined {
  const name = /^std\/money\/(\w+)$/.exec(path)?.[1];
  const text = name === undefined ? undefined : onMoney(standardSource(`std/${name}`)?.text ?? "");
  return text === undefined ? undefined : { file: path, text };
}

function readFile(file: string): Checked<Source> {
  try {
    return { ok: true, value: { file, text: readTextFile(file) } };
  } catch (error) {
    return { ok: false, reason: unreadable(error, file, "correct the path") };
  }
}

/**
 * Looks for `std/coin`, in this order:
 *
 * 1. among the given sources;
 * 2. below the root of the module that uses it: demo/escrow in x/demo/escrow.hop has the root x;
 * 3. as std/coin.hop and as coin.hop next to that module;
 * 4. among the standard modules.
 *
 * A file counts only if its first line names the path.
 */
export function sourceFinder(given: readonly Source[] = []): FindSource {
  return (path, user) => {
    const known = given.find((one) => pathOf(one.text) === path);
    if (known !== undefined) return known;
    const folder = dirname(resolve(user.file));
    const last = path.split("/").at(-1) ?? path;
    const files = [join(rootOf(user, folder), `${path}.hop`), join(folder, `${path}.hop`), join(folder, `${last}.hop`)];
    for (const file of [...files, join(ownRoot, `${path}.hop`)]) {
      const read = readFile(file);
      if (read.ok && pathOf(read.value.text) === path) return { ...read.value, file: shortName(file, user.file) };
    }
    return derivedSource(path);
  };
}

function rootOf(user: Source, folder: string): string {
  const folders = (pathOf(user.text) ?? "").split("/").slice(0, -1);
  return folder.endsWith(join("/", ...folders)) ? join(folder, ...folders.map(() => "..")) : folder;
}

/** Absolute, or relative to the current folder, like the path of the module that uses it. */
function shortName(file: string, like: string): string {
  const short = relative("", file);
  return like.startsWith("/") || short.startsWith("../../") ? file : short;
}
