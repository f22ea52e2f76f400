/** Checks the fields of a JSON file that people exchange, and names the first wrong one. */
import { isTable } from "../settings/layers.ts";
import { matchesSchema, type Schema } from "../settings/matches-schema.ts";

/** A key of the file; `expects` completes "must be ...". */
export type Field = { readonly schema: Schema; readonly expects: string };
type Fields = Readonly<Record<string, Field>>;

export function hexField(bytes: number): Field {
  return {
    schema: { type: "string", pattern: `^[0-9a-f]{${2 * bytes}}$` },
    expects: `${2 * bytes} hex digits in lower case`,
  };
}

/** `where` is the path of the object in its file; "" for the whole file. */
export function flawOfFields(where: string, fields: Fields, value: unknown): string | undefined {
  if (!isTable(value)) return `${where || "the file"} must be an object with ${Object.keys(fields).join(", ")}`;
  const at = (key: string) => (where === "" ? key : `${where}.${key}`);
  for (const [key, { schema, expects }] of Object.entries(fields)) {
    if (!Object.hasOwn(value, key)) return `${at(key)} is missing; must be ${expects}`;
    if (!matchesSchema(schema, value[key])) return `${at(key)} must be ${expects}; is ${JSON.stringify(value[key])}`;
  }
  const unknown = Object.keys(value).find((key) => !Object.hasOwn(fields, key));
  return unknown === undefined
    ? undefined
    : `${at(unknown)} is unknown; the fields are ${Object.keys(fields).join(", ")}`;
}
