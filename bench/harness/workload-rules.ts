/** Chooses older rules for a workload whose modules a new cluster would refuse. The cluster has to exist before its `setup` can run. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { readSource, sourceFinder } from "../../client/find-source.ts";
import { isMisleading } from "../../hopper/check/misleading.ts";
import { createLibrary, type LoadedModule, loadModule } from "../../hopper/tools/load-modules.ts";
import { neededRules } from "../../hopper/tools/needed-rules.ts";
import { showWarnings } from "../../hopper/tools/show-diagnostics.ts";

/** The last rules that accept misleading spellings. */
const rules = 5;

/** Undefined if the newest rules will do, or if these would refuse another of its modules. */
export function olderRulesFor(file: string): { readonly rules: number; readonly warning: string } | undefined {
  if (!isFile(file)) return undefined;
  const modules = moduleFilesOf(file).flatMap(withImports);
  const refused = modules.find(({ warnings }) => warnings.some(isMisleading));
  if (refused === undefined || modules.some((module) => neededRules(module) > rules)) return undefined;
  return {
    rules,
    warning: `${showWarnings(refused)}warning: clusters that are started for this workload get rules ${rules}`,
  };
}

/** The files that the workload's text names. If it computes a name, any module next to it may be meant. */
function moduleFilesOf(file: string): readonly string[] {
  const folder = dirname(file);
  const names = readFileSync(file, "utf8").match(/(?<=["'`])[^"'`\n]*\.hop(?=["'`])/g) ?? [];
  const isComputed = names.some((name) => !isFile(resolve(folder, name)));
  const siblings = isComputed ? readdirSync(folder).filter((name) => name.endsWith(".hop")) : [];
  return [...names, ...siblings].map((name) => resolve(folder, name));
}

function isFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true;
}

/** Empty for a module with mistakes, which `publish` reports. */
function withImports(file: string): readonly LoadedModule[] {
  const source = readSource(file);
  const loaded = source.ok ? loadModule(createLibrary(sourceFinder()), source.value) : undefined;
  return loaded?.ok ? [loaded.module, ...loaded.imports] : [];
}
