/**
 * Binds a module's imports to the code that its author has checked. Nodes resolve `use fees` to the newest version of that path, which
 * anyone may have published, even a moment ago. So each import is compared with its file here, and then pinned by its hash.
 */
import { standardSource } from "../../client/find-source.ts";
import type { CheckedModule } from "../../hopper/check/checked-module.ts";
import { checkModule } from "../../hopper/check/module.ts";
import { hashesOfRules3, isSameModule } from "../../hopper/check/module-hash.ts";
import { parseModule } from "../../hopper/check/reader/parse.ts";
import { rebindsDeal } from "../../hopper/ir/rebinds-deal.ts";
import { newestRules, rulesOf } from "../../hopper/ir/rules.ts";
import { isFaulty, isStandard } from "../../hopper/ir/standard-versions.ts";
import type { Use } from "../../hopper/syntax/tree.ts";
import { createLibrary, type FindSource, loadModule, type Source } from "../../hopper/tools/load-modules.ts";
import type { ListedModule } from "../../state-machine/module-listing.ts";
import { importsAmong, type Recheck, recheck, startRecheck } from "../../state-machine/recheck.ts";
import type { Checked } from "../../wire/types.ts";
import { faultyText } from "./faulty-modules.ts";

export type ModuleFile = Source & { readonly path: string };

/** A cluster's modules, and the files on this machine. */
export type Binder = {
  readonly sources: ListedModule[];
  /** Those of `sources` that were needed so far. */
  readonly known: Recheck;
  readonly find: FindSource;
  /** By hash and file: whether a published module is that file. */
  readonly matches: Map<string, boolean>;
};

export function createBinder(find: FindSource, rules: number, sources: readonly ListedModule[]): Binder {
  const known = startRecheck(rulesOf(Math.min(rules, newestRules)));
  return { sources: [...sources], known, find, matches: new Map() };
}

/** Checks all versions of these paths, and what they import. Checking all modules of a cluster could take minutes. */
export function loadPaths({ sources, known }: Binder, paths: readonly string[]): void {
  const unchecked = sources.filter(({ hash }) => !known.checked.has(hash));
  const byPath = Map.groupBy(unchecked, ({ path }) => path);
  const byHash = new Map(unchecked.map((one) => [one.hash, one]));
  const needed = new Set(paths);
  for (const path of needed) {
    for (const use of (byPath.get(path) ?? []).flatMap(({ source }) => usesOf(source)))
      needed.add(byHash.get(use.hash?.name ?? "")?.path ?? use.path.name);
  }
  for (const one of unchecked) if (needed.has(one.path)) recheck(known, one);
}

/** The published version that is this file with the imports that it would get now; undefined if there is none. */
export function publishedVersion(binder: Binder, module: ModuleFile): CheckedModule | undefined {
  const uses = usesOf(module.text);
  loadPaths(binder, [module.path, ...uses.map(({ path }) => path.name)]);
  const { versions, checked } = binder.known;
  const wouldGet = ({ path, hash }: CheckedModule): boolean => {
    const file = binder.find(path, module);
    const isFixed = uses.some((use) => use.path.name === path && use.hash !== null);
    return isFixed || (file !== undefined && !isPackaged(path, file)) || versions.get(path)?.at(-1)?.hash === hash;
  };
  return (versions.get(module.path) ?? [])
    .flatMap(({ hash }) => checked.get(hash) ?? [])
    .findLast((version) => version.used.every(wouldGet) && isFile(binder, version, module));
}

/** Returns the text to publish. Refuses an import without a pin unless a file here confirms its code. */
export function bindImports(binder: Binder, module: ModuleFile): Checked<string> {
  const uses = usesOf(module.text);
  loadPaths(binder, [module.path, ...uses.map(({ path }) => path.name)]);
  const pins = new Map<string, string>();
  for (const { path, hash } of uses) {
    if (hash !== null) continue;
    const pin = pinOf(binder, module, path.name);
    if (!pin.ok) return { ok: false, reason: `${module.file}: ${pin.reason}` };
    pins.set(path.name, pin.value);
  }
  const source = withPins(module.text, ({ path, hash }) =>
    hash === null ? pins.get(path.name) : presentHash(binder, hash.name),
  );
  return { ok: true, value: source };
}

