/**
 * The question for the published modules' sources and the rules in force. It has no line feed, unlike a query, and its answer is JSON.
 *
 *   juno/modules FROM          all versions from this position on
 *   juno/modules FROM PATH     of those, the newest version of a path, and all that it imports
 */
import { decodeUtf8 } from "../hopper/run/codec/utf8.ts";
import { moduleNamed, withImports } from "../hopper/run/machine.ts";
import { hexOf } from "../hopper/run/print/show.ts";
import type { Contracts } from "./contracts.ts";
import { publishersOf } from "./module-publishers.ts";
import type { Outcome } from "./outcome.ts";
import { type PublishedSource, publishedSources } from "./recheck.ts";

export type ListedModule = PublishedSource & {
  /** From rules 7 on, with a path's newest version: the hashes of the keys that have published it, in hex. */
  readonly publishers?: readonly string[];
};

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

function listModules({ machine }: Contracts, from: number, path: string | undefined): ModuleListing {
  const root = path === undefined ? undefined : moduleNamed(machine, path);
  const wanted = new Set(root === undefined ? [] : [...withImports(root)].map(({ ir }) => ir.hash));
  const rules = machine.rules.number;
  const modules: ListedModule[] = [];
  let letters = 0;
  for (const one of publishedSources(machine).slice(from)) {
    if (path !== undefined && !wanted.has(one.hash)) continue;
    if (letters > pageLettersMax) return { rules, modules, next: one.position };
    const isNewest = machine.names.get(one.path)?.current === one.hash;
    const publishers = isNewest ? publishersOf(machine, one.path).map((bytes) => hexOf({ bytes })) : [];
    modules.push(publishers.length === 0 ? one : { ...one, publishers });
    letters += one.source.length + one.hash.length * (1 + publishers.length);
  }
  const upgrade = machine.upgrades.get(path ?? "");
  return { rules, modules, next: null, ...(upgrade && { underWay: upgrade.source }) };
}
