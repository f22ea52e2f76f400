/**
 * Loads code with one rule broken: the mutant's file with another text, and every module that imports it, directly or not, once more
 * under the name of the copy. All other modules are shared. Nothing in the program itself knows of it.
 */
import { readFileSync } from "node:fs";
import { registerHooks, stripTypeScriptTypes } from "node:module";
import { fileURLToPath } from "node:url";
import type * as Exploration from "../model/explore.ts";
import type * as Replay from "../model/replay.ts";
import type * as Simulation from "../sim/simulation.ts";
import type * as BusyRun from "./busy-run.ts";
import { allMutants } from "./catalogue/all.ts";
import type * as LinksRun from "./links-run.ts";
import { type Mutant, mutated } from "./mutant.ts";
import type * as PartsRun from "./parts-run.ts";
import type * as StoreRun from "./store-run.ts";

const root = new URL("../../", import.meta.url);

/** A second instance of some files, with changed texts, and of the modules that import them. */
type Copy = { readonly name: string; readonly files: readonly string[]; readonly change: (source: string) => string };

const copies = new Map<string, Copy>();
const switchedIn = new Map<string, Mutant>();
let hooked = false;

type Simulate = (typeof Simulation)["simulate"];
type Switchable = { readonly switchTo: (functions: object) => void };

/**
 * All mutants of the catalogue share one simulator, since compiling a copy for each takes longer than its run. Their files get one more
 * export, which replaces the exported functions; importers see that, because imports are live bindings.
 */
const switchable: Copy = {
  name: "switchable",
  files: [...new Set(allMutants.map(({ file }) => file))],
  change: (source) => {
    const names = Array.from(source.matchAll(/^export function\*? (\w+)/gm), ([, name]) => name);
    return `${source}\nexport function switchTo(functions) { ({ ${names.join(", ")} } = functions); }`;
  },
};

/** The simulator that the mutants share, with no rule broken. */
export async function soundSimulator(): Promise<Simulate> {
  const module: typeof Simulation = await import(urlIn(switchable, "test/sim/simulation.ts").href);
  return module.simulate;
}

/** For a mutant of the catalogue. The rule is broken only during a call. */
export async function simulatorWith(mutant: Mutant): Promise<Simulate> {
  const simulate = await soundSimulator();
  const url = urlIn(switchable, mutant.file);
  const module: Switchable = await import(url.href);
  switchedIn.set(mutant.name, mutant);
  url.searchParams.set("mutant", mutant.name);
  const [sound, broken] = [{ ...module }, await import(url.href)];
  return (run) => {
    module.switchTo(broken);
    try {
      return simulate(run);
    } finally {
      module.switchTo(sound);
    }
  };
}

/** The mutant's fixed run, which returns what breaks; undefined if nothing does. */
export async function fixedRunWith(mutant: Mutant): Promise<(typeof StoreRun)["runStore"]> {
  if (mutant.run === "busy") return (await importWith<typeof BusyRun>(mutant, "test/mutants/busy-run.ts")).runBusy;
  if (mutant.run === "parts") return (await importWith<typeof PartsRun>(mutant, "test/mutants/parts-run.ts")).runParts;
  if (mutant.run === "links" || mutant.run === "scenarios") {
    const { runLinks, runScenarios } = await importWith<typeof LinksRun>(mutant, "test/mutants/links-run.ts");
    return mutant.run === "links" ? runLinks : runScenarios;
  }
  const module: typeof StoreRun = await import(urlWith(mutant, "test/mutants/store-run.ts"));
  return module.runStore;
}

/** The explorer of the core with the rule broken, and what plays its paths again. */
export async function explorerWith(
  mutant: Mutant,
): Promise<Pick<typeof Exploration, "explore"> & Pick<typeof Replay, "replay" | "shorten">> {
  const { explore }: typeof Exploration = await import(urlWith(mutant, "test/model/explore.ts"));
  const { replay, shorten }: typeof Replay = await import(urlWith(mutant, "test/model/replay.ts"));
  return { explore, replay, shorten };
}

/** Any module of the repository with the rule broken. */
export async function importWith<Module>(mutant: Mutant, path: string): Promise<Module> {
  return await import(urlWith(mutant, path));
}

function urlWith(mutant: Mutant, path: string): string {
  return urlIn({ name: mutant.name, files: [mutant.file], change: (source) => mutated(mutant, source) }, path).href;
}

function urlIn(copy: Copy, path: string): URL {
  hook();
  copies.set(copy.name, copy);
  const url = new URL(path, root);
  url.searchParams.set("copy", copy.name);
  return url;
}

function hook(): void {
  if (hooked) return;
  hooked = true;
  registerHooks({
    resolve: (specifier, context, next) => {
      const resolved = next(specifier, context);
      const copy = copies.get(parameterOf(context.parentURL, "copy"));
      if (copy === undefined || !isOurs(resolved.url)) return resolved;
      const imported = importedBy(resolved.url);
      if (!copy.files.some((file) => imported.has(`${root.href}${file}`))) return resolved;
      const url = new URL(resolved.url);
      url.searchParams.set("copy", copy.name);
      return { ...resolved, url: url.href };
    },
    load: (url, context, next) => {
      const copy = copies.get(parameterOf(url, "copy"));
      if (copy === undefined) return next(url, context);
      const source = javaScriptOf(fileURLToPath(url), copy, switchedIn.get(parameterOf(url, "mutant")));
      return { format: "module", source, shortCircuit: true };
    },
  });
}

const stripped = new Map<string, string>();

/** Node would strip the types of an unchanged file again for each mutant. */
function javaScriptOf(file: string, copy: Copy, mutant: Mutant | undefined): string {
  if (mutant !== undefined) return stripTypeScriptTypes(mutated(mutant, readFileSync(file, "utf8")));
  const isChanged = copy.files.some((one) => file === fileURLToPath(new URL(one, root)));
  if (isChanged) return stripTypeScriptTypes(copy.change(readFileSync(file, "utf8")));
  const source = stripped.get(file) ?? stripTypeScriptTypes(readFileSync(file, "utf8"));
  stripped.set(file, source);
  return source;
}

const graph = new Map<string, ReadonlySet<string>>();

/** The module itself and all that it imports from this repository, directly or not. */
function importedBy(url: string): ReadonlySet<string> {
  const known = graph.get(url);
  if (known !== undefined) return known;
  const found = new Set([url]);
  // A set's loop also visits what is added meanwhile.
  for (const one of found) for (const next of importsOf(one)) found.add(next);
  graph.set(url, found);
  return found;
}

const imports = new Map<string, readonly string[]>();

function importsOf(url: string): readonly string[] {
  const known = imports.get(url);
  if (known !== undefined) return known;
  const paths = readFileSync(new URL(url), "utf8").matchAll(
    /^(?:import|export) (?!type )(?:[^";]* )?"(\.[^"]+\.ts)"/gm,
  );
  const found = Array.from(paths, ([, path = ""]) => new URL(path, url).href);
  imports.set(url, found);
  return found;
}

function parameterOf(url: string | undefined, name: string): string {
  return url?.startsWith("file:") === true ? (new URL(url).searchParams.get(name) ?? "") : "";
}

/** Packages and Node's own modules are the same for all mutants. */
function isOurs(url: string): boolean {
  return url.startsWith(root.href) && !url.includes("/node_modules/");
}
