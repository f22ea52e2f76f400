/** A row as flat columns, for SQL, CSV and the console: those of its key, then each field of a record, or else the whole `value`. */
import type { Shape } from "../ir/ir.ts";
import {
  type Field,
  fieldsOf,
  type JsonValue,
  keyColumnsOf,
  memberOf,
  type NamedShapes,
  type TableInterface,
} from "./interface.ts";

export type JsonRow = { readonly key: readonly JsonValue[]; readonly value: JsonValue };
export type Column = Field & { readonly read: (row: JsonRow) => JsonValue | undefined };

/** A field with the name of a key's column is called `value.NAME`. */
export function columnsOf(table: TableInterface, shapes: NamedShapes): readonly Column[] {
  const keys = keyColumnsOf(table).map((field, i): Column => ({ ...field, read: ({ key }) => key[i] }));
  const [only, another] = constructorsOf(table.value, shapes);
  const values: readonly Column[] =
    only === undefined || another !== undefined || only.fields.length === 0
      ? [{ name: "value", shape: table.value, read: ({ value }) => value }]
      : fieldsOf(only).map(columnOfField);
  const isTaken = (name: string): boolean => keys.some((key) => key.name === name);
  return [...keys, ...values.map((one) => (isTaken(one.name) ? { ...one, name: `value.${one.name}` } : one))];
}

export function columnOfField(field: Field): Column {
  return { ...field, read: ({ value }) => memberOf(value, field.name) };
}

/** None unless it is a named type. */
export function constructorsOf(shape: Shape, shapes: NamedShapes): NamedShapes[number]["constructors"] {
  return shape.of === "named" ? (shapes[shape.index]?.constructors ?? []) : [];
}
