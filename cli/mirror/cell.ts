/** A value in one cell of a table, for SQL and CSV. */
import type { Shape } from "../../hopper/ir/ir.ts";
import type { Field, JsonValue, NamedShapes } from "../../hopper/json/interface.ts";
import { hasFractions, withNumbers } from "./fractions.ts";

export type Cell = string | bigint | number | boolean | null;

export type CellColumn<Item> = { readonly name: string; readonly read: (item: Item) => Cell };

/** Whole numbers are bigints, times are in RFC 3339 as far as that reaches, and nested values are JSON. */
export function cellOf(value: JsonValue | undefined, shape: Shape | undefined): Cell {
  if (typeof value !== "string") return typeof value === "object" ? JSON.stringify(value) : (value ?? null);
  if (!["Int", "Nat", "Duration", "Time"].includes(shape?.of ?? "") || !/^-?\d+$/.test(value)) return value;
  const time = new Date(shape?.of === "Time" ? Number(value) : Number.NaN);
  return time.getUTCFullYear() >= 0 && time.getUTCFullYear() <= 9999 ? time.toISOString() : BigInt(value);
}

/** The same with floating-point numbers in the places of fractions. */
export function numericCellOf(value: JsonValue | undefined, shape: Shape, shapes: NamedShapes): Cell {
  const numeric = value === undefined ? undefined : withNumbers(value, shape, shapes);
  if (typeof numeric === "number") return numeric;
  return typeof numeric === "object" ? JSON.stringify(numeric) : cellOf(value, shape);
}

/** No field's name has a space. */
export function exactNameOf(field: string): string {
  return `${field} exact`;
}

/** The name that SQL and CSV give a column, unless it is taken. */
export function titleOf(name: string): string {
  return name === timeField ? "_time" : name.replace(/ exact$/, "_exact");
}

/** A column with fractions has numbers. Its exact form comes after all other columns, so that those keep their names and places. */
export function cellColumns<Item>(
  columns: readonly (Field & { readonly read: (item: Item) => JsonValue | undefined })[],
  shapes: NamedShapes,
): CellColumn<Item>[] {
  const exact: CellColumn<Item>[] = [];
  const own = columns.map(({ name, shape, read }): CellColumn<Item> => {
    const readExact = (item: Item): Cell => cellOf(read(item), shape);
    if (!hasFractions(shape, shapes)) return { name, read: readExact };
    exact.push({ name: exactNameOf(name), read: readExact });
    return { name, read: (item) => numericCellOf(read(item), shape, shapes) };
  });
  return [...own, ...exact];
}

/** Stands for the column with the time of an event's entry. No field of a contract has a space in its name. */
export const timeField = "entry time";
