/**
 * The question for the published modules' sources and the rules in force. It has no line feed, unlike a query, and its answer is JSON.
 *
 *   juno/modules FROM          all versions from this position on
 *   juno/modules FROM PATH     of those, the newest version of a path, and all that it imports
 */
import { hashesOfRules3 } from "../hopper/check/module-hash.ts";
import { decodeUtf8 } from "../hopper/run/codec/utf8.ts";
import { moduleNamed, withImports } from "../hopper/run/machine.ts";
import type { Contracts } from "./contracts.ts";
import type { Outcome } from "./outcome.ts";
import { type PublishedSource, publishedSources } from "./recheck.ts";

/**
 * Clients of version 0.3 check the modules of a path under rules 3, and compare the hashes. So such a listing has the hashes of rules 3,
 * also where a source pins one, and `exact` wherever the true hash or source differs.
 */
export type ListedModule = PublishedSource & { readonly exact?: Pick<PublishedSource, "hash" | "source"> };

export type ModuleListing = {
  readonly rules: number;
  readonly modules: readonly ListedModule[];
  /** On the last page for a path: the source of its upgrade in progress, if there is one. */
  readonly underWay?: string;
  /** Where the next page begins; null after the last. */
  readonly next: number | null;
};

/** A page ends with the source that exceeds this, so it fits into a frame even if JSON escapes every letter. */
const pageLettersMax = 100_000;

/** Undefined for any other question. */
export function answerListing(contracts: Contracts, question: Uint8Array): Outcome | undefined {
  const decoded = decodeUtf8(question);
  const [, from, path] = (decoded.ok && /^juno\/modules (\d{1,15})(?: (\S+))?$/.exec(decoded.text)) || [];
  if (from === undefined) return undefined;
  return { ok: true, text: JSON.stringify(listModules(contracts, Number(from), path)), diff: [] };
}

function listModules({ machine, checked }: Contracts, from: number, path: string | undefined): ModuleListing {
  const root = path === undefined ? undefined : moduleNamed(machine, path);
  const wanted = new Set(root === undefined ? [] : [...withImports(root)].map(({ ir }) => ir.hash));
  const older = hashesOfRules3([...wanted].flatMap((hash) => checked.get(hash) ?? []));
  const rules = machine.rules.number;
  const modules: ListedModule[] = [];
  let letters = 0;
  for (const one of publishedSources(machine).slice(from)) {
    if (path !== undefined && !wanted.has(one.hash)) continue;
    if (letters > pageLettersMax) return { rules, modules, next: one.position };
    const listed = asOfRules3(one, older);
    modules.push(listed);
    letters += (listed.exact === undefined ? 1 : 2) * (one.source.length + one.hash.length);
  }
  const upgrade = machine.upgrades.get(path ?? "");
  return { rules, modules, next: null, ...(upgrade && { underWay: upgrade.source }) };
}

function asOfRules3(module: PublishedSource, older: ReadonlyMap<string, string>): ListedModule {
  const { hash, source } = module;
  const former = older.get(hash);
  if (former === undefined) return module;
  const repinned = source.replaceAll(/(?<=# ?"?)[\da-f]{64}/g, (pin) => older.get(pin) ?? pin);
  return { ...module, hash: former, source: repinned, exact: { hash, source } };
}
