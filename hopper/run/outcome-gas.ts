/**
 * Gas for printing a call's outcome, from rules 7 on. It follows the printers of print/show.ts. The call has paid for the parts of all
 * large values before, which bounds these walks.
 */
import { limits, outcomeCharges } from "../ir/cost-table.ts";
import type { IrCommand, IrEvent, IrTable, NamedShape, Shape } from "../ir/ir.ts";
import { hasDeepKey } from "./codec/deep-keys.ts";
import { type OfShape, perShape } from "./codec/per-shape.ts";
import { type Part, recordOf, straightFunction } from "./codec/straight.ts";
import type { Execution } from "./execution.ts";
import { limbs } from "./primitives/integer.ts";
import { isUsual } from "./print/show.ts";
import {
  type Bytes,
  type Closure,
  type Data,
  type Dictionary,
  type Int,
  type List,
  principal,
  type Rat,
  type Value,
} from "./value.ts";

type Shapes = readonly NamedShape[];

const { freeOutcomeGas, usedGasPerFree, shownLettersPerGas } = outcomeCharges;
/** The walks add up letters, so the other prices are converted. */
const perPart = outcomeCharges.shownPart * shownLettersPerGas;
const perEscaped = outcomeCharges.escapedLetter * shownLettersPerGas;
const perLimb = outcomeCharges.shownLimb * shownLettersPerGas;
/** A key, a module or a function is printed with a hash in hex. */
const perHashed = perPart + 64;

/** To be called when the command has run. `shapes` are those of its module. */
export function spendOutcome(execution: Execution, command: IrCommand, shapes: Shapes, result: Value): void {
  let letters = lettersOf(result, command.result, shapes);
  for (const { module, event, fields } of execution.events) {
    const { ir } = module;
    const declared = ir.events[event];
    if (declared === undefined) throw new Error("assert: a module has the events that it tells");
    const counters = countersOf(declared, ir.shapes);
    letters += ir.path.length + declared.name.length;
    let at = 0;
    for (const { name } of declared.fields) letters += name.length + (counters[at] as Counter)(fields[at++] ?? 0);
  }
  for (const { table, key, before, row } of execution.journal.writes) {
    const counters = countersOf(table.shape, table.shapes);
    const ofValue = counters[1] as Counter;
    letters += table.shape.name.length + (counters[0] as Counter)(key);
    if (before !== undefined) letters += ofValue(before);
    if (row.value !== undefined) letters += ofValue(row.value);
  }
  const used = Math.min(execution.circumstances.gasLimit, limits.gas) - execution.gasLeft;
  const gas = Math.ceil(letters / shownLettersPerGas) - freeOutcomeGas - Math.floor(used / usedGasPerFree);
  if (gas > 0) execution.spend(gas);
}

/** Returns `lettersOf` a value of one shape. */
type Counter = (value: Value) => number;

const knownCounters = new WeakMap<IrEvent | IrTable, readonly Counter[]>();

/** For the fields of an event, or for the key and the value of a table. */
function countersOf(declared: IrEvent | IrTable, shapes: Shapes): readonly Counter[] {
  const known = knownCounters.get(declared);
  if (known !== undefined) return known;
  const parts = "fields" in declared ? declared.fields.map(({ shape }) => shape) : [declared.key, declared.value];
  const counters = parts.map((shape) => counterOf(shape, shapes));
  knownCounters.set(declared, counters);
  return counters;
}

/** A small record needs no walk: its names are counted once for its shape, and generated code adds the parts whose length varies. */
export const counterOf: OfShape<Counter> = perShape((shape, shapes) => {
  const record = recordOf(shape, shapes);
  if (record === undefined) return partCounter(shape, shapes);
  const varying: Part[] = [];
  const constant = constantLetters(record, shapes, varying);
  const sum = [constant, ...varying.map(({ value }, i) => `k${i}(${value})`)].join(" + ");
  const counters = varying.map((part) => partCounter(part.shape, shapes));
  return straightFunction<Counter>([`return ${sum};`], counters) ?? partCounter(shape, shapes);
});

