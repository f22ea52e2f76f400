/** `npm run api`: writes sdk/types.ts from the gateway's schemas, so that the SDK has their types without loading their library. */
import { writeFileSync } from "node:fs";
import { z } from "zod";
import * as dealSchemas from "../gateway/deals/deal-schemas.ts";
import { jsonSchemaOf } from "../gateway/http/check-request.ts";
import * as schemas from "../gateway/http/schemas.ts";

type Schema = z.core.JSONSchema.JSONSchema;

/** Schemas that stand for a type of another file. */
const imported: Readonly<Record<string, readonly string[]>> = {
  "../hopper/json/interface.ts": ["JsonValue", "ModuleInterface"],
  "./check-receipt.ts": ["Receipt"],
};

/** The file before formatting. */
export function apiTypes(): string {
  const exported = [schemas, dealSchemas]
    .flatMap((file) => Object.values<unknown>(file))
    .filter((one) => one instanceof z.ZodType);
  const foreign = Object.values(imported).flat();
  const named = Object.entries(jsonSchemaOf(z.union(exported)).$defs ?? {}).filter(([name]) => !foreign.includes(name));
  return [
    "/** The JSON of a gateway. All numbers are below 2^53. Generated from gateway/http/schemas.ts by `npm run api`. */",
    ...Object.entries(imported).map(([file, names]) => `import type { ${names.join(", ")} } from "${file}";`),
    ...named.map(([name, schema]) => `\n${commentOf(schema)}export type ${name} = ${typeOf(schema)};`),
  ].join("\n");
}

function commentOf(schema: Schema | boolean): string {
  return typeof schema === "boolean" || schema.description === undefined ? "" : `/** ${schema.description} */\n`;
}

function typeOf(schema: Schema["items"]): string {
  if (typeof schema !== "object" || Array.isArray(schema)) return "unknown";
  const { $ref, anyOf, type } = schema;
  if ($ref !== undefined) return $ref.slice($ref.lastIndexOf("/") + 1);
  if (anyOf !== undefined) return anyOf.map(typeOf).join(" | ");
  if (Array.isArray(type)) return type.map((one) => typeOf({ ...schema, type: one })).join(" | ");
  const literals = schema.const === undefined ? schema.enum : [schema.const];
  if (literals !== undefined) return literals.map((one) => JSON.stringify(one)).join(" | ");
  if (type === "array") return `readonly (${typeOf(schema.items)})[]`;
  if (type === "object") return objectTypeOf(schema);
  return type === "integer" ? "number" : (type ?? "unknown");
}

function objectTypeOf({ properties, required = [], additionalProperties }: Schema): string {
  if (properties === undefined) return `Readonly<Record<string, ${typeOf(additionalProperties)}>>`;
  const members = Object.entries(properties).map(
    ([name, member]) =>
      `${commentOf(member)}readonly ${name}${required.includes(name) ? "" : "?"}: ${typeOf(member)};\n`,
  );
  return `{\n${members.join("")}}`;
}

if (import.meta.main) writeFileSync(new URL("../sdk/types.ts", import.meta.url), apiTypes());
