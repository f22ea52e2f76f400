/** Turns the fractions in a value into numbers. SQL would read the exact text `1%20` as 1, and a spreadsheet cannot compute with it. */
import type { Shape } from "../../hopper/ir/ir.ts";
import { constructorsOf } from "../../hopper/json/columns.ts";
import { fieldsOf, type JsonValue, memberOf, type NamedShapes } from "../../hopper/json/interface.ts";

export const fractionForm: RegExp = /^(-?\d+)%([1-9]\d*)$/;

/** More than a double has. */
const digits = 25;

/** Whether values of this shape can contain a fraction. */
export function hasFractions(shape: Shape, shapes: NamedShapes): boolean {
  // A set's iterator also visits what is added meanwhile.
  const reached = new Set([shape]);
  for (const one of reached) {
    if (one.of === "Rat") return true;
    for (const part of partsOf(one, shapes)) reached.add(part);
  }
  return false;
}

function partsOf(shape: Shape, shapes: NamedShapes): readonly Shape[] {
  if (shape.of === "list") return [shape.item];
  if (shape.of === "map") return [shape.key, shape.value];
  return shape.of === "tuple" ? shape.items : constructorsOf(shape, shapes).flatMap(({ fields }) => fields);
}

/** Parts that do not fit the shape, such as shortened ones, stay as they are. */
export function withNumbers(value: JsonValue, shape: Shape | undefined, shapes: NamedShapes): unknown {
  if (shape === undefined || typeof value === "boolean") return value;
  if (typeof value === "string") return (shape.of === "Rat" ? numberOf(value) : undefined) ?? value;
  if (Array.isArray(value)) return value.map((item, i) => withNumbers(item, itemOf(shape, i), shapes));
  const own = constructorsOf(shape, shapes).find(({ name }) => name === memberOf(value, "$"));
  const fields = new Map(own && fieldsOf(own).map((field) => [field.name, field.shape]));
  return Object.fromEntries(
    Object.entries(value).map(([name, part]) => [name, withNumbers(part, fields.get(name), shapes)]),
  );
}

function itemOf(shape: Shape, position: number): Shape | undefined {
  if (shape.of === "map") return { of: "tuple", items: [shape.key, shape.value] };
  if (shape.of === "tuple") return shape.items[position];
  return shape.of === "list" ? shape.item : undefined;
}

/** Divides as integers, since numerator and denominator may each be too large for a double. */
function numberOf(text: string): number | undefined {
  const [, numerator, denominator] = fractionForm.exec(text) ?? [];
  if (numerator === undefined || denominator === undefined) return undefined;
  const places = Math.max(0, digits + denominator.length - numerator.length);
  return Number(`${(BigInt(numerator) * 10n ** BigInt(places)) / BigInt(denominator)}e-${places}`);
}