function pinOf(binder: Binder, user: ModuleFile, path: string): Checked<string> {
  const file = binder.find(path, user);
  const current = importsAmong(binder.known)(path, null);
  if (current !== undefined) {
    if (isFaulty(current)) return { ok: false, reason: faultyText(path, binder.known.rules.number) };
    if (isRebinding(binder, user) || (file !== undefined && isImported(binder, current, file)))
      return { ok: true, value: current.hash };
    const doubt =
      file === undefined
        ? `there is no file for ${path} here, and anyone may have published the cluster's module. Put its file next to this one`
        : `the cluster's ${path} is not ${file.file}, or has other imports. Publish that file first, under another path if this one is taken`;
    return { ok: false, reason: `${doubt}. To use the cluster's version, write: use ${path} #"${current.hash}"` };
  }
  const loaded = file && loadModule(createLibrary(binder.find), file);
  if (loaded?.ok !== true)
    return { ok: false, reason: `found no module ${path}: publish it first, or pin it with: use ${path} #"HASH"` };
  const { hash } = loaded.module.module;
  const older = hashesOfRules3([...loaded.imports, loaded.module].map(({ module }) => module));
  return { ok: true, value: binder.known.rules.number < 4 ? (older.get(hash) ?? hash) : hash };
}

export function isRebinding({ known, sources }: Binder, { path, text }: ModuleFile): boolean {
  const first = sources.find((one) => one.path === path);
  return rebindsDeal(known.rules.number, first, text);
}

/** A standard module of any release will do for the one that comes with this program. */
function isImported(binder: Binder, published: CheckedModule, file: Source): boolean {
  return (isStandard(published) && isPackaged(published.path, file)) || isFile(binder, published, file);
}

export function isPackaged(path: string, { text }: Source): boolean {
  return standardSource(path)?.text === text;
}

/** Whether a published module has the code of this file, and its imports that of their files. */
function isFile(binder: Binder, published: CheckedModule, file: Source): boolean {
  const key = `${published.hash} ${file.file}`;
  const known = binder.matches.get(key);
  if (known !== undefined) return known;
  const imports = (path: string, hash: string | null): CheckedModule | undefined =>
    published.used.find((one) => one.path === path && (hash ?? one.hash) === one.hash);
  const text = withPins(withFollowed(file.text, ""), ({ hash }) =>
    hash === null ? undefined : presentHash(binder, hash.name),
  );
  const checked = checkModule(text, published.path, imports, published.rules);
  const isSame =
    checked.ok &&
    isSameModule(published, checked.module) &&
    usesOf(text).every(({ path, hash }) => {
      const [used, source] = [imports(path.name, null), binder.find(path.name, file)];
      return hash !== null || used === undefined || (source !== undefined && isImported(binder, used, source));
    });
  binder.matches.set(key, isSame);
  return isSame;
}

/** A pin may be the hash that rules 3 would have given a module. */
function presentHash({ known: { checked } }: Binder, pin: string): string {
  if (checked.has(pin)) return pin;
  return [...hashesOfRules3(checked.values())].find(([, older]) => older === pin)?.[0] ?? pin;
}

export function usesOf(source: string): readonly Use[] {
  return parseModule(source).tree.uses;
}

/** Gives each import the pin that `pinFor` returns: undefined leaves it as it is, and "" removes its pin. */
export function withPins(source: string, pinFor: (use: Use) => string | undefined): string {
  return usesOf(source).reduceRight((text, use) => {
    const pin = pinFor(use);
    if (pin === undefined || pin === use.hash?.name) return text;
    const written = pin === "" ? "" : ` #"${pin}"`;
    return text.slice(0, use.path.span.end) + written + text.slice((use.hash ?? use.path).span.end);
  }, source);
}

/** Pins the version that a module follows; "" removes that pin. */
export function withFollowed(source: string, hash: string): string {
  const { path, follows } = parseModule(source).tree;
  return source.slice(0, path.span.end) + (hash === "" ? "" : ` #"${hash}"`) + source.slice((follows ?? path).span.end);
}
