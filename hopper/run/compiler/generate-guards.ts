/**
 * Generates the code of guards. Evidence, assets without assets inside, and tuples of them get straight lines if their types name only
 * parameters and their fields. All other guards call guards.ts. Both do the same, in the same order and for the same gas.
 */
import { type DataGuard, type Guard, guardCosts, type TypeValue } from "../../ir/guards.ts";
import type { Pattern } from "../../ir/ir.ts";
import { unknown, visitGas } from "../assets.ts";
import { applyGuard, guardArguments, guardRow } from "../guards.ts";
import { type Body, constant, slotName, temporary } from "./generated-text.ts";

/** Limits the text of one guard, which is repeated wherever its function returns or is inlined. */
const partsMax = 8;
const guarding = "{ execution: x, module, interpret }";

/** The variables for the names in a guard. The first `erased` ones start as unknown. */
type Names = { readonly all: readonly string[]; readonly erased: number };

/** Generates the checks of a function's arguments. Returns a generator for the check of its result, given as a variable. */
export function guardEntry(body: Body): Body["guardResult"] {
  const { of, lines, module, text } = body;
  const { guard } = of;
  if (guard === undefined) return undefined;
  const { erased, params, result } = guard;
  const args = params.map((_, i) => slotName(body, i));
  const place = `p = ${body.called};`;
  lines.push(place);
  const isStraight = erased + args.length <= 2 * partsMax && [...params, result].every((one) => isPlain(one, erased));
  // A tail call overwrites the arguments that the result's type names.
  if (!isStraight || module.callThemselves.has(body.index)) {
    const scope = temporary(body);
    text.calls++;
    lines.push(
      `${scope} = ${constant(module, guardArguments)}(${guarding}, ${constant(module, guard)}, [${args.join(", ")}]);`,
    );
    return (value) =>
      lines.push(place, `${constant(module, applyGuard)}(${scope}, ${constant(module, result)}, ${value});`);
  }
  const unknowns = Array.from({ length: erased }, () => temporary(body));
  for (const name of unknowns) lines.push(`${name} = ${constant(module, unknown)};`);
  const names = { all: [...unknowns, ...args], erased };
  charge(body, visitGas(names.all.length));
  for (const [i, arg] of args.entries()) guardPlain(body, names, params[i] ?? null, arg);
  return (value) => {
    lines.push(place);
    guardPlain(body, names, result, value);
  };
}

/** Generates code that replaces the variable `value` by its form outside of the table (`take`) or inside (`put`). */
export function convertRow(body: Body, table: number, use: "take" | "put", key: string, value: string): void {
  const { lines, module, text } = body;
  const guard = module.linked.ir.tables[table]?.guard;
  if (guard === undefined) return;
  const founder = module.linked.tables[table]?.founder;
  const asset = guard.value;
  if (founder !== undefined || guard.columns > partsMax || asset?.of !== "data" || !isPlain(asset, 0)) {
    const row = constant(module, { table, guard, founder });
    text.calls++;
    lines.push(
      `${value} = ${constant(module, guardRow)}(${guarding}, ${row}, ${constant(module, use)}, ${key}, ${value});`,
    );
    return;
  }
  const all = guard.columns === 1 ? [key] : Array.from({ length: guard.columns }, (_, i) => `${key}[${i + 1}]`);
  const fields = fieldCount(asset);
  const parts = ["0", ...Array.from({ length: fields }, (_, i) => `${value}[${i + 1}]`)];
  charge(body, visitGas(fields + asset.values.length));
  if (use === "take") lines.push(`${value} = ${heldAsset(body, parts, asset.values.length)};`);
  else lines.push(`x.assets.useUp(${value}, ${fields});`);
  compareLabels(body, { all, erased: 0 }, asset, value);
  if (use === "put") lines.push(`${value} = [${parts.join(", ")}];`);
}

/** The expression for a new asset with this tag and these fields. */
export function heldAsset({ lines, module }: Body, parts: readonly string[], labels: number): string {
  lines.push("x.assets.held++;");
  return `[${[...parts, "true", ...new Array<string>(labels).fill(constant(module, unknown))].join(", ")}]`;
}

/** Generates code that uses up the assets that a matching pattern takes apart. */
export function useUpMatched(body: Body, pattern: Pattern, value: string): void {
  const { lines, module } = body;
  if (pattern.test !== "construct" && pattern.test !== "list") return;
  lines.push(`p = ${body.called};`);
  if (pattern.test === "list" || pattern.fields.some(({ test }) => test === "construct" || test === "list"))
    lines.push(`x.assets.useUpMatched(${constant(module, pattern)}, ${value});`);
  else if (pattern.isAsset) lines.push(`x.assets.useUp(${value}, ${pattern.fields.length});`);
}

function isPlain(guard: Guard, erased: number): boolean {
  if (guard === null) return true;
  if (guard.of === "evidence") return isPath(guard.who, erased);
  if (guard.of === "tuple")
    return guard.items.length <= partsMax && guard.items.every((item) => item?.of !== "tuple" && isPlain(item, erased));
  if (guard.of !== "data" || !guard.declared.isAsset) return false;
  const [fields = [], another] = guard.declared.constructors;
  if (another !== undefined || fields.length + guard.values.length > partsMax) return false;
  return fields.every((field) => field === null) && guard.values.every((one) => one === null || isPath(one, erased));
}

/** True for a name that accepts any label, and for a field of a name that is never unknown. */
function isPath(named: TypeValue, erased: number): boolean {
  if (named.op === "name") return !named.isNat;
  return named.op === "field" && named.of.op === "name" && named.of.index >= erased;
}

function guardPlain(body: Body, names: Names, guard: Guard, value: string): void {
  if (guard?.of === "evidence") {
    compare(body, names, guard.who, (wanted) => `x.assets.evidence(${value}, ${wanted})`);
  } else if (guard?.of === "tuple") {
    charge(body, visitGas(guard.items.length));
    for (const [i, item] of guard.items.entries()) guardPlain(body, names, item, `${value}[${i + 1}]`);
  } else if (guard?.of === "data") {
    charge(body, visitGas(fieldCount(guard) + guard.values.length));
    compareLabels(body, names, guard, value);
  }
}

function compareLabels(body: Body, names: Names, guard: DataGuard, value: string): void {
  for (const [i, named] of guard.values.entries()) {
    const position = fieldCount(guard) + 2 + i;
    if (named !== null) compare(body, names, named, (wanted) => `x.assets.label(${value}, ${position}, ${wanted})`);
  }
}

function compare(body: Body, { all, erased }: Names, named: TypeValue, call: (wanted: string) => string): void {
  if (named.op === "name") {
    const name = all[named.index] ?? "";
    body.lines.push(named.index < erased ? `${name} = ${call(name)};` : `${call(name)};`);
  } else if (named.op === "field" && named.of.op === "name") {
    charge(body, guardCosts.part);
    body.lines.push(`${call(`${all[named.of.index]}[${named.index + 1}]`)};`);
  }
}

function fieldCount({ declared }: DataGuard): number {
  return declared.constructors[0]?.length ?? 0;
}

function charge({ lines }: Body, gas: number): void {
  lines.push(`x.assets.charge(${gas});`);
}
