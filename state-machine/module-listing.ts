/**
 * The question for the published modules' sources and the rules in force. It has no line feed, unlike a query, and its answer is JSON.
 *
 *   juno/modules FROM          all versions from this position on
 *   juno/modules FROM PATH     of those, the newest version of a path, and all that it imports
 */
import { type Machine, moduleNamed } from "../hopper/run/machine.ts";
import { decodeUtf8 } from "../hopper/run/utf8.ts";
import type { Outcome } from "./outcome.ts";
import { type PublishedSource, publishedSources } from "./recheck.ts";

export type ModuleListing = {
  readonly rules: number;
  readonly modules: readonly PublishedSource[];
  /** Where the next page begins; null after the last. */
  readonly next: number | null;
};

/** A page ends with the source that exceeds this, so it fits into a frame even if JSON escapes every letter. */
const pageLettersMax = 100_000;

/** Undefined for any other question. */
export function answerListing(machine: Machine, question: Uint8Array): Outcome | undefined {
  const decoded = decodeUtf8(question);
  const [, from, path] = (decoded.ok && /^juno\/modules (\d{1,15})(?: (\S+))?$/.exec(decoded.text)) || [];
  if (from === undefined) return undefined;
  return { ok: true, text: JSON.stringify(listModules(machine, Number(from), path)), diff: [] };
}

function listModules(machine: Machine, from: number, path: string | undefined): ModuleListing {
  const root = path === undefined ? undefined : moduleNamed(machine, path);
  const rules = machine.rules.number;
  const modules: PublishedSource[] = [];
  let letters = 0;
  for (const one of publishedSources(machine).slice(from)) {
    if (path !== undefined && root?.ir.hash !== one.hash && !root?.modules.has(one.hash)) continue;
    if (letters > pageLettersMax) return { rules, modules, next: one.position };
    modules.push(one);
    letters += one.source.length + one.hash.length;
  }
  return { rules, modules, next: null };
}
