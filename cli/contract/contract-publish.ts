/** `juno contract publish`: sends modules, writes one for several keys to sign, or only checks them against the cluster's versions. */

import type { JunoClient } from "../../client/client.ts";
import { withImports } from "../../client/contracts/written-call.ts";
import { readSource, sourceFinder, standardSource, standardTextFor } from "../../client/find-source.ts";
import { commandLine, juno } from "../../config/juno-command.ts";
import type { CheckedModule } from "../../hopper/check/checked-module.ts";
import { isMisleading } from "../../hopper/check/misleading.ts";
import { checkModule } from "../../hopper/check/module.ts";
import type { Diagnostic } from "../../hopper/check/report.ts";
import { checkUpgrade } from "../../hopper/check/upgrade.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { isRenewable, renewsStandard } from "../../hopper/ir/standard-versions.ts";
import { createLibrary, loadModule, pathOf } from "../../hopper/tools/load-modules.ts";
import { showDiagnostics, showWarnings } from "../../hopper/tools/show-diagnostics.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { publishedAlreadyText } from "../../state-machine/published-already.ts";
import { importsAmong, type Recheck } from "../../state-machine/recheck.ts";
import type { Checked } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { listOf } from "../members/change/describe.ts";
import { withClient } from "../with-client.ts";
import { askModules, listModules } from "./ask-modules.ts";
import {
  type Binder,
  bindImports,
  createBinder,
  isRebinding,
  loadPaths,
  type ModuleFile,
  publishedVersion,
  usesOf,
  withPins,
} from "./bind-imports.ts";
import { type ForSigning, sendOrPropose } from "./contract-sign.ts";
import { publishedPart, warnOfDeadKeys } from "./dead-keys.ts";
import { printSent, type SendFlags, type Sent, sendInOrder } from "./send.ts";

export type PublishFlags = SendFlags & ForSigning & { readonly check: boolean };

export async function contractPublish(this: Context, flags: PublishFlags, ...files: readonly string[]): Promise<void> {
  const read = readModules(files);
  if (!read.ok) return fail(this, exitCodes.usage, read.reason);
  const modules = read.value;
  for (const { text } of modules) warnOfDeadKeys(this, flags, publishedPart(text));
  if (flags.check && (flags.keys ?? flags.out ?? flags.until) !== undefined)
    this.process.stderr.write("warning: --keys, --until and --out were ignored: --check writes no file\n");
  if (flags.check) return checkAgainstCluster(this, flags, modules);
  for (const module of modules) warnOfSpellings(this, modules, module);
  if (flags.keys === undefined && flags.out === undefined && flags.until === undefined)
    return withClient(this, flags, (client, signal) =>
      publishInOrder({ context: this, client, signal }, flags, modules),
    );
  const [module, ...more] = modules;
  if (module !== undefined && more.length === 0) return propose(this, flags, module);
  return fail(this, exitCodes.usage, "several keys sign one module at a time: give one file");
}

function warnOfSpellings({ process }: Context, modules: readonly ModuleFile[], module: ModuleFile): void {
  if (standardSource(module.path)?.text === module.text) return;
  const loaded = loadModule(createLibrary(sourceFinder(modules)), module);
  if (loaded.ok) process.stderr.write(showWarnings(loaded.module));
}

type Sender = { readonly context: Context; readonly client: JunoClient; readonly signal: AbortSignal };

/** Stops at the first refusal, since later modules may import the refused one. */
async function publishInOrder(sender: Sender, flags: SendFlags, modules: readonly ModuleFile[]): Promise<void> {
  const { context, client, signal } = sender;
  const listed = await listModules(client, { signal });
  if (!listed.ok) return fail(context, listed.code, listed.reason);
  // Nodes that list no modules know rules 1 and 2 only.
  const binder = createBinder(sourceFinder(modules), listed.value?.rules ?? 2, listed.value?.modules);
  const items: Sent[] = [];
  let refusal: string | undefined;
  for (const module of modules) {
    refusal = await publishOne(sender, binder, forRules(context, binder, module), items);
    if (refusal !== undefined || !isSuccess(items.at(-1))) break;
  }
  printSent(context, flags, items, modules.length);
  if (refusal !== undefined) fail(context, exitCodes.failed, refusal);
  const left = modules.length - items.length;
  if (context.process.exitCode === exitCodes.failed && left > 0)
    context.process.stderr.write(`not sent: ${listOf(modules.slice(-left).map(({ file }) => file))}\n`);
}

function isSuccess(item: Sent | undefined): boolean {
  return item !== undefined && "ok" in item && item.ok;
}

