/** `juno contract publish`: sends modules, writes one for several keys to sign, or only checks them against the cluster's versions. */

import { bytesToHex } from "@noble/hashes/utils.js";
import type { JunoClient } from "../../client/client.ts";
import { withImports } from "../../client/contracts/written-call.ts";
import { readSource, sourceFinder, standardSource } from "../../client/find-source.ts";
import { commandLine } from "../../config/juno-command.ts";
import type { CheckedModule } from "../../hopper/check/checked-module.ts";
import { checkModule } from "../../hopper/check/module.ts";
import { checkUpgrade } from "../../hopper/check/upgrade.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { isRenewable, mayBeginPath, renewsStandard } from "../../hopper/ir/standard-versions.ts";
import { createLibrary, loadModule, pathOf } from "../../hopper/tools/load-modules.ts";
import { showDiagnostics } from "../../hopper/tools/show-diagnostics.ts";
import { sha256 } from "../../pools/sha256.ts";
import { listOf } from "../../sdk/list-of.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { importsAmong, type Recheck } from "../../state-machine/recheck.ts";
import type { Checked } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { knownMembers } from "../known-members.ts";
import { withClient } from "../with-client.ts";
import { proposalMs } from "./ask-members.ts";
import { askModules, listModules } from "./ask-modules.ts";
import {
  type Binder,
  createBinder,
  isRebinding,
  loadPaths,
  type ModuleFile,
  usesOf,
  withFollowed,
  withPins,
} from "./bind-imports.ts";
import { type ForSigning, sendOrPropose } from "./contract-sign.ts";
import { deadKeyOfModule } from "./dead-keys.ts";
import { replaceModuleLine } from "./faulty-modules.ts";
import { asPublished, type Prepared, preparePublication, whyUnpinned, withOwnVersion } from "./prepare-publication.ts";
import { printSent, type SendFlags, type Sent, sendInOrder } from "./send.ts";

export type PublishFlags = SendFlags & ForSigning & { readonly check: boolean };

export async function contractPublish(this: Context, flags: PublishFlags, ...files: readonly string[]): Promise<void> {
  const read = readModules(files);
  if (!read.ok) return fail(this, exitCodes.usage, read.reason);
  const modules = read.value;
  const members = knownMembers(this, flags);
  const dead = modules.map((one) => deadKeyOfModule(members, one)).find((why) => why !== undefined);
  if (dead !== undefined) return fail(this, exitCodes.usage, dead);
  if (flags.check && (flags.keys ?? flags.out ?? flags.until) !== undefined)
    this.process.stderr.write("warning: --keys, --until and --out were ignored: --check writes no file\n");
  if (flags.check) return checkAgainstCluster(this, flags, modules);
  if (flags.keys === undefined && flags.out === undefined && flags.until === undefined)
    return withClient(this, flags, (client, signal) =>
      publishInOrder({ context: this, client, signal }, flags, modules),
    );
  const [module, ...more] = modules;
  if (module !== undefined && more.length === 0) return propose(this, flags, module);
  return fail(this, exitCodes.usage, "several keys sign one module at a time: give one file");
}

type Sender = { readonly context: Context; readonly client: JunoClient; readonly signal: AbortSignal };

