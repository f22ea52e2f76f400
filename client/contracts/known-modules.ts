/**
 * Finds the modules that a program's calls name, and checks each once: a file, a standard module, or else the cluster's version.
 * An upgrade keeps the parameters of commands, so the cluster is asked again only for a command that is unknown here.
 */

import { statSync } from "node:fs";
import type { CheckedModule } from "../../hopper/check/checked-module.ts";
import { newestRules, rulesOf } from "../../hopper/ir/rules.ts";
import type { NamedMember } from "../../hopper/json/member-names.ts";
import { createLibrary, loadModule, pathOf, type Source } from "../../hopper/tools/load-modules.ts";
import { showDiagnostics } from "../../hopper/tools/show-diagnostics.ts";
import { importsAmong, startRecheck } from "../../state-machine/recheck.ts";
import type { CallCommand } from "../../state-machine/typed-call.ts";
import type { Checked } from "../../wire/types.ts";
import { readSource, sourceFinder, standardSource } from "../find-source.ts";
import { type ContractCall, encodeCall, moduleOfExpectation } from "./encode-call.ts";
import type { PublishedModules } from "./published-modules.ts";
import { withImports } from "./written-call.ts";

export type KnownModules = {
  /** Sources that take precedence where a path is looked for. */
  readonly given: readonly Source[];
  /** Asks the cluster for a module and its imports. "unasked": it could not be asked, and the caller knows why. */
  readonly ask: (path: string) => Promise<PublishedModules | undefined | "unasked">;
  /** The cluster has at least these rules. */
  rules: number;
  /** By the name in a call. `changedAt` is the time of its file, if it has one. */
  readonly found: Map<
    string,
    { readonly changedAt: number | undefined; readonly module: Promise<Checked<CheckedModule>> }
  >;
};

const pathForm = /^\w+(\/\w+)*$/;

/** Ends the reason for a module that only the cluster could have supplied. */
export const unasked = "has to come from the cluster";

export function createKnownModules(ask: KnownModules["ask"], given: readonly Source[] = []): KnownModules {
  return { given, ask, rules: 1, found: new Map() };
}

/** `call.module` is a file or a path. Rejects as `ask` does. */
export async function resolveCall(
  known: KnownModules,
  call: ContractCall,
  members: readonly NamedMember[] = [],
): Promise<Checked<CallCommand>> {
  const called = await moduleWith(known, call.module, /^\s*(\w+)\s*(\(|$)/.exec(call.command)?.[1]);
  if (!called.ok) return called;
  const { path } = called.value;
  const modules = new Map([...withImports(called.value)].map((module) => [module.path, module]));
  for (const wanted of call.expect ?? []) {
    const other = moduleOfExpectation(path, wanted);
    if (modules.has(other)) continue;
    const found = await findModule(known, other);
    if (!found.ok) return found;
    modules.set(other, found.value);
  }
  return encodeCall({ ...call, module: path }, (name) => modules.get(name), undefined, members);
}

/** The module of a file or a path. Rejects as `ask` does. */
export function findModule(known: KnownModules, name: string): Promise<Checked<CheckedModule>> {
  const changedAt = name.endsWith(".hop") ? statSync(name, { throwIfNoEntry: false })?.mtimeMs : undefined;
  const before = known.found.get(name);
  if (before !== undefined && before.changedAt === changedAt) return before.module;
  const module = load(known, name);
  known.found.set(name, { changedAt, module });
  const forget = (): boolean => known.found.delete(name);
  module.then(({ ok }) => ok || forget(), forget);
  return module;
}

async function moduleWith(
  known: KnownModules,
  name: string,
  command: string | undefined,
): Promise<Checked<CheckedModule>> {
  const found = await findModule(known, name);
  if (!found.ok || command === undefined || found.value.names.commands.has(command) || !pathForm.test(name))
    return found;
  const newest = await fromCluster(known, name);
  if (!newest.ok) return found;
  known.found.set(name, { changedAt: undefined, module: Promise.resolve(newest) });
  return newest;
}

/** By path. All ledgers of a process share them. */
const standardModules = new Map<string, Checked<CheckedModule>>();

async function load(known: KnownModules, name: string): Promise<Checked<CheckedModule>> {
  const given = known.given.find(({ text }) => pathOf(text) === name);
  const source: Checked<Source> = given === undefined ? readSource(name) : { ok: true, value: given };
  if (!source.ok) return pathForm.test(name) ? fromCluster(known, name) : source;
  const isStandard = known.given.length === 0 && source.value.file === standardSource(name)?.file;
  const local = (isStandard && standardModules.get(name)) || checkSource(source.value, known.given);
  if (isStandard) standardModules.set(name, local);
  const path = pathOf(source.value.text);
  if (local.ok || path === undefined) return local;
  // The cluster may have older rules, or the versions that the file imports.
  const published = await fromCluster(known, path);
  return published.ok ? published : local;
}

/** Imports are found among `others`, next to the module, and among the standard modules. A reason shows each mistake. */
export function checkSource(source: Source, others: readonly Source[] = []): Checked<CheckedModule> {
  const loaded = loadModule(createLibrary(sourceFinder(others)), source);
  if (loaded.ok) return { ok: true, value: loaded.module.module };
  return {
    ok: false,
    reason: loaded.broken.map(({ file, text, diagnostics }) => showDiagnostics(file, text, diagnostics)).join("\n"),
  };
}

async function fromCluster({ ask }: KnownModules, path: string): Promise<Checked<CheckedModule>> {
  const published = await ask(path);
  if (published === "unasked") return { ok: false, reason: `the module ${path} ${unasked}` };
  if (published === undefined)
    return {
      ok: false,
      reason: `${path}: no such file, and no node of version 0.3 lists its modules; give the module's file`,
    };
  const module = importsAmong(startRecheck(rulesOf(Math.min(published.rules, newestRules)), published.modules))(
    path,
    null,
  );
  return module === undefined
    ? { ok: false, reason: `${path}: no such file, and no such module is published` }
    : { ok: true, value: module };
}
