/** `juno contract publish`: sends modules, writes one for several keys to sign, or only checks them against the cluster's versions. */

import { withImports } from "../../client/contracts/written-call.ts";
import { readSource, sourceFinder } from "../../client/find-source.ts";
import { commandLine } from "../../cluster/juno-command.ts";
import type { CheckedModule } from "../../hopper/check/checked-module.ts";
import { checkModule } from "../../hopper/check/module.ts";
import { checkUpgrade } from "../../hopper/check/upgrade.ts";
import { newestRules, rulesOf } from "../../hopper/ir/rules.ts";
import { renewsStandard } from "../../hopper/ir/standard-versions.ts";
import { createLibrary, loadModule, pathOf, type Source } from "../../hopper/tools/load-modules.ts";
import { showDiagnostics } from "../../hopper/tools/show-diagnostics.ts";
import { encodeContractCommand, type PlainCommand } from "../../state-machine/contract-command.ts";
import { importsAmong, type Recheck, recheck, startRecheck } from "../../state-machine/recheck.ts";
import type { Checked } from "../../wire/types.ts";
import { listOf } from "../change/describe.ts";
import { type Context, fail } from "../context.ts";
import { askModules } from "../contract/ask-modules.ts";
import { publishedPart, warnOfDeadKeys } from "../contract/dead-keys.ts";
import { exitCodes } from "../exit-codes.ts";
import { type ForSigning, sendOrPropose } from "./contract-sign.ts";
import { type SendFlags, sendPayloads } from "./send.ts";

export type PublishFlags = SendFlags & ForSigning & { readonly check: boolean };

type ModuleFile = Source & { readonly path: string };

export async function contractPublish(this: Context, flags: PublishFlags, ...files: readonly string[]): Promise<void> {
  const read = readModules(files);
  if (!read.ok) return fail(this, exitCodes.usage, read.reason);
  const modules = read.value;
  for (const { text } of modules) warnOfDeadKeys(this, flags, publishedPart(text));
  if (flags.check && (flags.keys ?? flags.out ?? flags.until) !== undefined)
    this.process.stderr.write("warning: --keys, --until and --out were ignored: --check writes no file\n");
  if (flags.check) return checkAgainstCluster(this, flags, modules);
  const commands = modules.map(({ path, text }): PlainCommand => ({ kind: "publish", path, source: text }));
  if (flags.keys !== undefined || flags.out !== undefined || flags.until !== undefined) {
    const [command, ...more] = commands;
    if (command !== undefined && more.length === 0) return sendOrPropose(this, flags, command);
    return fail(this, exitCodes.usage, "several keys sign one module at a time: give one file");
  }
  await sendPayloads(this, flags, commands.map(encodeContractCommand));
  if (!this.process.exitCode) await reportOpenProcs(this, flags, modules);
  else if (this.process.exitCode === exitCodes.failed) await reportOldRules(this, flags, modules);
}

function readModules(files: readonly string[]): Checked<readonly ModuleFile[]> {
  const modules: ModuleFile[] = [];
  for (const file of files) {
    const source = readSource(file);
    if (!source.ok) return source;
    const path = pathOf(source.value.text);
    if (path === undefined)
      return { ok: false, reason: `${file} does not start with its name; write on the first line: module NAME` };
    modules.push({ ...source.value, path });
  }
  return { ok: true, value: modules };
}

async function checkAgainstCluster(context: Context, flags: SendFlags, modules: readonly ModuleFile[]): Promise<void> {
  const listed = await askModules(context, flags);
  if (!listed.ok) return fail(context, listed.code, listed.reason);
  const published = listed.value;
  if (published === undefined)
    return fail(context, exitCodes.failed, "the cluster does not list its modules: --check needs nodes of version 0.3");
  const known = startRecheck(rulesOf(published.rules), published.modules);
  for (const module of modules) {
    const verdict = checkNext(known, module);
    if (!verdict.ok) return fail(context, exitCodes.failed, verdict.reason);
    context.process.stdout.write(`${module.file}: ${verdict.value}; nothing was sent\n`);
    context.process.stderr.write(openProcs(known, module));
  }
}