/** Stops at the first refusal, since later modules may import the refused one. */
async function publishInOrder(sender: Sender, flags: SendFlags, modules: readonly ModuleFile[]): Promise<void> {
  const { context, client, signal } = sender;
  const listed = await listModules(client, { signal });
  if (!listed.ok) return fail(context, listed.code, listed.reason);
  const binder = createBinder(sourceFinder(modules), listed.value.rules, listed.value.modules);
  const items: Sent[] = [];
  let refusal: string | undefined;
  for (const module of modules) {
    refusal = await publishOne(sender, binder, module, listed.ownKey, items);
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
  ownKey: string,
  items: Sent[],
): Promise<string | undefined> {
  const { context, client, signal } = sender;
  const { path, file } = module;
  const prepared = (await upgradeUnderWay(sender, module)) ?? preparePublication(binder, module, ownKey);
  if (!prepared.ok) return prepared.reason;
  if ("already" in prepared.value) {
    items.push({ ok: true, text: prepared.value.already, diff: [] });
    return undefined;
  }
  const { source } = prepared.value;
  const payload = encodeContractCommand({ kind: "publish", path, source });
  const [sent] = await sendInOrder(context, client, [payload], signal);
  if (sent === undefined) throw new Error("assert: a command has a result, or is pending");
  const listed = await listModules(client, { signal, start: binder.sources.length });
  const added = listed.ok ? listed.value.modules : [];
  binder.sources.push(...added);
  // Somebody else may have published the same module meanwhile.
  const meanwhile = "ok" in sent && !sent.ok ? asPublished(binder, module, ownKey) : undefined;
  const same = meanwhile?.ok && "already" in meanwhile.value ? meanwhile.value.already : undefined;
  items.push(same === undefined ? sent : { ok: true, text: same, diff: [] });
  if (same !== undefined || !("ok" in sent)) return undefined;
  if (!sent.ok && sent.text.startsWith("Fault PathOfStandardModule")) return reservedText(module);
  if (!sent.ok && sent.text.includes("there is no module")) return whyImportsAreMissing(binder, module);
  if (!sent.ok) return whyOnlyAdmins(binder, module) ?? whyRulesRefuse(binder, module);
  loadPaths(binder, [path]);
  context.process.stderr.write(openProcs(binder, path));
  const versions = added.filter((one) => one.path === path);
  // From rules 7 on, nodes refuse this.
  if (versions.findIndex((one) => one.source === source) <= 0) return undefined;
  return `${file} has upgraded a version of ${path} that someone else published a moment earlier, and has inherited its rows: use another path`;
}

/** The source of an upgrade in progress, if it is this file. Only that text continues it, with the pins that it had at its start. */
async function upgradeUnderWay(
  { client, signal }: Sender,
  { path, text }: ModuleFile,
): Promise<Checked<Prepared> | undefined> {
  if (!text.includes("migrate") || usesOf(text).length === 0) return undefined;
  const listed = await listModules(client, { signal, path });
  const source = listed.ok ? listed.value.underWay : undefined;
  const unpinned = (one: string): string => withPins(withFollowed(one, ""), () => "");
  return source !== undefined && unpinned(source) === unpinned(text) ? { ok: true, value: { source } } : undefined;
}

/** A file for signers can be written without a cluster. Its imports are then pinned to the files here. */
async function propose(context: Context, flags: PublishFlags, module: ModuleFile): Promise<void> {
  const { path, file } = module;
  const hasImports = usesOf(module.text).length > 0;
  const listed = await askModules(context, flags, {}, hasImports ? undefined : proposalMs);
  if (!listed.ok && hasImports)
    context.process.stderr.write(`warning: the imports are pinned to the files here: ${listed.reason}\n`);
  const { rules, modules } = listed.ok ? listed.value : { rules: newestRules, modules: [] };
  const ownKey = listed.ok ? listed.ownKey : "";
  const binder = createBinder(sourceFinder([module]), rules, modules);
  const prepared = preparePublication(binder, module, ownKey);
  if (!prepared.ok) return fail(context, exitCodes.failed, prepared.reason);
  // A script goes on to sign the file, so it gets one also for a module that is published already.
  const source =
    "source" in prepared.value ? prepared.value.source : binder.sources.findLast((one) => one.path === path)?.source;
  if (source === undefined) throw new Error(`assert: ${file} is published`);
  const text = withOwnVersion(binder, path, source, ownKey);
  // Nodes would refuse it only when all keys have signed, and their signatures would be spent.
  const signers = (flags.keys ?? []).map((key) => bytesToHex(sha256(Buffer.from(key, "hex"))));
  const unpinned = "source" in prepared.value ? whyUnpinned(binder, { ...module, text }, signers) : undefined;
  if (unpinned !== undefined) return fail(context, exitCodes.failed, unpinned);
  return sendOrPropose(context, flags, { kind: "publish", path, source: text });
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
  const binder = createBinder(sourceFinder(modules), listed.value.rules, listed.value.modules);
  for (const module of modules) {
    const verdict = checkNext(binder, module, listed.ownKey);
    if (!verdict.ok) return fail(context, exitCodes.failed, verdict.reason);
    context.process.stdout.write(`${module.file}: ${verdict.value}; nothing was sent\n`);
    context.process.stderr.write(openProcs(binder, module.path));
  }
}

/** Checks a module as nodes would, and adds it to the known ones. It runs no migration, and does not ask who may upgrade it. */
function checkNext(binder: Binder, module: ModuleFile, ownKey: string): Checked<string> {
  const { file, path } = module;
  const { known } = binder;
  const prepared = preparePublication(binder, module, ownKey);
  if (!prepared.ok) return prepared;
  if ("already" in prepared.value) return { ok: true, value: `this version of ${path} is published already` };
  const text = prepared.value.source;
  const imports = importsAmong(known);
  const result = checkModule(text, path, imports, known.rules.number);
  if (!result.ok) return { ok: false, reason: showDiagnostics(file, text, result.diagnostics) };
  const { hash } = result.module;
  if (isRebinding(binder, module)) return { ok: true, value: "the admins can publish it on the cluster's std/money" };
  if (known.checked.has(hash))
    return {
      ok: false,
      reason: `${file}: the published ${path} has the same hash, but different names for its key columns`,
    };
  const before = imports(path, null);
  if (before === undefined && !mayBeginPath(result.module, known.rules.number))
    return { ok: false, reason: reservedText(module) };
  if (before?.core.authority === null && !mayAdminsReplace(known, before, result.module))
    return { ok: false, reason: `${file}: the published ${path} has no \`upgrade by\`, so it cannot be upgraded` };
  const unpinned = whyUnpinned(binder, module, [ownKey]);
  if (unpinned !== undefined) return { ok: false, reason: unpinned };
  const flaws = before === undefined ? [] : checkUpgrade(before, result.module);
  if (flaws.length > 0) return { ok: false, reason: showDiagnostics(file, text, flaws) };
  const position = binder.sources.length;
  binder.sources.push({ hash, path, source: text, position, among: position, publishers: [ownKey] });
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

function reservedText({ file, path }: ModuleFile): string {
  return `${file}: ${path} is reserved for a standard module with its standard imports. Publish other code under a path outside std/`;
}

/** Undefined unless the module imports a path that nobody has published. */
function whyImportsAreMissing({ sources }: Binder, { file, text }: ModuleFile): string | undefined {
  const imported = usesOf(text).map(({ path }) => path.name);
  const missing = imported.filter((path) => !sources.some((source) => source.path === path));
  if (missing.length === 0) return undefined;
  return `${file}: publish its imports first; the cluster does not have ${listOf(missing)}`;
}

/** Undefined unless the module is a standard one, of which the cluster has an earlier version. */
function whyOnlyAdmins({ known }: Binder, { path, text }: ModuleFile): string | undefined {
  const current = known.versions.get(path)?.at(-1);
  if (current === undefined || !isRenewable(current, known.rules.number) || standardSource(path)?.text !== text)
    return undefined;
  return `the cluster has the ${path} of an earlier release, which only the admins can replace: ${replaceModuleLine(path)}`;
}

/** Undefined unless a module was refused only because of the cluster's rules. */
function whyRulesRefuse({ known, find }: Binder, source: ModuleFile): string | undefined {
  const rules = known.rules.number;
  const loaded = loadModule(createLibrary(find), source);
  if (!loaded.ok) return undefined;
  const { used } = loaded.module.module;
  if (checkModule(source.text, source.path, (path) => used.find((one) => one.path === path), rules).ok)
    return undefined;
  return `${source.path} needs newer rules than rules ${rules}. See: ${commandLine("rules")}`;
}

function mayAdminsReplace(known: Recheck, before: CheckedModule, next: CheckedModule): boolean {
  if (renewsStandard(before, next, known.rules.number)) return true;
  return [...withImports(before)].some((one) => known.stopped.has(one.hash));
}
