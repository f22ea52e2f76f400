/**
 * Gas for printing a call's outcome, from rules 7 on. It follows the printers of print/show.ts. The call has paid for the parts of all
 * large values before, which bounds these walks.
 */
import { limits, outcomeCharges } from "../ir/cost-table.ts";
import type { IrCommand, NamedShape, Shape } from "../ir/ir.ts";
import { hasDeepKey } from "./codec/deep-keys.ts";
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
    letters += ir.path.length + declared.name.length;
    let at = 0;
    for (const { name, shape } of declared.fields)
      letters += name.length + lettersOf(fields[at++] ?? 0, shape, ir.shapes);
  }
  for (const { table, key, before, row } of execution.journal.writes) {
    const { shape } = table;
    letters += shape.name.length + lettersOf(key, shape.key, table.shapes);
    if (before !== undefined) letters += lettersOf(before, shape.value, table.shapes);
    if (row.value !== undefined) letters += lettersOf(row.value, shape.value, table.shapes);
  }
  const used = Math.min(execution.circumstances.gasLimit, limits.gas) - execution.gasLeft;
  const gas = Math.ceil(letters / shownLettersPerGas) - freeOutcomeGas - Math.floor(used / usedGasPerFree);
  if (gas > 0) execution.spend(gas);
}

function lettersOf(value: Value, shape: Shape, shapes: Shapes): number {
  if (typeof value === "number" || typeof value === "boolean") return perPart;
  if (typeof value === "string") return lettersOfText(value);
  if (typeof value === "bigint") return lettersOfInt(value);
  switch (shape.of) {
    case "Principal":
      return lettersOfPrincipal(value as Data);
    case "named": {
      const made = shapes[shape.index]?.constructors[(value as Data)[0]];
      if (made === undefined) throw new Error("assert: a value has the constructors of its shape");
      let sum = made.name.length + lettersOfFields(value as Data, made.fields, shapes);
      for (const label of made.labels) sum += label === null ? 0 : label.length;
      return sum;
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
