/** Decides what `juno contract publish` sends for a file, whether it sends it itself, writes it for signers, or only checks it. */
import { commandLine } from "../../config/juno-command.ts";
import { isMisleading } from "../../hopper/check/misleading.ts";
import { checkModule } from "../../hopper/check/module.ts";
import { parseModule } from "../../hopper/check/reader/parse.ts";
import { hasFaultyVersion, isFaulty, isStandard, rulesOfStandard } from "../../hopper/ir/standard-versions.ts";
import { createLibrary, findWarnings, loadModule } from "../../hopper/tools/load-modules.ts";
import { whyUnpublishable } from "../../hopper/tools/show-diagnostics.ts";
import { foreignText, whyNeedsPin } from "../../state-machine/module-publishers.ts";
import { publishedAlreadyText, replacedText } from "../../state-machine/published-already.ts";
import { importsAmong } from "../../state-machine/recheck.ts";
import type { Checked } from "../../wire/types.ts";
import {
  type Binder,
  bindImports,
  isPackaged,
  type ModuleFile,
  publishedVersion,
  withFollowed,
} from "./bind-imports.ts";
import { olderRulesText } from "./faulty-modules.ts";

/** The text to send, or what to say if the module is in force already. */
export type Prepared = { readonly source: string } | { readonly already: string };

/** `ownKey` is the hash of this client's key. */
export function preparePublication(binder: Binder, module: ModuleFile, ownKey: string): Checked<Prepared> {
  const earlier = asPublished(binder, module, ownKey) ?? underOlderRules(binder, module);
  if (earlier !== undefined) return earlier;
  const bound = bindImports(binder, module);
  if (!bound.ok) return bound;
  const reason = whyFaulty(binder, module, bound.value) ?? whyWarned(binder, module, bound.value);
  return reason === undefined ? { ok: true, value: { source: bound.value } } : { ok: false, reason };
}

/** Undefined unless some version of the path is this file. */
export function asPublished(binder: Binder, module: ModuleFile, ownKey: string): Checked<Prepared> | undefined {
  const { file, path, text } = module;
  const hash = publishedVersion(binder, module)?.hash;
  const versions = binder.known.versions.get(path) ?? [];
  const current = versions.at(-1)?.hash;
  if (hash === undefined || current === undefined) return undefined;
  if (hash !== current) return { ok: false, reason: `${file}: ${replacedText(path, hash, current)}` };
  // A stranger can leave rows with a first version, and then publish this very file as the second.
  const mayHaveRows = versions.length > 1 && publishersOf(binder, path).length > 0 && !isPackaged(path, module);
  const isAccepted = publishersOf(binder, path).includes(ownKey) || parseModule(text).tree.follows !== null;
  if (mayHaveRows && !isAccepted) return { ok: false, reason: `${file}: ${foreignText(path, current)}` };
  return { ok: true, value: { already: publishedAlreadyText(path, hash, current) } };
}

/** Why nodes would refuse the text from these keys, given by their hashes in hex, for lack of a pin; undefined if they would not. */
export function whyUnpinned(
  binder: Binder,
  { file, path, text }: ModuleFile,
  signers: readonly string[],
): string | undefined {
  const versions = binder.known.versions.get(path) ?? [];
  const lineage = versions[0]?.hash;
  const current = versions.at(-1)?.hash;
  if (lineage === undefined || current === undefined) return undefined;
  const taken = { path, lineage, current, publishers: publishersOf(binder, path) };
  const reason = whyNeedsPin(binder.known.rules.number, taken, text, signers);
  return reason === undefined ? undefined : `${file}: ${reason}`;
}

function publishersOf({ sources }: Binder, path: string): readonly string[] {
  return sources.findLast((one) => one.path === path)?.publishers ?? [];
}

/** Undefined unless the module is a standard one that the cluster's rules know only in an earlier version. */
function underOlderRules({ known }: Binder, module: ModuleFile): Checked<Prepared> | undefined {
  const { path } = module;
  const rules = known.rules.number;
  // Rules 1 and 2 reserve no path.
  if (rules < 3 || rules >= rulesOfStandard(path) || !isPackaged(path, module)) return undefined;
  const current = importsAmong(known)(path, null);
  if (current !== undefined && current.core.authority !== null) return undefined;
  if (current !== undefined && isStandard(current) && !isFaulty(current))
    return { ok: true, value: { already: publishedAlreadyText(path, current.hash, current.hash) } };
  return { ok: false, reason: olderRulesText(path, rules) };
}

/** Older rules accept a file that holds a faulty standard module. `source` has the pins of its imports. */
function whyFaulty({ known }: Binder, module: ModuleFile, source: string): string | undefined {
  const { file, path } = module;
  if (!hasFaultyVersion(path) || isPackaged(path, module)) return undefined;
  const checked = checkModule(source, path, importsAmong(known), known.rules.number);
  if (!checked.ok || !isFaulty(checked.module)) return undefined;
  const publishLine = commandLine("contract", "publish", path);
  return `${file} is an earlier ${path} with a known fault (docs/hopper/rules.md). Publish today's version: ${publishLine}`;
}

/** The module's warnings, as errors. `source` has the pins, by which the cluster supplies imports that have no file here. */
function whyWarned({ find, known }: Binder, module: ModuleFile, source: string): string | undefined {
  const loaded = loadModule(createLibrary(find), module);
  if (loaded.ok) return whyUnpublishable(loaded.module);
  const checked = checkModule(source, module.path, importsAmong(known));
  // The nodes report its errors.
  if (!checked.ok && !checked.diagnostics.every(isMisleading)) return undefined;
  return whyUnpublishable({ file: module.file, text: source, warnings: findWarnings(source, checked) });
}

/**
 * For a file that other keys sign: if this client has published the path, it pins the present version for them. Otherwise nodes refuse
 * signers who have not published it either.
 */
export function withOwnVersion(binder: Binder, path: string, source: string, ownKey: string): string {
  const current = binder.known.versions.get(path)?.at(-1);
  const isOwn = current !== undefined && publishersOf(binder, path).includes(ownKey) && !isStandard(current);
  return isOwn ? withFollowed(source, current.hash) : source;
}
