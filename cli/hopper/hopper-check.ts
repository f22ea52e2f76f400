/** `juno hopper check`: checks the syntax and types of modules, and the rules for assets. */

import { isMisleading } from "../../hopper/check/misleading.ts";
import type { Diagnostic } from "../../hopper/check/report.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import type { BrokenModule, LoadedModule } from "../../hopper/tools/load-modules.ts";
import { checkUnder, neededRules } from "../../hopper/tools/needed-rules.ts";
import { type Lines, linesOf, positionAt } from "../../hopper/tools/places.ts";
import type { Context } from "../context.ts";
import { type OutputForm, renderItems } from "../print-data.ts";
import { loadFiles } from "./load-file.ts";

export type HopperCheckFlags = { readonly output: OutputForm; readonly rules?: number };

/** For programs, such as editors: lines and columns from 1, columns in characters. */
type Item =
  | {
      readonly file: string;
      readonly ok: true;
      readonly path: string;
      readonly hash: string;
      /** The lowest rules under which a cluster accepts it. */
      readonly rules: number;
      /** Left out if it has none. */
      readonly warnings?: readonly Warning[];
    }
  | { readonly file: string; readonly ok: false; readonly mistakes: readonly Mistake[] };

type Mistake = {
  readonly code: string;
  readonly message: string;
  readonly line: number;
  readonly column: number;
  readonly endLine: number;
  readonly endColumn: number;
  readonly expected: string | null;
  readonly hint: string | null;
};

/** `isRefused` says that clusters with the newest rules refuse to publish the module because of it. */
type Warning = Mistake & { readonly isRefused: boolean };

export function hopperCheck(this: Context, { output, rules }: HopperCheckFlags, ...files: readonly string[]): void {
  const broken: BrokenModule[] = [];
  const loaded = loadFiles(this, files, {
    mistakesOf: (module) => mistakesUnder(module, rules ?? newestRules),
    ...(output !== "table" && { report: (one: BrokenModule) => broken.push(one) }),
  });
  const items: readonly Item[] = [
    ...loaded.map(({ module: one }) => {
      const { path, hash } = one.module;
      const warnings = warningsOf(one);
      return {
        file: one.file,
        ok: true,
        path,
        hash,
        rules: neededRules(one),
        ...(warnings.length > 0 && { warnings }),
      } as const;
    }),
    ...broken.map((one) => ({ file: one.file, ok: false, mistakes: mistakesOf(one) }) as const),
  ];
  const shown = (one: Extract<Item, { ok: true }>): string =>
    `${one.file}: ok, ${one.path} #"${one.hash}"${one.rules > 1 ? `, for clusters with rules ${one.rules}` : ""}`;
  const text = () => items.flatMap((one) => (one.ok ? shown(one) : [])).join("\n");
  this.process.stdout.write(renderItems(output, items, text));
}

/** Warnings are errors here, as in `juno contract publish`. Only the spellings that older rules accept stay warnings under those rules. */
function mistakesUnder(module: LoadedModule, rules: number): readonly Diagnostic[] {
  const refused = module.warnings.filter((found) => rules >= 6 || !isMisleading(found));
  if (refused.length > 0 || rules === newestRules) return refused;
  const checked = checkUnder(module, rules);
  if (!checked.ok) return checked.diagnostics;
  if (neededRules(module) <= rules) return [];
  const message = `this module or one of its imports needs rules ${neededRules(module)}`;
  return [{ code: "newer-rules", message, span: { start: 0, end: 0 }, related: [] }];
}

function mistakesOf({ text, diagnostics }: BrokenModule): readonly Mistake[] {
  const lines = linesOf(text);
  return diagnostics.map((found) => mistakeOf(lines, found));
}

function warningsOf({ text, warnings }: LoadedModule): readonly Warning[] {
  const lines = linesOf(text);
  return warnings.map((found) => ({ ...mistakeOf(lines, found), isRefused: isMisleading(found) }));
}

function mistakeOf(lines: Lines, { code, message, span, expected, hint }: Diagnostic): Mistake {
  const { line, column } = positionAt(lines, span.start);
  const { line: endLine, column: endColumn } = positionAt(lines, span.end);
  return { code, message, line, column, endLine, endColumn, expected: expected ?? null, hint: hint ?? null };
}
