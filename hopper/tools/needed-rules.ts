/** Finds the oldest rules under which a cluster accepts a module. */
import { type Checked, checkModule } from "../check/module.ts";
import { newestRules } from "../ir/rules.ts";
import type { LoadedModule } from "./load-modules.ts";

const known = new WeakMap<LoadedModule, number>();

/** The module and all its imports check under these rules, with the same code as under the newest. */
export function neededRules(loaded: LoadedModule): number {
  const before = known.get(loaded);
  if (before !== undefined) return before;
  let rules = Math.max(1, ...loaded.uses.map(neededRules));
  while (rules < newestRules && !checksUnder(loaded, rules)) rules++;
  known.set(loaded, rules);
  return rules;
}

function checksUnder(loaded: LoadedModule, rules: number): boolean {
  const checked = checkUnder(loaded, rules);
  return checked.ok && checked.module.codeHash === loaded.module.codeHash;
}

/** Checks a loaded module again under these rules, with the same imports. */
export function checkUnder({ text, module }: LoadedModule, rules: number): Checked {
  return checkModule(text, module.path, (path) => module.used.find((one) => one.path === path), rules);
}
