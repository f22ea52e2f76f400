/** Loads and checks a module and all its imports. The caller provides a function that finds sources. */
import type { CheckedModule } from "../check/checked-module.ts";
import { isMisleading } from "../check/misleading.ts";
import { type Checked, checkModule } from "../check/module.ts";
import { parseModule } from "../check/reader/parse.ts";
import type { Diagnostic } from "../check/report.ts";
import { newestRules } from "../ir/rules.ts";
import { layoutWarnings } from "./layout-warnings.ts";
import { findLostUpdates } from "./lost-updates.ts";

export type Source = {
  /** The name of the source for people. It identifies the source. */
  readonly file: string;
  readonly text: string;
};

/** Finds the source of a path for the module that imports it; undefined if there is none. */
export type FindSource = (path: string, user: Source) => Source | undefined;

export type LoadedModule = Source & {
  readonly module: CheckedModule;
  /** Its direct imports. */
  readonly uses: readonly LoadedModule[];
  /** Its misleading spellings. If `isMisleading` holds for one, the module was checked under rules 5, and later rules refuse to publish it. */
  readonly warnings: readonly Diagnostic[];
};

export type BrokenModule = Source & {
  readonly diagnostics: readonly Diagnostic[];
  /** Set if rules 3 or 4 accept it. Such a module may be published, and then goes on running. */
  readonly outdated?: LoadedModule;
};

export type Loaded =
  | {
      readonly ok: true;
      readonly module: LoadedModule;
      /** Its direct and indirect imports; each follows its own imports. */
      readonly imports: readonly LoadedModule[];
    }
  | {
      readonly ok: false;
      /** Contains the module itself only if it has errors of its own. */
      readonly broken: readonly BrokenModule[];
    };

type Known = LoadedModule | BrokenModule | "loading";

/** Finds sources, and remembers loaded modules, so that several files share their imports. */
export type Library = { readonly find: FindSource; readonly known: Map<string, Known> };

export function createLibrary(find: FindSource): Library {
  return { find, known: new Map() };
}

/** The path that the first line of a module declares; undefined if it is invalid. */
export function pathOf(text: string): string | undefined {
  return /^(?:\s|--[^\n]*\n)*module\s+([\p{L}\p{N}_/]+)/u.exec(text)?.[1];
}

/**
 * Total: for any texts the result has a module or a diagnostic. Imports need only pass the checker of rules 3, and with `mayBeOutdated`
 * so does the module itself.
 */
export function loadModule(library: Library, source: Source, mayBeOutdated = false): Loaded {
  const broken = new Set<BrokenModule>();
  const module = load(library, source, broken, mayBeOutdated);
  if (module === undefined) return { ok: false, broken: [...broken] };
  const imports = new Set<LoadedModule>();
  const gather = ({ uses }: LoadedModule): void => {
    for (const one of uses) {
      if (imports.has(one)) continue;
      gather(one);
      imports.add(one);
    }
  };
  gather(module);
  return { ok: true, module, imports: [...imports] };
}

function load(
  library: Library,
  source: Source,
  broken: Set<BrokenModule>,
  mayBeOutdated: boolean,
): LoadedModule | undefined {
  const before = library.known.get(source.file);
  const known = before === undefined || before === "loading" ? readModule(library, source, broken) : before;
  if (known === undefined) return undefined;
  library.known.set(source.file, known);
  if ("module" in known) return known;
  if (mayBeOutdated && known.outdated !== undefined) return known.outdated;
  broken.add(known);
  return undefined;
}

const acceptedEarlier: ReadonlySet<string> = new Set(["after-rest", "constructor-name", "never-reached", "too-long"]);

function isAcceptedEarlier(found: Diagnostic): boolean {
  return acceptedEarlier.has(found.code) || isMisleading(found);
}

/** Undefined if only the imports have errors. */
function readModule(
  library: Library,
  source: Source,
  broken: Set<BrokenModule>,
): LoadedModule | BrokenModule | undefined {
  library.known.set(source.file, "loading");
  const uses = new Map<string, LoadedModule>();
  const inRing = new Set<string>();
  let isWhole = true;
  for (const { path, hash } of parseModule(source.text).tree.uses) {
    const found = library.find(path.name, source);
    if (found === undefined) continue;
    if (library.known.get(found.file) === "loading") {
      inRing.add(path.name);
      continue;
    }
    const one = load(library, found, broken, true);
    if (one === undefined) isWhole = false;
    else uses.set(path.name, hash === null || hash.name === one.module.hash ? one : pinnedForm(one, hash.name));
  }
  if (!isWhole) {
    library.known.delete(source.file);
    return undefined;
  }
  const checkUnder = (rules: number): Checked =>
    checkModule(source.text, pathOf(source.text) ?? "", (path) => uses.get(path)?.module, rules);
  const checked = checkUnder(newestRules);
  const loadedAs = (module: CheckedModule): LoadedModule => ({
    ...source,
    module,
    uses: [...uses.values()],
    warnings: findWarnings(source.text, checked),
  });
  if (checked.ok) return loadedAs(checked.module);
  let older: Checked = checked;
  for (let rules = newestRules - 1; rules >= 3; rules--)
    if (!older.ok && older.diagnostics.every(isAcceptedEarlier)) older = checkUnder(rules);
  if (older.ok && checked.diagnostics.every(isMisleading)) return loadedAs(older.module);
  const hintOf = (found: Diagnostic): Diagnostic => {
    if (found.code !== "unknown-module" || found.hint !== undefined) return found;
    const isRing = [...inRing].some((path) => found.message.includes(path));
    const elsewhere = "a module is looked for next to this file, by its path, and among the standard ones";
    return { ...found, hint: isRing ? "modules cannot use each other in a ring" : elsewhere };
  };
  return {
    ...source,
    diagnostics: checked.diagnostics.map(hintOf),
    ...(older.ok && { outdated: loadedAs(older.module) }),
  };
}

/** For a text that some rules accept, with its result under the newest rules. */
export function findWarnings(text: string, checked: Checked): readonly Diagnostic[] {
  const parsed = parseModule(text);
  const misleading = checked.ok ? [] : checked.diagnostics.filter(isMisleading);
  const warnings = [...misleading, ...layoutWarnings(text, parsed), ...findLostUpdates(parsed.tree)];
  return warnings.sort((a, b) => a.span.start - b.span.start);
}

/** A pin may be the hash under which a module was published before rules 4. */
function pinnedForm(loaded: LoadedModule, pin: string): LoadedModule {
  const older = formOfRules3(loaded);
  return older.module.hash === pin ? older : loaded;
}

const formsOfRules3 = new WeakMap<LoadedModule, LoadedModule>();

function formOfRules3(loaded: LoadedModule): LoadedModule {
  const known = formsOfRules3.get(loaded);
  if (known !== undefined) return known;
  const uses = loaded.uses.map(formOfRules3);
  const imports = (path: string) => uses.find(({ module }) => module.path === path)?.module;
  const checked = checkModule(loaded.text, loaded.module.path, imports, 3);
  const differs = checked.ok && checked.module.hash !== loaded.module.hash;
  const form = differs ? { ...loaded, module: checked.module, uses } : loaded;
  formsOfRules3.set(loaded, form);
  return form;
}
