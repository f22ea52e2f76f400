/** Sums what a command's diff moves. Amounts are found in values by their shapes, so coins inside other assets count. */
import type { NamedShape, Shape } from "../ir/ir.ts";
import type { Rules } from "../ir/rules.ts";
import { encodeFree } from "./codec/canonical.ts";
import { equal } from "./compare.ts";
import type { Promised } from "./execution.ts";
import { fault } from "./fault.ts";
import { add, subtract } from "./primitives/integer.ts";
import type { Change } from "./tables/journal.ts";
import type { Table } from "./tables/table.ts";
import type { Data, Int, List, Value } from "./value.ts";

/**
 * Amounts of one unit. A *wrapper* is an asset with an amount that may hold further assets. Its amount often repeats theirs, as in the
 * modules of std/money/…, so the two are kept apart.
 */
type Amounts = {
  /** Of assets that are no wrappers, and in none. */
  plain: Int;
  /** Of the outermost wrappers. */
  declared: Int;
  /** Of the assets in these that are no wrappers. */
  held: Int;
  /** Of the wrappers in wrappers. */
  between: Int;
};

/** `unit` is undefined for all units. Assets that name no unit count if `bare`. `by` adds an amount to a sum, or subtracts it. */
type Counting = Amounts & {
  readonly shapes: readonly NamedShape[];
  readonly unit: Value | undefined;
  readonly bare: boolean;
  by: (sum: Int, amount: Int) => Int;
};

function startCounting(shapes: readonly NamedShape[], unit: Value | undefined, bare: boolean): Counting {
  return { plain: 0, declared: 0, held: 0, between: 0, shapes, unit, bare, by: add };
}

/** The sum of all amounts of a unit in a value, or of all units if `unit` is undefined. */
export function amountIn(value: Value, shape: Shape, shapes: readonly NamedShape[], unit: Value | undefined): Int {
  const counting = startCounting(shapes, unit, true);
  count(counting, value, shape, false);
  return sumOf(counting);
}

function sumOf({ plain, declared, held, between }: Amounts): Int {
  return add(add(plain, declared), add(held, between));
}

function count(counting: Counting, value: Value, shape: Shape, isWrapped: boolean): void {
  if (shape.of === "list") for (const item of (value as List).items) count(counting, item, shape.item, isWrapped);
  else if (shape.of === "tuple") countFields(counting, value as Data, shape.items, isWrapped);
  if (shape.of !== "named") return;
  const data = value as Data;
  const { amount, constructors } = counting.shapes[shape.index] as NamedShape;
  const counts = amount !== null && isOfUnit(counting, data, amount.unit);
  if (counts) {
    const own = data[amount.amount + 1] as Int;
    if (amount.holdsMore && isWrapped) counting.between = counting.by(counting.between, own);
    else if (amount.holdsMore) counting.declared = counting.by(counting.declared, own);
    else if (isWrapped) counting.held = counting.by(counting.held, own);
    else counting.plain = counting.by(counting.plain, own);
  }
  if (amount === null || amount.holdsMore)
    countFields(counting, data, constructors[data[0]]?.fields ?? [], isWrapped || counts);
}

function countFields(counting: Counting, data: Data, fields: readonly Shape[], isWrapped: boolean): void {
  for (let i = 0; i < fields.length; i++) count(counting, data[i + 1] ?? 0, fields[i] as Shape, isWrapped);
}

function isOfUnit({ unit, bare }: Counting, data: Data, field: number | null): boolean {
  return field === null ? bare : unit === undefined || equal(data[field + 1] as Value, unit);
}

/** The change of a row's amount of a unit. From rules 4 on, wrappers and what they hold count once: with the smallest of their changes. */
function gainOf({ table, key, before, after }: Change, unit: Value | undefined, rules: Rules): Int {
  const { shape, shapes } = table;
  // An asset without a unit has the unit of the row's key.
  const bare = unit === undefined || !table.hasUnits || equal((key as Data)[1] as Value, unit);
  const gains = startCounting(shapes, unit, bare);
  if (after !== undefined) count(gains, after, shape.value, false);
  gains.by = subtract;
  if (before !== undefined) count(gains, before, shape.value, false);
  if (rules.number < 4) return sumOf(gains);
  return add(gains.plain, smallerChange(gains.declared, smallerChange(gains.held, gains.between)));
}

/** 0 only if both are. */
function smallerChange(a: Int, b: Int): Int {
  return a === 0 || (b !== 0 && b < a) ? b : a;
}

function accountOf({ table, key }: Change): Value {
  return table.hasUnits ? ((key as Data)[2] as Value) : key;
}

function isOf(change: Change, account: Value): boolean {
  return equal(accountOf(change), account);
}

/** Faults with MovesViolated unless, in one table, the accounts gained and lost exactly what was promised and no other row changed. */
export function checkMoves(promised: Promised, changes: readonly Change[], rules: Rules): void {
  const { tables, unit, accounts } = promised;
  const left = gainsOf(promised);
  let moved: Table | undefined;
  for (const change of changes) {
    if (!tables.includes(change.table)) continue;
    const gain = gainOf(change, unit, rules);
    if (gain === 0) continue;
    // All changes have to be in one table: coins taken here and receipts issued there are no payment.
    moved ??= change.table;
    if (moved !== change.table) fault("MovesViolated");
    const owner = ownerOf(accounts, change);
    left[owner] = subtract(left[owner] as Int, gain);
  }
  let isKept = true;
  for (const amount of left) if (amount !== 0) isKept = false;
  if (!isKept) checkTogether(accounts, left);
}

/** The signed change that each account has to have. */
function gainsOf({ amounts, gains }: Promised): Int[] {
  const [first, second] = amounts as readonly Int[];
  // The fast path: most promises have one payer and one payee.
  if (amounts.length === 2 && first !== undefined && second !== undefined)
    return [gains[0] === true ? first : subtract(0, first), gains[1] === true ? second : subtract(0, second)];
  return amounts.map((amount, i) => (gains[i] === true ? (amount as Int) : subtract(0, amount as Int)));
}

/** An account that is listed twice has to change by the sum of both amounts. */
function checkTogether(accounts: readonly Value[], left: readonly Int[]): void {
  const sums = new Map<string, Int>();
  for (const [i, account] of accounts.entries()) {
    const name = encodeFree(account);
    sums.set(name, add(sums.get(name) ?? 0, left[i] as Int));
  }
  for (const sum of sums.values()) if (sum !== 0) fault("MovesViolated");
}

function ownerOf(accounts: readonly Value[], change: Change): number {
  // The row was mostly looked up with the same key object.
  const same = accounts.indexOf(accountOf(change));
  if (same >= 0) return same;
  for (let i = 0; i < accounts.length; i++) if (isOf(change, accounts[i] as Value)) return i;
  return fault("MovesViolated");
}

/** A signer's own condition, whatever the program does: an account's rows in a table change by at least `least` of a unit. */
export type Expectation = {
  readonly table: Table;
  readonly account: Value;
  readonly unit: Value | undefined;
  readonly least: Int;
};

export function checkExpectations(expected: readonly Expectation[], changes: readonly Change[], rules: Rules): void {
  for (const { table, account, unit, least } of expected) {
    let gain: Int = 0;
    for (const change of changes) {
      if (change.table === table && isOf(change, account)) gain = add(gain, gainOf(change, unit, rules));
    }
    if (gain < least) fault("ExpectViolated");
  }
}
