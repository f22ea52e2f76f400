/** The reference evaluator, which defines the meaning of the IR as plainly as possible. Compiled code (generate.ts) has to agree with it. */

import type { Code, IrFunction, Pattern, Place } from "../ir/ir.ts";
import { equal, weight } from "./compare.ts";
import type { Execution, Linked } from "./execution.ts";
import { Fault, fault } from "./fault.ts";
import { applyGuard, guardArguments, guardRow } from "./guards.ts";
import { nestingOf } from "./nesting.ts";
import { primitives } from "./primitives/primitives.ts";
import {
  actorOf,
  emit,
  functionOf,
  moduleOf,
  placeOf,
  putRow,
  readRow,
  selfOf,
  tableOf,
  takeRow,
  valuesFor,
} from "./steps.ts";
import { scanCursor, scanKeys } from "./tables/scan.ts";
import { type Closure, type Data, just, type List, unit, type Value } from "./value.ts";

/** Runs a function on captured values and arguments. */
export function interpret(module: Linked, index: number, values: readonly Value[], execution: Execution): Value {
  if (module.ir.rules !== execution.ground.rules.number) execution.ground.renew(module);
  const of = functionOf(module, index);
  const nesting = nestingOf(of);
  execution.enter(module, nesting);
  const frame: Value[] = [...values];
  const scope = { frame, module, of, index, execution };
  const guard = execution.assets.isPaused ? undefined : of.guard;
  const guarded = guard && guardArguments({ execution, module, interpret }, guard, values);
  let value = run(of.body, scope, true);
  // A tail call of the function to itself uses no further depth.
  while (value === again) value = run(of.body, scope, true);
  if (guard && guarded) applyGuard(guarded, guard.result, value);
  execution.leave(nesting);
  return value;
}

type Scope = {
  readonly frame: Value[];
  readonly module: Linked;
  readonly of: IrFunction;
  readonly index: number;
  readonly execution: Execution;
};

/** The result that means "run the body again": the frame holds the new arguments. */
const again: Value = { items: [] };

/** Uses one frame of the platform's stack for each nested expression, and one more for those that act. */
function run(code: Code, scope: Scope, tail: boolean): Value {
  switch (code.op) {
    case "const":
      return code.value;
    case "slot":
      return at(scope.frame, code.slot);
    case "charge":
      scope.execution.spend(code.gas);
      code.visit?.();
      return run(code.rest, scope, tail);
    case "let":
      scope.frame[code.slot] = run(code.value, scope, false);
      return run(code.rest, scope, tail);
    case "if":
      return run(run(code.test, scope, false) === true ? code.yes : code.no, scope, tail);
    case "match":
      return run(chosen(code, scope), scope, tail);
    case "for":
      return code.condition === undefined ? runFor(code, scope) : runWhile(code, code.condition, scope);
    case "call":
      return runCall(code, scope, tail);
    case "closure":
      return {
        module: moduleOf(scope.module, code.of.module),
        index: code.of.index,
        captured: runAll(code.captures, scope),
      };
    case "construct":
      return constructed(code, runAll(code.fields, scope), scope.execution);
    case "list":
      return { items: runAll(code.items, scope) };
    case "field":
      return at(run(code.of, scope, false) as Data, code.index + 1);
    case "moves":
      return promise(code, scope);
    default:
      return runPlaced(code, scope);
  }
}

type Of<Op extends Code["op"]> = Extract<Code, { readonly op: Op }>;

function runAll(codes: readonly Code[], scope: Scope): Value[] {
  const values: Value[] = [];
  for (const code of codes) values.push(run(code, scope, false));
  return values;
}

function constructed({ tag, labels }: Of<"construct">, fields: readonly Value[], { assets }: Execution): Value {
  const parts: [number, ...Value[]] = [tag, ...fields];
  if (labels !== undefined && !assets.isPaused) assets.hold(parts, labels);
  return parts;
}

