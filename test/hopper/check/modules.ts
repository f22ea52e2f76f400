/** Modules for the tests of the checker: those of the repository, and short texts. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { CheckedModule } from "../../../hopper/check/checked-module.ts";
import { type Checked, checkModule, type Imports } from "../../../hopper/check/module.ts";
import type { Diagnostic } from "../../../hopper/check/report.ts";
import { newestRules } from "../../../hopper/ir/rules.ts";

const room = join(import.meta.dirname, "../../../hopper");

export const coinSource: string = readFileSync(join(room, "std/coin.hop"), "utf8");
export const moneySource: string = readFileSync(join(room, "std/money.hop"), "utf8");
export const escrowSource: string = readFileSync(join(room, "demo/escrow.hop"), "utf8");

const known = new Map<string, CheckedModule>();
export const imports: Imports = (path) => known.get(path);

known.set("std/coin", accepted(coinSource));
known.set("std/money", accepted(moneySource, 2));

export function check(source: string, rules: number = newestRules): Checked {
  return checkModule(source, /^module (\S+)/.exec(source)?.[1] ?? "", imports, rules);
}

/** The module, or an error with all that is wrong with it. */
export function accepted(source: string, rules: number = newestRules): CheckedModule {
  const checked = check(source, rules);
  if (checked.ok) return checked.module;
  throw new Error(checked.diagnostics.map((d) => show(source, d)).join("\n"));
}

export function show(source: string, found: Diagnostic): string {
  const place = (at: number): string => {
    const before = source.slice(0, at).split("\n");
    return `${before.length}:${(before.at(-1) ?? "").length + 1}`;
  };
  const lines = [`${place(found.span.start)} ${found.code}: ${found.message}`];
  if (found.expected !== undefined) lines.push(`  expected ${found.expected}`);
  if (found.hint !== undefined) lines.push(`  hint: ${found.hint}`);
  for (const { span, message } of found.related) lines.push(`  ${place(span.start)} ${message}`);
  return lines.join("\n");
}