/** Adds the result to `items`, if there is one. Returns a reason that the result does not give. */
async function publishOne(
  sender: Sender,
  binder: Binder,
  module: ModuleFile,
  items: Sent[],
): Promise<string | undefined> {
  const { context, client, signal } = sender;
  const { path, file } = module;
  const already = alreadyPublished(binder, module);
  if (already !== undefined) {
    items.push(already);
    return undefined;
  }
  const source = (await upgradeUnderWay(sender, module)) ?? boundSource(context, binder, module);
  if (!source.ok) return source.reason;
  const payload = encodeContractCommand({ kind: "publish", path, source: source.value });
  const [sent] = await sendInOrder(context, client, [payload], signal);
  if (sent === undefined) throw new Error("assert: a command has a result, or is pending");
  const listed = await listModules(client, { signal, start: binder.sources.length });
  const added = (listed.ok ? listed.value?.modules : undefined) ?? [];
  binder.sources.push(...added);
  // Somebody else may have published the same module meanwhile.
  const same = "ok" in sent && !sent.ok ? alreadyPublished(binder, module) : undefined;
  items.push(same ?? sent);
  if (same !== undefined || !("ok" in sent)) return undefined;
  if (!sent.ok) return whyOnlyAdmins(binder, module) ?? whyRulesRefuse(binder, module);
  loadPaths(binder, [path]);
  context.process.stderr.write(openProcs(binder, path));
  const versions = added.filter((one) => one.path === path);
  if (versions.findIndex((one) => one.source === source.value) <= 0) return undefined;
  return `${file} has upgraded a version of ${path} that someone else published a moment earlier, and has inherited its rows: use another path`;
}

function alreadyPublished(binder: Binder, module: ModuleFile): Sent | undefined {
  const hash = publishedVersion(binder, module)?.hash;
  const current = binder.known.versions.get(module.path)?.at(-1)?.hash;
  if (hash === undefined || current === undefined) return undefined;
  return { ok: true, text: publishedAlreadyText(module.path, hash, current), diff: [] };
}

/** The source of an upgrade in progress, if it is this file. Only that text continues it, with the pins that it had at its start. */
async function upgradeUnderWay(
  { client, signal }: Sender,
  { path, text }: ModuleFile,
): Promise<Checked<string> | undefined> {
  if (!text.includes("migrate") || usesOf(text).length === 0) return undefined;
  const listed = await listModules(client, { signal, path });
  const value = listed.ok ? listed.value?.underWay : undefined;
  return value !== undefined && withPins(value, () => "") === withPins(text, () => "")
    ? { ok: true, value }
    : undefined;
}

function boundSource({ process: { stderr } }: Context, binder: Binder, module: ModuleFile): Checked<string> {
  const bound = bindImports(binder, module);
  if (!bound.ok) return bound;
  for (const note of bound.value.notes) stderr.write(`warning: ${note}\n`);
  return { ok: true, value: bound.value.source };
}

function forRules({ process: { stderr } }: Context, { known }: Binder, module: ModuleFile): ModuleFile {
  if (standardSource(module.path)?.text !== module.text) return module;
  const rules = known.rules.number;
  const text = standardTextFor(module.path, rules) ?? module.text;
  if (text !== module.text)
    stderr.write(
      `warning: rules ${rules} accept only the ${module.path} of version 0.${rules}, which has a known fault (SECURITY.md)\n`,
    );
  return { ...module, text };
}

/** A file for signers can be written without a cluster. Its imports are then pinned to the files here. */
async function propose(context: Context, flags: PublishFlags, module: ModuleFile): Promise<void> {
  const listed = usesOf(module.text).length === 0 ? undefined : await askModules(context, flags);
  if (listed?.ok === false)
    context.process.stderr.write(`warning: the imports were not compared with the cluster's: ${listed.reason}\n`);
  const published = listed?.ok === true ? (listed.value ?? { rules: 2, modules: undefined }) : undefined;
  const binder = createBinder(sourceFinder([module]), published?.rules ?? newestRules, published?.modules);
  const source = boundSource(context, binder, module);
  if (!source.ok) return fail(context, exitCodes.failed, source.reason);
  return sendOrPropose(context, flags, { kind: "publish", path: module.path, source: source.value });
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
  const binder = createBinder(sourceFinder(modules), published.rules, published.modules);
  for (const module of modules) {
    // The rules limit only a standard module's first version. The admins' upgrade sends the newest text under any rules.
    loadPaths(binder, [module.path]);
    const isUpgrade = module.path === "std/books" && binder.known.versions.has(module.path);
    const verdict = checkNext(context, binder, isUpgrade ? module : forRules(context, binder, module));
    if (!verdict.ok) return fail(context, exitCodes.failed, verdict.reason);
    warnOfSpellings(context, modules, module);
    context.process.stdout.write(`${module.file}: ${verdict.value}; nothing was sent\n`);
    context.process.stderr.write(openProcs(binder, module.path));
  }
}

