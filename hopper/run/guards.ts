/**
 * Applies guards (ir/guards.ts) to arguments, results and rows: the second defence behind the checker. This file defines their meaning;
 * generate-guards.ts writes faster code for the common cases.
 *
 * Limits: lambdas and a function's tail calls to itself have no guards of their own, so an asset that is created there
 * has no label until it reaches the next guard. Guards track the assets inside a `once` function, not the function
 * itself.
 */
import { limits } from "../ir/cost-table.ts";
import {
  type DataGuard,
  type FunctionGuard,
  type Guard,
  guardCosts,
  type RowGuard,
  type TypeValue,
} from "../ir/guards.ts";
import { unknown, visitGas } from "./assets.ts";
import type { Execution, Linked } from "./execution.ts";
import { fault } from "./fault.ts";
import { isNegative } from "./primitives/integer.ts";
import { primitives } from "./primitives/primitives.ts";
import { moduleOf } from "./steps.ts";
import type { Data, Int, List, Value } from "./value.ts";

/** Where guards run. `interpret` runs the functions that types call. */
export type Guarding = {
  readonly execution: Execution;
  readonly module: Linked;
  readonly interpret: (module: Linked, index: number, values: readonly Value[], execution: Execution) => Value;
};

/** The meaning of the names and type parameters in a guard. `pass` leaves a value as it is; `take` and `put` return a converted copy. */
export type GuardScope = {
  readonly at: Guarding;
  readonly use: "pass" | "take" | "put";
  readonly names: Value[];
  readonly types: readonly ({ readonly guard: Guard; readonly scope: GuardScope } | undefined)[];
};

/** Returns the scope for the function's result. Parameters in braces get their values from the arguments' labels. */
export function guardArguments(at: Guarding, { erased, params }: FunctionGuard, args: readonly Value[]): GuardScope {
  at.execution.assets.charge(visitGas(erased + args.length));
  const scope: GuardScope = { at, use: "pass", names: [...new Array<Value>(erased).fill(unknown), ...args], types: [] };
  for (const [i, arg] of args.entries()) applyGuard(scope, params[i] ?? null, arg);
  return scope;
}

/**
 * Converts a row's value between its stored form and the one that commands hold. The type is that of `founder` if there is one, so that no
 * later version can give stored rows another meaning.
 */
export function guardRow(
  at: Guarding,
  row: { readonly table: number; readonly guard: RowGuard; readonly founder: Linked | undefined },
  use: "take" | "put",
  key: Value,
  value: Value,
): Value {
  const { founder } = row;
  if (founder !== undefined) at.execution.ground.renew(founder);
  const original = founder?.ir.tables[row.table]?.guard;
  const isOriginal = founder !== undefined && original?.isReliable === true;
  const guard = isOriginal ? original : row.guard;
  const names = guard.columns === 1 ? [key] : (key as Data).slice(1);
  return applyGuard({ at: isOriginal ? { ...at, module: founder } : at, use, names, types: [] }, guard.value, value);
}

/** Generated code checks values of this depth without recursion, so they count against no limit. */
const straightDepth = 2;

export function applyGuard(scope: GuardScope, guard: Guard, value: Value, depth = 1): Value {
  if (guard === null) return value;
  const { assets, nesting } = scope.at.execution;
  if (depth > straightDepth && (depth > limits.valueNesting || nesting + depth > limits.nesting))
    fault("DepthExceeded");
  switch (guard.of) {
    case "evidence":
      bindNames(scope, guard.who, assets.evidence(value as Data, compute(scope, guard.who, depth)));
      return value;
    case "param": {
      const given = scope.types[guard.index];
      return given === undefined ? value : applyGuard(given.scope, given.guard, value, depth);
    }
    case "list": {
      const { items } = value as List;
      assets.charge(visitGas(items.length));
      const guarded: Value[] = [];
      for (const item of items) guarded.push(applyGuard(scope, guard.item, item, depth + 1));
      return scope.use === "pass" ? value : { items: guarded };
    }
    case "tuple": {
      assets.charge(visitGas(guard.items.length));
      const parts = scope.use === "pass" ? (value as Parts) : ([...(value as Data)] as Parts);
      guardFields(scope, guard.items, parts, depth);
      return parts;
    }
    case "data":
      return guardData(scope, guard, value as Parts, depth);
  }
}

