/**
 * Loads the simulator with one rule broken: the mutant's file with another text, and every module that imports it, directly or not, once
 * more under the mutant's name. All other modules are shared. Nothing in the program itself knows of it.
 */
import { readFileSync } from "node:fs";
import { registerHooks, stripTypeScriptTypes } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";
import type * as Exploration from "../model/explore.ts";
import type * as Replay from "../model/replay.ts";
import type * as Simulation from "../sim/simulation.ts";
import type { Mutant } from "./mutant.ts";
import type * as StoreRun from "./store-run.ts";

const root = new URL("../../", import.meta.url);
const loaded = new Map<string, Mutant>();
let hooked = false;

export async function simulatorWith(mutant: Mutant): Promise<(typeof Simulation)["simulate"]> {
  const module: typeof Simulation = await import(urlWith(mutant, "test/sim/simulation.ts"));
  return module.simulate;
}

/** What breaks in a real store; undefined if nothing does. */
export async function storeRunWith(mutant: Mutant): Promise<(typeof StoreRun)["runStore"]> {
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
  hook();
  loaded.set(mutant.name, mutant);
  const url = new URL(path, root);
  url.searchParams.set("mutant", mutant.name);
  return url.href;
}

/** The text of a mutant's file; throws where the place is not there just once. */
export function mutated(mutant: Mutant, source: string): string {
  const parts = source.split(mutant.find);
  if (parts.length !== 2) throw new Error(`${mutant.name}: ${mutant.file} has its place ${parts.length - 1} times`);
  return parts.join(mutant.replace);
}

function hook(): void {
  if (hooked) return;
  hooked = true;
  registerHooks({
    resolve: (specifier, context, next) => {
      const resolved = next(specifier, context);
      const name = mutantIn(context.parentURL);
      const mutant = loaded.get(name ?? "");
      if (name === null || mutant === undefined || !isOurs(resolved.url)) return resolved;
      if (!importedBy(resolved.url).has(new URL(mutant.file, root).href)) return resolved;
      const url = new URL(resolved.url);
      url.searchParams.set("mutant", name);
      return { ...resolved, url: url.href };
    },
    load: (url, context, next) => {
      const mutant = loaded.get(mutantIn(url) ?? "");
      if (mutant === undefined) return next(url, context);
      return { format: "module", source: javaScriptOf(fileURLToPath(url), mutant), shortCircuit: true };
    },
  });
}

const stripped = new Map<string, string>();

/** Node would strip the types of an unchanged file again for each mutant. */
function javaScriptOf(file: string, mutant: Mutant): string {
  const isMutated = file === fileURLToPath(new URL(mutant.file, root));
  if (isMutated) return stripTypeScriptTypes(mutated(mutant, readFileSync(file, "utf8")));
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

function mutantIn(url: string | undefined): string | null {
  return url?.startsWith(pathToFileURL("/").href) === true ? new URL(url).searchParams.get("mutant") : null;
}

/** Packages and Node's own modules are the same for all mutants. */
function isOurs(url: string): boolean {
  return url.startsWith(root.href) && !url.includes("/node_modules/");
}
