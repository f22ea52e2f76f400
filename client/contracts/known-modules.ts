/**
 * Finds the modules that a program's calls name, and checks each once: a file, a standard module, or else the cluster's version.
 *
 * An upgrade keeps the parameters of commands, so an old copy still encodes values correctly. It does not keep the results of functions,
 * and it may add commands and tables.
 *
 * Rule  if a call runs a module's code, or does not check, its copies are compared with their origins first
 */

import { statSync } from "node:fs";
import { resolve } from "node:path";
import type { CheckedModule } from "../../hopper/check/checked-module.ts";
import { newestRules, rulesOf } from "../../hopper/ir/rules.ts";
import { isStandard } from "../../hopper/ir/standard-versions.ts";
import type { NamedMember } from "../../hopper/json/member-names.ts";
import { createLibrary, type FindSource, loadModule, pathOf, type Source } from "../../hopper/tools/load-modules.ts";
import { showDiagnostics } from "../../hopper/tools/show-diagnostics.ts";
import { importsAmong, startRecheck } from "../../state-machine/recheck.ts";
import type { CallCommand } from "../../state-machine/typed-call.ts";
import type { Checked } from "../../wire/types.ts";
import { readSource, sourceFinder, standardSource } from "../find-source.ts";
import { type ContractCall, type EncodedCall, encodeCall, moduleOfExpectation } from "./encode-call.ts";
import { createVersionWatch, newestPosition, type Version, type VersionWatch } from "./later-versions.ts";
import type { AskModules } from "./published-modules.ts";
import { withImports } from "./written-call.ts";

export type KnownModules = {
  /** Sources that take precedence where a path is looked for. */
  readonly given: readonly Source[];
  readonly watch: VersionWatch;
  /** The cluster has at least these rules. */
  rules: number;
  /** By the name in a call. `changedAt` is the time of its file, if it has one. */
  readonly found: Map<string, { readonly changedAt: number | undefined; readonly copy: Promise<Checked<Copy>> }>;
};

type Copy = {
  readonly module: CheckedModule;
  /** Present if it came from the cluster. */
  readonly version?: Version;
  /** The files that it was read from, each with the time of its last change. */
  readonly files: ReadonlyMap<string, number | undefined>;
};

const pathForm = /^\w+(\/\w+)*$/;

/** With it, `ask` says that the cluster cannot be asked. The caller knows why, and reports that. */
export class Unasked extends Error {}

/** Ends the reason for a module that only the cluster could have supplied. */
export const unasked = "has to come from the cluster";

/** Without `ask`, only files and standard modules are found. */
export function createKnownModules(
  ask: AskModules = () => Promise.reject(new Unasked()),
  given: readonly Source[] = [],
): KnownModules {
  return { given, watch: createVersionWatch(ask), rules: 1, found: new Map() };
}

