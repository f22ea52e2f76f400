/**
 * The rules that decide the outcome of commands, by number. Each version of Juno keeps all older rules, so every ledger replays to the same
 * results. Costs are data here; other differences are written where they matter, as `if (rules.number >= 2)`.
 * Shapes, tables and the numbers of functions are the same under all rules, since stored rows refer to them.
 */

import {
  type Bounds,
  type CostTable,
  correctedBounds,
  costTable,
  limits,
  looseBounds,
  sizeCharges,
  surcharges,
  tightBounds,
} from "./cost-table.ts";
import { guardCosts } from "./guards.ts";

export type Rules = { readonly number: number; readonly costs: CostTable; readonly bounds: Bounds };

export const rules1: Rules = { number: 1, costs: costTable, bounds: looseBounds };

/** Types of published modules may name values. All else is as under rules 1. */
export const rules2: Rules = { number: 2, costs: costTable, bounds: looseBounds };

/** A stricter checker, checks of assets at run time, bounded work, and signers' authority alone: docs/hopper/rules.md. */
export const rules3: Rules = { number: 3, costs: costTable, bounds: tightBounds };

/** More forms of the language, and a checker that refuses misleading ones. Modules of rules 3 go on running: docs/hopper/rules.md. */
export const rules4: Rules = { number: 4, costs: costTable, bounds: tightBounds };

/** Loops that stop early, corrected gas costs, and clocks that count again once corrected: docs/hopper/rules.md. */
export const rules5: Rules = { number: 5, costs: costTable, bounds: correctedBounds };

/** Work on a value ends with the gas, and the checker refuses spellings with a second meaning: docs/hopper/rules.md. */
export const rules6: Rules = { number: 6, costs: costTable, bounds: correctedBounds };

const known: readonly Rules[] = [rules1, rules2, rules3, rules4, rules5, rules6];

/** The newest rules that this program knows, by number. */
export const newestRules: number = known.length;

/** For tools and tests that name no rules. A ledger always names its own. */
export const defaultRules: Rules = rulesOf(newestRules);

/** Throws an error with a message of one line if this version of Juno does not know the rules. */
export function rulesOf(number: number): Rules {
  const found = known.find((rules) => rules.number === number);
  if (found !== undefined) return found;
  throw new Error(
    `the log needs rules ${number}, and this program knows up to ${known.length}: install a newer version of Juno`,
  );
}

/** The costs and the limits, one on each line, in ASCII. From rules 2 on, the first line is the number of the rules. */
export function costTableText({ number, costs, bounds }: Rules): string {
  const later = [number >= 5 ? surcharges : {}, number >= 6 ? sizeCharges : {}];
  const tables = number >= 3 ? [costs, limits, bounds, guardCosts, ...later] : [costs, limits];
  const lines = tables.flatMap((table) => Object.entries(table)).map(([name, value]) => `${name} ${value}\n`);
  return `${number === 1 ? "" : `rules ${number}\n`}${lines.join("")}`;
}

/** The hash that identifies the rules in every state. */
export function costTableHash(sha256: (bytes: Uint8Array) => Uint8Array, rules: Rules): Uint8Array {
  const text = costTableText(rules);
  const bytes = new Uint8Array(text.length);
  for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at);
  return sha256(bytes);
}