/** Adds the parts that it does not count to `varying`. */
function constantLetters(part: Part, shapes: Shapes, varying: Part[]): number {
  const { shape, fields } = part;
  if (fields === undefined) {
    varying.push(part);
    return 0;
  }
  const made = shape.of === "named" ? shapes[shape.index]?.constructors[0] : undefined;
  const own = perPart + (made === undefined ? 0 : lettersOfNames(made));
  return fields.reduce((sum, field) => sum + constantLetters(field, shapes, varying), own);
}

function partCounter(shape: Shape, shapes: Shapes): Counter {
  if (shape.of === "Text") return lettersOfText as Counter;
  if (shape.of === "Principal") return lettersOfPrincipal as Counter;
  if (shape.of === "Int" || shape.of === "Nat") return lettersOfInt as Counter;
  return (value) => lettersOf(value, shape, shapes);
}

function lettersOfNames({ name, labels }: NamedShape["constructors"][number]): number {
  let sum = name.length;
  for (const label of labels) sum += label === null ? 0 : label.length;
  return sum;
}

export function lettersOf(value: Value, shape: Shape, shapes: Shapes): number {
  if (typeof value === "number" || typeof value === "boolean") return perPart;
  if (typeof value === "string") return lettersOfText(value);
  if (typeof value === "bigint") return lettersOfInt(value);
  switch (shape.of) {
    case "Principal":
      return lettersOfPrincipal(value as Data);
    case "named": {
      const made = shapes[shape.index]?.constructors[(value as Data)[0]];
      if (made === undefined) throw new Error("assert: a value has the constructors of its shape");
      return lettersOfNames(made) + lettersOfFields(value as Data, made.fields, shapes);
    }
    case "tuple":
      return lettersOfFields(value as Data, shape.items, shapes);
    case "list":
      return (value as List).items.reduce((sum: number, item) => sum + lettersOf(item, shape.item, shapes), perPart);
    case "map":
      return lettersOfMap(value as Dictionary, shape, shapes);
    case "Rat":
      return lettersOfInt((value as Rat).n) + lettersOfInt((value as Rat).d);
    case "function":
      return lettersOfFunction(value as Closure);
    default:
      return perPart + 2 * (value as Bytes).bytes.length;
  }
}

function lettersOfFunction({ module: { ir }, index, captured }: Closure): number {
  const { name = "", stored } = ir.functions[index] ?? {};
  const own = perHashed + ir.path.length + name.length;
  return stored?.captures.reduce((sum, shape, i) => sum + lettersOf(captured[i] ?? 0, shape, ir.shapes), own) ?? own;
}

function lettersOfFields(data: Data, fields: readonly Shape[], shapes: Shapes): number {
  let sum = perPart;
  for (let i = 0; i < fields.length; i++) sum += lettersOf(data[i + 1] ?? 0, fields[i] as Shape, shapes);
  return sum;
}

function lettersOfMap({ entries }: Dictionary, shape: Extract<Shape, { of: "map" }>, shapes: Shapes): number {
  let sum = perPart;
  for (const entry of entries) {
    // Rules 1 and 2 have stored keys that are too deep for recursion.
    sum += hasDeepKey(entry) ? perPart * entry.order.length : lettersOf(entry.key, shape.key, shapes);
    sum += perPart + lettersOf(entry.value, shape.value, shapes);
  }
  return sum;
}

function lettersOfText(text: string): number {
  return perPart + Math.min(text.length, outcomeCharges.textLettersMax) * (isUsual(text) ? 1 : perEscaped);
}

function lettersOfInt(value: Int): number {
  return typeof value === "number" ? perPart : perPart + perLimb * limbs(value);
}

function lettersOfPrincipal(who: Data): number {
  if (who[0] === principal.role) return perPart + lettersOfPrincipal(who[1] as Data) + lettersOfText(who[2] as string);
  if (who[0] !== principal.atLeast) return perHashed;
  const members = (who[2] as List).items as readonly Data[];
  return members.reduce((sum, member) => sum + lettersOfPrincipal(member), 2 * perPart + lettersOfInt(who[1] as Int));
}