type Parts = [tag: number, ...fields: Value[]];

function guardData(scope: GuardScope, { declared, types, values }: DataGuard, value: Parts, depth: number): Value {
  const { at, use } = scope;
  const { assets } = at.execution;
  const fields = declared.constructors[value[0]] ?? [];
  assets.charge(visitGas(fields.length + values.length));
  const parts = use === "pass" ? value : (value.slice(0, fields.length + 1) as Parts);
  if (declared.isAsset && use === "take") assets.hold(parts, values.length);
  if (declared.isAsset && use === "put") assets.useUp(value, fields.length);
  const names = values.map((named, i) => {
    if (named === null) return unknown;
    const wanted = compute(scope, named, depth);
    if (!declared.isAsset) return wanted;
    const label = assets.label(use === "put" ? value : parts, fields.length + 2 + i, wanted);
    if (wanted === unknown) bindNames(scope, named, label);
    return label;
  });
  if (fields.every((field) => field === null)) return parts;
  for (let i = 1; i <= fields.length; i++) names.push(value[i] ?? unknown);
  const given = types.map((guard) => (guard?.of === "param" ? scope.types[guard.index] : { guard, scope }));
  guardFields({ at, use, names, types: given }, fields, parts, depth);
  return parts;
}

function guardFields(scope: GuardScope, guards: readonly Guard[], parts: Parts, depth: number): void {
  for (let i = 0; i < guards.length; i++) {
    const guarded = applyGuard(scope, guards[i] ?? null, parts[i + 1] ?? unknown, depth + 1);
    if (scope.use !== "pass") parts[i + 1] = guarded;
  }
}

/** Gives unknown names the value found in their place, such as `code` in `Coin(Unit(bank, code))`. */
function bindNames(scope: GuardScope, named: TypeValue, found: Value): void {
  if (named.op === "name" && scope.names[named.index] === unknown) {
    // Functions rely on their types: `range` of a negative number would give gas back.
    if (named.isNat && found !== unknown && isNegative(found as Int)) fault("Negative");
    scope.names[named.index] = found;
  }
  if (named.op !== "construct" || !Array.isArray(found) || found[0] !== named.tag) return;
  for (const [i, arg] of named.args.entries()) bindNames(scope, arg, found[i + 1] ?? unknown);
}

/** The result is unknown if a name in it is. */
function compute(scope: GuardScope, named: TypeValue, depth: number): Value {
  if (named.op === "const") return named.value;
  if (named.op === "name") return scope.names[named.index] ?? unknown;
  const { execution } = scope.at;
  if (named.op === "field") {
    execution.assets.charge(guardCosts.part);
    const whole = compute(scope, named.of, depth + 1);
    return whole === unknown ? unknown : ((whole as Data)[named.index + 1] ?? unknown);
  }
  execution.assets.charge(visitGas(named.args.length));
  const args: Value[] = [];
  for (const arg of named.args) args.push(compute(scope, arg, depth + 1));
  if (args.includes(unknown)) return unknown;
  if (named.op === "construct") return [named.tag, ...args];
  if (named.op === "list") return { items: args };
  if (named.op === "call") return callNamed(scope.at, named, args, depth);
  const primitive = primitives.get(named.name);
  if (primitive === undefined) throw new Error(`assert: ${named.name} is no primitive`);
  const [a = 0, b = 0, c = 0] = args;
  return primitive(execution, a, b, c);
}

function callNamed(at: Guarding, to: Extract<TypeValue, { op: "call" }>, args: readonly Value[], depth: number): Value {
  const { execution } = at;
  // The guard's own recursion uses the platform's stack too.
  execution.nesting += depth;
  execution.assets.isPaused = true;
  const value = at.interpret(moduleOf(at.module, to.module), to.index, args, execution);
  execution.assets.isPaused = false;
  execution.nesting -= depth;
  return value;
}