function useUpMatched(patterns: readonly Pattern[], values: readonly Value[], { assets }: Execution): void {
  if (!assets.isPaused) for (const [i, pattern] of patterns.entries()) assets.useUpMatched(pattern, values[i]);
}

function chosen(code: Of<"match">, scope: Scope): Code {
  const values = runAll(code.on, scope);
  for (const { patterns, body, usesUp } of code.cases) {
    if (!patterns.every((pattern, i) => fits(pattern, at(values, i), scope.frame, scope.execution))) continue;
    if (usesUp) useUpMatched(patterns, values, scope.execution);
    return body;
  }
  throw new Error("assert: a checked match has a case for every value");
}

function runFor(code: Of<"for">, scope: Scope): Value {
  const { frame } = scope;
  const { items } = run(code.list, scope, false) as List;
  frame[code.acc] = run(code.start, scope, false);
  for (const item of items) {
    frame[code.item] = item;
    frame[code.acc] = run(code.body, scope, false);
  }
  return at(frame, code.acc);
}

function runWhile(code: Of<"for">, condition: Code, scope: Scope): Value {
  const { frame } = scope;
  const { list } = code;
  const next =
    list.op === "scan" ? keysOf(list, runAll(list.args, scope), scope) : itemsOf(run(list, scope, false) as List);
  frame[code.acc] = run(code.start, scope, false);
  for (let item = next(); item !== undefined; item = next()) {
    frame[code.item] = item;
    if (run(condition, scope, false) !== true) break;
    frame[code.acc] = run(code.body, scope, false);
  }
  return at(frame, code.acc);
}

function itemsOf({ items }: List): () => Value | undefined {
  let done = 0;
  return () => items[done++];
}

function keysOf(code: Of<"scan">, args: readonly Value[], { execution, module, of }: Scope): () => Value | undefined {
  const atScan = <T>(step: () => T): T => {
    try {
      return step();
    } catch (error) {
      throw placed(error, code.place, of.name);
    }
  };
  const next = atScan(() => scanCursor(execution, tableOf(module, code.table), code.order, args));
  return () => atScan(next);
}

function runCall(code: Of<"call">, scope: Scope, tail: boolean): Value {
  const { frame, module, index, execution } = scope;
  const values = runAll(code.args, scope);
  if (tail && code.to.module === null && code.to.index === index) {
    for (const [slot, value] of values.entries()) frame[slot] = value;
    return again;
  }
  try {
    return interpret(moduleOf(module, code.to.module), code.to.index, values, execution);
  } catch (error) {
    throw placed(error, code.place, scope.of.name);
  }
}

/** Evaluates the parts first, and then the operation itself, whose faults report this place. */
function runPlaced(code: Of<"apply"> | Acting, scope: Scope): Value {
  const { module, execution } = scope;
  if (code.op === "apply") {
    const to = run(code.to, scope, false) as Closure;
    const args = runAll(code.args, scope);
    try {
      return interpret(to.module, to.index, valuesFor(execution, to, args), execution);
    } catch (error) {
      throw placed(error, code.place, scope.of.name);
    }
  }
  const parts = runAll(partsFirst(code), scope);
  let value: Value | undefined;
  try {
    value = act(code, parts, module, execution);
  } catch (error) {
    throw placed(error, code.place, scope.of.name);
  }
  return value ?? ("absent" in code ? run(code.absent, scope, false) : unit);
}

type Acting = Of<"primitive" | "fail" | "get" | "take" | "find" | "scan" | "put" | "emit">;

function partsFirst(code: Acting): readonly Code[] {
  switch (code.op) {
    case "primitive":
    case "scan":
      return code.args;
    case "fail":
      return [];
    case "emit":
      return code.fields;
    case "put":
      return [code.key, code.value];
    default:
      return [code.key];
  }
}