/** Checks a module as nodes would, and adds it to the known ones. It runs no migration, and does not ask who signs. */
function checkNext(known: Recheck, { file, path, text }: ModuleFile): Checked<string> {
  const imports = importsAmong(known);
  const result = checkModule(text, path, imports, known.rules.number);
  if (!result.ok) return { ok: false, reason: showDiagnostics(file, text, result.diagnostics) };
  const { hash } = result.module;
  if (known.checked.has(hash)) return { ok: true, value: `this version of ${path} is published already` };
  const before = imports(path, null);
  if (before?.core.authority === null && !mayAdminsReplace(known, before, result.module))
    return { ok: false, reason: `${file}: the published ${path} has no \`upgrade by\`, so nothing can follow it` };
  const flaws = before === undefined ? [] : checkUpgrade(before, result.module);
  if (flaws.length > 0) return { ok: false, reason: showDiagnostics(file, text, flaws) };
  const position = known.sources.length;
  recheck(known, { hash, path, source: text, position, among: position });
  const place = before === undefined ? "be the first version" : `follow version ${before.hash.slice(0, 16)}`;
  return { ok: true, value: `can ${place} of ${path}` };
}

async function reportOpenProcs(context: Context, flags: SendFlags, modules: readonly ModuleFile[]): Promise<void> {
  const listed = await askModules(context, flags);
  const published = listed.ok ? listed.value : undefined;
  const upgraded = modules.filter(({ path, text }) =>
    published?.modules.some((one) => one.path === path && one.source !== text),
  );
  if (published === undefined || upgraded.length === 0 || published.rules > newestRules) return;
  const known = startRecheck(rulesOf(published.rules), published.modules);
  for (const module of upgraded) context.process.stderr.write(openProcs(known, module));
}

/** A line about the public procs of older versions, which an upgrade does not end; "" if there are none. */
function openProcs({ versions, checked, stopped }: Recheck, { path, text }: ModuleFile): string {
  const older = (versions.get(path) ?? []).filter(({ source, hash }) => source !== text && !stopped.has(hash));
  const functions = older.flatMap(({ hash }) => checked.get(hash)?.core.functions ?? []);
  const procs = new Set(functions.filter(({ isPublic, form }) => isPublic && form === "proc").map(({ name }) => name));
  if (procs.size === 0) return "";
  const importers = [...checked.values()].filter(({ core }) => older.some(({ hash }) => core.imports.includes(hash)));
  const users = importers.length === 0 ? "" : ` (now ${listOf([...new Set(importers.map((one) => one.path))])})`;
  return (
    `Modules that import an older version of ${path}${users} keep its ${listOf([...procs])}. ` +
    "A migration closes a table to them, even `migrate table t (old : T) = old`.\n"
  );
}

/** Says so if a module was refused only because of the cluster's rules. */
async function reportOldRules(context: Context, flags: SendFlags, modules: readonly ModuleFile[]): Promise<void> {
  const listed = await askModules(context, flags, modules[0]?.path);
  if (!listed.ok) return;
  const { rules = 1 } = listed.value ?? {};
  const library = createLibrary(sourceFinder(modules));
  for (const source of modules) {
    const loaded = loadModule(library, source);
    if (!loaded.ok) continue;
    const { used } = loaded.module.module;
    if (checkModule(source.text, source.path, (path) => used.find((one) => one.path === path), rules).ok) continue;
    context.process.stderr.write(
      `${source.path} needs newer rules than rules ${rules}. See: ${commandLine("rules")}\n`,
    );
  }
}

function mayAdminsReplace(known: Recheck, before: CheckedModule, next: CheckedModule): boolean {
  if (known.rules.number >= 3 && renewsStandard(before, next)) return true;
  return [...withImports(before)].some((one) => known.stopped.has(one.hash));
}
