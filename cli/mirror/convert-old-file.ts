/**
 * Converts the events in a mirror of version 0.3, whose fractions are only text. They cannot be read again, since the
 * log may be pruned. The tables need no conversion: the mirror reads them all again in the same transaction.
 */
import type { Field, JsonValue, ModuleInterface, NamedShapes } from "../../hopper/json/interface.ts";
import { exactNameOf, numericCellOf } from "./cell.ts";
import { hasFractions } from "./fractions.ts";
import type { SqlFile } from "./sql-file.ts";
import { ensureTable, type SqlTable } from "./sql-tables.ts";

export type Conversion = {
  readonly do: "convert";
  readonly table: SqlTable;
  readonly field: Field;
  readonly shapes: NamedShapes;
};

/** One step for each field of the module's events that can hold a fraction. */
export function conversionsOf({ path, events, shapes }: ModuleInterface): Conversion[] {
  return events.flatMap(({ name, fields }) => {
    const table = { kind: "event", name: `${path}.${name}` } as const;
    return fields
      .filter(({ shape }) => hasFractions(shape, shapes))
      .map((field): Conversion => ({ do: "convert", table, field, shapes }));
  });
}

export function convertColumn(file: SqlFile, { table: events, field: { name, shape }, shapes }: Conversion): void {
  const { table, columns } = ensureTable(file, events, [name, exactNameOf(name)]);
  const [column, exact] = [columns.get(name), columns.get(exactNameOf(name))];
  if (column === undefined || exact === undefined) return;
  file.db.function("juno_numbers", (cell) => {
    const text = String(cell);
    const numeric = numericCellOf(valueIn(text), shape, shapes);
    return typeof numeric === "number" || typeof numeric === "string" ? numeric : text;
  });
  file.db.exec(
    `UPDATE ${table} SET ${exact} = ${column}, ${column} = juno_numbers(${column}) WHERE ${exact} IS NULL AND typeof(${column}) = 'text'`,
  );
}

/** A cell has JSON, a fraction, or the name of a constructor. */
function valueIn(cell: string): JsonValue {
  try {
    return /^[[{]/.test(cell) ? JSON.parse(cell) : cell;
  } catch {
    // The field was a text in an earlier version of its module.
    return cell;
  }
}