/** Undefined if the row does not exist. */
function act(code: Acting, parts: readonly Value[], module: Linked, execution: Execution): Value | undefined {
  const [a = 0, b = 0, c = 0] = parts;
  switch (code.op) {
    case "primitive": {
      if (code.name === "self") return selfOf(module);
      if (code.name === "selfAuth") return actorOf(execution, module);
      const primitive = primitives.get(code.name);
      if (primitive === undefined) throw new Error(`assert: ${code.name} is no primitive`);
      return primitive(execution, a, b, c);
    }
    case "fail":
      return fault("Fail", code.fault);
    case "get":
      return readRow(execution, placeOf(execution, tableOf(module, code.table), a));
    case "find": {
      const value = readRow(execution, placeOf(execution, tableOf(module, code.table), a));
      return value === undefined ? undefined : just(value);
    }
    case "scan":
      return scanKeys(execution, tableOf(module, code.table), code.order, parts);
    case "take": {
      const value = takeRow(execution, placeOf(execution, tableOf(module, code.table), a), a);
      return value === undefined ? undefined : converted(execution, module, code.table.index, "take", a, value);
    }
    case "put": {
      const row = placeOf(execution, tableOf(module, code.table), a);
      return putRow(execution, row, a, converted(execution, module, code.table.index, "put", a, b), code.fault);
    }
    default:
      return emit(execution, module, code.event, parts);
  }
}

function converted(
  execution: Execution,
  module: Linked,
  table: number,
  use: "take" | "put",
  key: Value,
  value: Value,
): Value {
  const guard = module.ir.tables[table]?.guard;
  if (guard === undefined) return value;
  const founder = module.tables[table]?.founder;
  return guardRow({ execution, module, interpret }, { table, guard, founder }, use, key, value);
}

function promise(code: Of<"moves">, scope: Scope): Value {
  const { module, execution } = scope;
  execution.spend(execution.costs.moves);
  const accounts: Value[] = [];
  const amounts: Value[] = [];
  for (const { account, amount } of code.changes) {
    accounts.push(run(account, scope, false));
    amounts.push(run(amount, scope, false));
  }
  const tables = code.tables.map((ref) => tableOf(module, ref).table);
  const gains = code.changes.map((change) => change.gains);
  execution.promise({ tables, unit: run(code.unit, scope, false), accounts, amounts, gains });
  return unit;
}

function at(values: readonly Value[], place: number): Value {
  const value = values[place];
  if (value === undefined) throw new Error("assert: every slot is set before it is read");
  return value;
}

/** Adds the place to a fault, unless an inner call has already done so. */
export function placed(error: unknown, place: Place, where: string): unknown {
  if (error instanceof Fault && error.where === undefined) {
    error.where = where;
    error.place = place;
  }
  return error;
}

/** Binds slots on the way. If the pattern does not match, the next one overwrites them. */
function fits(pattern: Pattern, value: Value, frame: Value[], execution: Execution): boolean {
  switch (pattern.test) {
    case "any":
      return true;
    case "bind":
      frame[pattern.slot] = value;
      return true;
    case "const":
      execution.spend(Math.floor(weight(pattern.value) / execution.costs.textBytesPerGas));
      return equal(pattern.value, value);
    case "construct": {
      const data = value as Data;
      return (
        data[0] === pattern.tag && pattern.fields.every((field, i) => fits(field, at(data, i + 1), frame, execution))
      );
    }
    case "list": {
      const { items } = value as List;
      const { items: wanted, rest } = pattern;
      if (items.length < wanted.length || (rest === null && items.length > wanted.length)) return false;
      if (!wanted.every((one, i) => fits(one, at(items, i), frame, execution))) return false;
      if (rest === null || rest.test === "any") return true;
      execution.spend(Math.ceil((items.length - wanted.length) / execution.costs.restItemsPerGas));
      return fits(rest, { items: items.slice(wanted.length) }, frame, execution);
    }
  }
}