/** `call.module` is a file or a path. Rejects as `ask` does. */
export async function resolveCall(
  known: KnownModules,
  call: ContractCall,
  members: readonly NamedMember[] = [],
): Promise<Checked<CallCommand>> {
  const begunAt = known.watch.askedCount;
  const used = new Map<string, Copy>();
  const encoded = await encodeWith(call, members, async (name) => {
    const copy = await findCopy(known, name);
    if (copy.ok) used.set(name, copy.value);
    return copy;
  });
  if (encoded.ok && encoded.runsCode === undefined) return encoded;
  const renewed = new Map<string, Checked<Copy>>();
  for (const [name, copy] of used) {
    const command = name === call.module ? /^\s*(\w+)\s*(\(|$)/.exec(call.command)?.[1] : undefined;
    const newer = await newerCopy(known, name, copy, begunAt, command);
    if (newer !== undefined) renewed.set(name, newer);
  }
  const final =
    renewed.size === 0
      ? encoded
      : await encodeWith(call, members, async (name) => renewed.get(name) ?? currentCopy(known, name, begunAt));
  return final.ok ? { ok: true, value: final.value } : final;
}

async function encodeWith(
  call: ContractCall,
  members: readonly NamedMember[],
  find: (name: string) => Promise<Checked<Copy>>,
): Promise<EncodedCall> {
  const called = await find(call.module);
  if (!called.ok) return called;
  const { module, version } = called.value;
  const { path } = module;
  const imports = [...withImports(module)];
  const modules = new Map(imports.map((one) => [one.path, one]));
  for (const wanted of call.expect ?? []) {
    const other = moduleOfExpectation(path, wanted);
    const imported = modules.get(other);
    // A published module keeps the versions that it was published with, but a text means the newest one of its table's module.
    const mayBeOld = version !== undefined && other !== path && typeof wanted === "string";
    if (imported !== undefined && (!mayBeOld || isStandard(imported))) continue;
    const found = await find(other);
    if (!found.ok) return found;
    modules.set(other, found.value.module);
  }
  return encodeCall({ ...call, module: path }, (name) => modules.get(name), undefined, members);
}

function findCopy(known: KnownModules, name: string): Promise<Checked<Copy>> {
  const before = known.found.get(name);
  if (before !== undefined && before.changedAt === changedAtOfName(name)) return before.copy;
  return keep(known, name, () => load(known, name));
}

function keep(known: KnownModules, name: string, read: () => Promise<Checked<Copy>>): Promise<Checked<Copy>> {
  const entry = { changedAt: changedAtOfName(name), copy: read() };
  known.found.set(name, entry);
  const forget = (): boolean => known.found.get(name) === entry && known.found.delete(name);
  entry.copy.then(({ ok }) => ok || forget(), forget);
  return entry.copy;
}

function changedAtOfName(name: string): number | undefined {
  return name.endsWith(".hop") ? changedAtOf(name) : undefined;
}

function changedAtOf(file: string): number | undefined {
  return statSync(file, { throwIfNoEntry: false })?.mtimeMs;
}

async function currentCopy(known: KnownModules, name: string, begunAt: number): Promise<Checked<Copy>> {
  const copy = await findCopy(known, name);
  return (copy.ok && (await newerCopy(known, name, copy.value, begunAt))) || copy;
}

/** Undefined if the copy is current. `command` is the one that the call wants of this module. */
async function newerCopy(
  known: KnownModules,
  name: string,
  copy: Copy,
  begunAt: number,
  command?: string,
): Promise<Checked<Copy> | undefined> {
  const { module, version, files } = copy;
  if ([...files].some(([file, changedAt]) => changedAtOf(file) !== changedAt)) {
    known.found.delete(name);
    return currentCopy(known, name, begunAt);
  }
  if (version === undefined) {
    if (command === undefined || module.names.commands.has(command) || !pathForm.test(name)) return undefined;
    // The cluster's standard module may have a command that this program's version lacks.
    const published = await fromCluster(known, name);
    return published.ok ? keep(known, name, async () => published) : undefined;
  }
  try {
    const position = await newestPosition(known.watch, version, begunAt);
    return position > version.position ? await copyFrom(known, name, { ...version, position }) : undefined;
  } catch (error) {
    if (!(error instanceof Unasked)) throw error;
    return notAsked(version.path);
  }
}

/** A copy of this version or a later one. Calls that have found the same upgrade share one download. */
async function copyFrom(known: KnownModules, name: string, { path, position }: Version): Promise<Checked<Copy>> {
  for (;;) {
    const entry = known.found.get(name);
    const copy = await entry?.copy;
    if (copy?.ok && (copy.value.version?.position ?? -1) >= position) return copy;
    if (known.found.get(name) === entry) return keep(known, name, () => fromCluster(known, path, true));
  }
}

/** By path. All ledgers of a process share them. */
const standardModules = new Map<string, Checked<Copy>>();

async function load(known: KnownModules, name: string): Promise<Checked<Copy>> {
  const given = known.given.find(({ text }) => pathOf(text) === name);
  const source: Checked<Source> = given === undefined ? readSource(name) : { ok: true, value: given };
  if (!source.ok) return pathForm.test(name) ? fromCluster(known, name) : source;
  const isOwn = known.given.length === 0 && source.value.file === standardSource(name)?.file;
  const local = (isOwn && standardModules.get(name)) || readCopy(source.value, known.given, isOwn);
  if (isOwn) standardModules.set(name, local);
  const path = pathOf(source.value.text);
  if (local.ok || path === undefined) return local;
  // The cluster may have older rules, or the versions that the file imports.
  const published = await fromCluster(known, path);
  return published.ok ? published : local;
}

/** The files of Juno's own modules are not watched. */
function readCopy(source: Source, others: readonly Source[], isOwn: boolean): Checked<Copy> {
  const files = new Map([[resolve(source.file), changedAtOf(source.file)]]);
  const findSource = sourceFinder(others);
  const checked = checkWith(source, (path, user) => {
    const found = findSource(path, user);
    if (found !== undefined) files.set(resolve(found.file), changedAtOf(found.file));
    return found;
  });
  return checked.ok ? { ok: true, value: { module: checked.value, files: isOwn ? new Map() : files } } : checked;
}

/** Imports are found among `others`, next to the module, and among the standard modules. A reason shows each mistake. */
export function checkSource(source: Source, others: readonly Source[] = []): Checked<CheckedModule> {
  return checkWith(source, sourceFinder(others));
}

function checkWith(source: Source, find: FindSource): Checked<CheckedModule> {
  const loaded = loadModule(createLibrary(find), source);
  if (loaded.ok) return { ok: true, value: loaded.module.module };
  return {
    ok: false,
    reason: loaded.broken.map(({ file, text, diagnostics }) => showDiagnostics(file, text, diagnostics)).join("\n"),
  };
}

function notAsked(path: string): Checked<never> {
  return { ok: false, reason: `the module ${path} ${unasked}` };
}

async function fromCluster({ watch }: KnownModules, path: string, isCurrent = false): Promise<Checked<Copy>> {
  const published = await watch
    .ask({ path, isCurrent })
    .catch((error: unknown) => (error instanceof Unasked ? error : Promise.reject(error)));
  if (published instanceof Unasked) return notAsked(path);
  const recheck = startRecheck(rulesOf(Math.min(published.rules, newestRules)), published.modules);
  const module = importsAmong(recheck)(path, null);
  const position = recheck.versions.get(path)?.at(-1)?.position;
  return module === undefined || position === undefined
    ? { ok: false, reason: `${path}: no such file, and no such module is published` }
    : { ok: true, value: { module, version: { path, position }, files: new Map() } };
}