/** Checks a module as nodes would, and adds it to the known ones. It runs no migration, and does not ask who signs. */
function checkNext(context: Context, binder: Binder, module: ModuleFile): Checked<string> {
  const { file, path } = module;
  const { known } = binder;
  if (publishedVersion(binder, module) !== undefined)
    return { ok: true, value: `this version of ${path} is published already` };
  const source = boundSource(context, binder, module);
  if (!source.ok) return source;
  const text = source.value;
  const imports = importsAmong(known);
  const result = checkModule(text, path, imports, known.rules.number);
  if (!result.ok) {
    const lines = [showDiagnostics(file, text, result.diagnostics), adviceOnSpellings(file, result.diagnostics)];
    return { ok: false, reason: lines.filter((line) => line !== undefined).join("\n") };
  }
  const { hash } = result.module;
  if (isRebinding(binder, module)) return { ok: true, value: "the admins can publish it on the cluster's std/money" };
  if (known.checked.has(hash))
    return {
      ok: false,
      reason: `${file}: the published ${path} has the same hash, but different names for its key columns`,
    };
  const before = imports(path, null);
  if (before?.core.authority === null && !mayAdminsReplace(known, before, result.module))
    return { ok: false, reason: `${file}: the published ${path} has no \`upgrade by\`, so it cannot be upgraded` };
  const flaws = before === undefined ? [] : checkUpgrade(before, result.module);
  if (flaws.length > 0) return { ok: false, reason: showDiagnostics(file, text, flaws) };
  const position = binder.sources.length;
  binder.sources.push({ hash, path, source: text, position, among: position });
  loadPaths(binder, [path]);
  const place = before === undefined ? "be the first version" : `follow version ${before.hash.slice(0, 16)}`;
  return { ok: true, value: `can ${place} of ${path}` };
}

/** A line about the public procs of older versions, which an upgrade does not end; "" if there are none. */
function openProcs(binder: Binder, path: string): string {
  const { versions, checked, stopped } = binder.known;
  const older = (versions.get(path) ?? []).slice(0, -1).filter(({ hash }) => !stopped.has(hash));
  const functions = older.flatMap(({ hash }) => checked.get(hash)?.core.functions ?? []);
  const procs = new Set(functions.filter(({ isPublic, form }) => isPublic && form === "proc").map(({ name }) => name));
  if (procs.size === 0) return "";
  const mayImport = binder.sources.filter(({ source }) => source.includes(path));
  loadPaths(
    binder,
    mayImport.map((one) => one.path),
  );
  const importers = [...checked.values()].filter(({ core }) => older.some(({ hash }) => core.imports.includes(hash)));
  const users = importers.length === 0 ? "" : ` (now ${listOf([...new Set(importers.map((one) => one.path))])})`;
  return (
    `Modules that import an older version of ${path}${users} keep its ${listOf([...procs])}. ` +
    "A migration closes a table to them, even `migrate table t (old : T) = old`.\n"
  );
}

/** Undefined unless the module is a standard one, of which the cluster has an earlier version. */
function whyOnlyAdmins({ known }: Binder, { path, text }: ModuleFile): string | undefined {
  const current = known.versions.get(path)?.at(-1);
  if (current === undefined || !isRenewable(current, known.rules.number) || standardSource(path)?.text !== text)
    return undefined;
  const next = commandLine("contract", "publish", path, "--keys", "ADMIN_KEYS", "--until", "INDEX", "--out", "FILE");
  return `the cluster has the ${path} of an earlier release, which only the admins can replace: ${next}`;
}

/** Undefined unless a module was refused only because of the cluster's rules. */
function whyRulesRefuse({ known, find, isListed }: Binder, source: ModuleFile): string | undefined {
  const rules = isListed ? known.rules.number : 1;
  const loaded = loadModule(createLibrary(find), source);
  if (!loaded.ok) return undefined;
  if (rules >= 6) return adviceOnSpellings(source.file, loaded.module.warnings);
  const { used } = loaded.module.module;
  if (checkModule(source.text, source.path, (path) => used.find((one) => one.path === path), rules).ok)
    return undefined;
  return `${source.path} needs newer rules than rules ${rules}. See: ${commandLine("rules")}`;
}

/** Undefined unless rules 6 refuse one of these as a misleading spelling. */
function adviceOnSpellings(file: string, found: readonly Diagnostic[]): string | undefined {
  const refused = found.filter(isMisleading);
  if (refused.length === 0) return undefined;
  const fix = refused.some(({ code }) => code === "long-default")
    ? "add the parentheses and follow any other hint above"
    : "follow the hints above";
  return `${file}: ${fix}. To publish it unchanged, create the cluster with: ${juno} init --rules 5`;
}

function mayAdminsReplace(known: Recheck, before: CheckedModule, next: CheckedModule): boolean {
  if (renewsStandard(before, next, known.rules.number)) return true;
  return [...withImports(before)].some((one) => known.stopped.has(one.hash));
}
