/** Finds the shapes whose values are small records: without lists, maps, functions or recursion. Their code is generated or cached. */
import type { NamedShape, Shape } from "../../ir/ir.ts";

const partsMax = 64;

/** Whether all values of this shape have the same small number of parts. */
export function hasFewParts(shape: Shape, shapes: readonly NamedShape[]): boolean {
  return partsOf(shape, shapes, partsMax) < partsMax;
}

/** The same for several values together. */
export function haveFewParts(fields: readonly Shape[], shapes: readonly NamedShape[]): boolean {
  return partsOfAll(fields, shapes, partsMax) < partsMax;
}

/** The number of parts of a value of this shape, counted up to `most`. Lists, maps and closures may have any number. */
function partsOf(shape: Shape, shapes: readonly NamedShape[], most: number): number {
  if (shape.of === "list" || shape.of === "map" || shape.of === "function" || most <= 0) return most;
  if (shape.of === "tuple") return partsOfAll(shape.items, shapes, most);
  if (shape.of !== "named") return 1;
  const named = shapes[shape.index];
  if (named === undefined) throw new Error("assert: shapes are whole");
  return partsOfAll(firstFields(named), shapes, most);
}

const fieldsByShape = new WeakMap<NamedShape, readonly Shape[]>();

/** The fields of all constructors, as far as they are counted. Cached, since a type may have thousands of constructors. */
function firstFields(named: NamedShape): readonly Shape[] {
  const before = fieldsByShape.get(named);
  if (before !== undefined) return before;
  const first: Shape[] = [];
  for (const { fields } of named.constructors) {
    if (fields.length > 0 && first.length < partsMax) first.push(...fields.slice(0, partsMax));
  }
  fieldsByShape.set(named, first);
  return first;
}

function partsOfAll(inner: readonly Shape[], shapes: readonly NamedShape[], most: number): number {
  let parts = 1;
  for (const one of inner) if (parts < most) parts += partsOf(one, shapes, most - parts);
  return Math.min(parts, most);
}
