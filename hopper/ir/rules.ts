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
  decodingCharges,
  limits,
  looseBounds,
  outcomeCharges,
  sizeCharges,
  surcharges,
  tightBounds,
} from "./cost-table.ts";
import { guardCosts } from "./guards.ts";

export type Rules = { readonly number: number; readonly costs: CostTable; readonly bounds: Bounds };

/**
 * Rules 1 and 2 hardly bound a command's work (`looseBounds`), so their replay can need several MiB of stack: the verbs that
 * replay restart themselves to get it, which takes `ulimit -s` of at least 8192. docs/hopper/rules.md has the known faults.
 */
export const rules1: Rules = { number: 1, costs: costTable, bounds: looseBounds };

/** Types of published modules may name values. All else is as under rules 1. */
export const rules2: Rules = { number: 2, costs: costTable, bounds: looseBounds };

/**
 * A stricter checker, guards, bounded work, and a limit on stored results.
 * - A signed command has up to 64 keys instead of 16, and its submitter is no longer a signer. It is spent even if it
 *   is refused, and its record expires after `until`.
 * - Request numbers start again after the replacement of a stolen key, and the admins can set a retired key's policy.
 * - Commands of older versions fault with `Superseded`, and an upgrade cannot rename or swap parameters.
 * - `key("consortium")` is the admins. Its roles "publisher" and "demo" guard new paths and the demo's commands.
 * - New in Hopper: the built-in functions from `evidence` to `bytesSlice`, `asset … once`, record update, defaults for
 *   fields, reading imported tables, a module's own `fn` in its types, and tests over state.
 */
export const rules3: Rules = { number: 3, costs: costTable, bounds: tightBounds };

/**
 * Entries get times and outcomes a root; quotas and deals begin. Earlier entries have no time, their receipts prove
 * only the commit, and their state counts against no quota.
 * - The checker's steps cost gas, and checkpoints are also spaced by gas. Publishing the same module again succeeds.
 * - A module's hash includes the names of key columns. The tools accept either hash in a pinned import.
 * - The checker refuses lower-case constructors and cases that are never reached. Modules of rules 3 go on running.
 * - New in Hopper: `scan`, `find`, `int`, `abs` of a Rat or Duration, tuples as keys, seconds in times, and short
 *   forms.
 */
export const rules4: Rules = { number: 4, costs: costTable, bounds: tightBounds };

/**
 * Adds `while`, charges `surcharges`, and lets a clock that was ahead count again once it is corrected. The admins can
 * publish std/deal again after a migration of std/money. The checker refuses anything after `..` in a list pattern,
 * since older rules read `[..rest, last]` as `[last, ..rest]`.
 */
export const rules5: Rules = { number: 5, costs: costTable, bounds: correctedBounds };

/**
 * Charges `sizeCharges`, and ends work on a value with `OutOfGas` where older rules may give `TooLarge`. Accepts a
 * whole literal before a fraction, and an `if` or `match` of another type after an operator.
 * The checker refuses these spellings, which older modules and queries keep with their old meaning:
 * - a line that is indented further than the statement above it, as under `else`, is a statement that always runs
 * - an `else` under the outer of two `if`s on one line belongs to the inner one
 * - a line `- tax` is a new statement, which subtracts nothing
 * - `get t[k] or 0 + n` is `get t[k] or (0 + n)`
 * - fields are computed in their declared order, whatever the written one
 */
export const rules6: Rules = { number: 6, costs: costTable, bounds: correctedBounds };

/**
 * Gas pays for what a call decodes and prints. A path below std/ begins only with the newest standard module. An
 * upgrade by a signer who has not published that path needs a pin, and a version that has been replaced cannot be
 * published again. A founded cluster begins with the demo off.
 */
export const rules7: Rules = { number: 7, costs: costTable, bounds: correctedBounds };

const known: readonly Rules[] = [rules1, rules2, rules3, rules4, rules5, rules6, rules7];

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
  const later = [
    number >= 5 ? surcharges : {},
    number >= 6 ? sizeCharges : {},
    number >= 7 ? { ...decodingCharges, ...outcomeCharges } : {},
  ];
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
