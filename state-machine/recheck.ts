/**
 * Checks published modules again, in the order of their publication: at a restore, at a change of the rules, and in tools that predict one.
 *
 * A module that rules 3 or 4 accept goes on running under later rules. If these refuse it or give it another hash, it keeps its older form.
 * Any other module that these rules refuse is *stopped*. It keeps its form of rules 2, which describes its rows and lets a later version
 * follow it. Both follow from the sources alone, so the state has no mark for them.
 */
import type { CheckedModule } from "../hopper/check/checked-module.ts";
import { checkModule, type Imports } from "../hopper/check/module.ts";
import type { Diagnostic } from "../hopper/check/report.ts";
import { checkUpgrade } from "../hopper/check/upgrade.ts";
import { type Rules, rules2, rulesOf } from "../hopper/ir/rules.ts";
import { lowerWithinBudget } from "../hopper/lower/lower-module.ts";
import type { Machine } from "../hopper/run/machine.ts";
import { placeOf } from "./show-outcome.ts";

export type PublishedSource = {
  readonly hash: string;
  readonly path: string;
  readonly source: string;
  /** Its place in the order of all publications, from 0. */
  readonly position: number;
  /** An import by path means the newest version before this position. */
  readonly among: number;
};

export type Recheck = {
  readonly rules: Rules;
  /** The modules so far, and their versions by path. */
  readonly sources: PublishedSource[];
  readonly versions: Map<string, PublishedSource[]>;
  /** By hash. */
  readonly checked: Map<string, CheckedModule>;
  /** By hash: why a module is stopped. */
  readonly stopped: Map<string, string>;
  /** By hash: why these rules would not accept a module that goes on running. */
  readonly outdated: Map<string, string>;
  /** The same modules under rules 2, up to the last stopped one. */
  older?: Recheck;
};

export function publishedSources({ modules }: Machine): PublishedSource[] {
  return [...modules].map(([hash, { linked, source, among }], position) => {
    return { hash, path: linked.ir.path, source, position, among };
  });
}

/** Checks these modules; `recheck` adds further ones. */
export function startRecheck(rules: Rules, sources: readonly PublishedSource[] = []): Recheck {
  const state: Recheck = {
    rules,
    sources: [],
    versions: new Map(),
    checked: new Map(),
    stopped: new Map(),
    outdated: new Map(),
  };
  for (const source of sources) recheck(state, source);
  return state;
}

/** Checks the next module. Throws if it cannot have been published. */
export function recheck(state: Recheck, published: PublishedSource): CheckedModule {
  const { hash, path } = published;
  const present = verdictOn(state, published, state.rules);
  let verdict = present;
  for (let older = state.rules.number - 1; older >= 3 && typeof verdict === "string"; older--)
    verdict = verdictOn(state, published, rulesOf(older));
  const module = typeof verdict === "string" ? underOlderRules(state, published) : verdict;
  if (typeof verdict === "string") state.stopped.set(hash, verdict);
  else if (typeof present === "string" && present !== otherHash) state.outdated.set(hash, present);
  const versions = state.versions.get(path) ?? [];
  versions.push(published);
  state.versions.set(path, versions);
  state.sources.push(published);
  state.checked.set(hash, module);
  return module;
}

/** Finds modules by hash, or the newest version of a path before the position `among`. */
export function importsAmong({ versions, checked }: Recheck, among: number = Number.POSITIVE_INFINITY): Imports {
  return (path, hash) => checked.get(hash ?? versions.get(path)?.findLast((one) => one.position < among)?.hash ?? "");
}

const otherHash = "its text has another meaning under these rules";

/** The checked module, or why `rules` refuse it. */
function verdictOn(
  state: Recheck,
  { hash, path, source, among }: PublishedSource,
  rules: Rules,
): CheckedModule | string {
  const imports = importsAmong(state, among);
  const describe = (found?: Diagnostic): string => `${placeOf(source, found?.span.start ?? 0)}: ${found?.message}`;
  const result = checkModule(source, path, imports, rules.number);
  if (!result.ok) return describe(result.diagnostics[0]);
  if (result.module.hash !== hash) return otherHash;
  if (rules.number < 3) return result.module;
  const before = imports(path, null);
  const [flaw] = before === undefined ? [] : checkUpgrade(before, result.module);
  if (flaw !== undefined) return describe(flaw);
  return lowerWithinBudget(result.module, rules) === null ? "it takes too long to compile" : result.module;
}

/** Its imports are checked under rules 2 too, so that this repeats the very check that it once passed. */
function underOlderRules(state: Recheck, published: PublishedSource): CheckedModule {
  if (state.rules.number < 3) throw new Error(`module ${published.path} does not check, or is not the one of its hash`);
  state.older ??= startRecheck(rules2);
  for (const earlier of state.sources.slice(state.older.sources.length)) recheck(state.older, earlier);
  return recheck(state.older, published);
}
