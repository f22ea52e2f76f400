/** Finds the fields of a body that its schema does not know, and has each judged by sdk/unknown-names.ts. */
import { z } from "zod";
import { isTable } from "../../config/settings/layers.ts";
import type { JsonPath } from "../../hopper/json/exact-json.ts";
import { type Judge, judgeOf, type Names, shownName } from "../../sdk/unknown-names.ts";
import { bodyValuesMax, unknownNamesMax } from "../limits.ts";

/** `flaw` continues a sentence about the place. */
export type UnknownField = { readonly path: JsonPath; readonly flaw: string };

/** The advice of a route on names that stand in the wrong place. */
export type Advice = Pick<Names, "guarded" | "elsewhere" | "key" | "isRead">;

type Walk = {
  readonly advice: Advice;
  /** For the unknown names so far, by the schema of their object. */
  readonly judges: Map<object, Map<string, Judge>>;
  readonly ignored: UnknownField[];
  values: number;
};

/**
 * Finds the first field that must not be ignored, and the first of each name that is. Removes fields that are null, as generated clients
 * write absent ones, and the items after a wrong one, since the schema would describe thousands of mistakes.
 */
export function tidyFields(
  body: z.ZodType,
  document: unknown,
  advice: Advice,
): { readonly refused: UnknownField | undefined; readonly ignored: readonly UnknownField[] } {
  const walk: Walk = { advice, judges: new Map(), ignored: [], values: 0 };
  return { refused: visit(walk, body, document, []), ignored: walk.ignored };
}

function visit(walk: Walk, schema: z.core.$ZodType, value: unknown, path: JsonPath): UnknownField | undefined {
  if (++walk.values > bodyValuesMax) return { path: [], flaw: `has more than ${bodyValuesMax} values; split it` };
  if (typeof value !== "object") return undefined;
  for (const form of formsOf(schema)) {
    if (form instanceof z.ZodObject && isTable(value)) return visitObject(walk, form, value, path);
    if (!(form instanceof z.ZodArray && Array.isArray(value))) continue;
    for (const [i, item] of value.entries()) {
      const unknownField = visit(walk, form.element, item, [...path, i]);
      if (unknownField !== undefined) return unknownField;
      if (value.length > 1 && !z.safeParse(form.element, item).success) value.length = i + 1;
    }
  }
  return undefined;
}

/** Stand for unknown fields, which are searched too. A `key` is a wish in `{"options":{"key":…}}`, and data in any other object. */
const ownOptions = z.object({});
const ownData = z.object({});
const unsearched = z.unknown();

function visitObject(
  walk: Walk,
  schema: z.ZodObject,
  value: Record<string, unknown>,
  path: JsonPath,
): UnknownField | undefined {
  const { shape } = schema;
  const isOwn = schema === ownOptions || schema === ownData;
  for (const name of Object.keys(value)) {
    const isKnown = Object.hasOwn(shape, name);
    const isJudged = !isKnown && value[name] !== null && !(schema === ownData && name === "key");
    const inner = isOwn ? unsearched : /^(options|opts|headers)$/.test(name) ? ownOptions : ownData;
    const unknownField =
      (isJudged ? judge(walk, schema, value, [...path, shownName(name)], name) : undefined) ??
      visit(walk, isKnown ? shape[name] : inner, value[name], [...path, shownName(name)]);
    if (unknownField !== undefined) return unknownField;
    if (value[name] === null) delete value[name];
  }
  return undefined;
}

function judge(
  { advice, judges, ignored }: Walk,
  schema: z.ZodObject,
  value: Record<string, unknown>,
  path: JsonPath,
  name: string,
): UnknownField | undefined {
  const earlier = judges.get(schema) ?? new Map<string, Judge>();
  const isNew = !earlier.has(name);
  const decide = earlier.get(name) ?? judgeOf(name, { ...advice, known: knownIn(schema) });
  judges.set(schema, earlier.set(name, decide));
  if (earlier.size > unknownNamesMax) return { path, flaw: `is one of more than ${unknownNamesMax} unknown fields` };
  const { isRefused, text: flaw } = decide(value[name], (other) => Object.hasOwn(value, other));
  if (isRefused) return { path, flaw };
  // The warning about an unknown object covers its fields.
  if (isNew && schema !== ownOptions && schema !== ownData) ignored.push({ path, flaw });
  return undefined;
}

/** An array's first item decides, since the check of a long one would describe thousands of mistakes. */
function knownIn({ shape }: z.ZodObject): Names["known"] {
  const fits = (field: z.ZodType) => (value: unknown) =>
    field.safeParse(Array.isArray(value) ? value.slice(0, 1) : value).success;
  return Object.fromEntries(Object.entries(shape).map(([name, field]) => [name, fits(field)]));
}

/** Whether the route reads the value at this place: false inside a field that it ignores. */
export function isRead(schema: z.core.$ZodType, path: JsonPath, depth = 0): boolean {
  const part = path[depth];
  for (const form of formsOf(schema)) {
    if (form instanceof z.ZodArray && typeof part === "number") return isRead(form.element, path, depth + 1);
    if (form instanceof z.ZodObject && typeof part === "string")
      return Object.hasOwn(form.shape, part) && isRead(form.shape[part], path, depth + 1);
  }
  return !(schema instanceof z.ZodOptional && schema.unwrap() instanceof z.ZodUnknown);
}

/** The name and the path of each field of a body, at any depth. */
export function placesIn(schema: z.core.$ZodType, above = ""): (readonly [name: string, path: string])[] {
  return formsOf(schema).flatMap((form) => {
    if (form instanceof z.ZodArray) return placesIn(form.element, `${above}[]`);
    if (!(form instanceof z.ZodObject)) return [];
    return Object.entries(form.shape).flatMap(([name, field]) => {
      const path = above === "" ? name : `${above}.${name}`;
      return [[name, path] as const, ...placesIn(field, path)];
    });
  });
}

/** The alternatives of a union, without wrappers such as `optional`. */
function formsOf(schema: z.core.$ZodType): readonly z.core.$ZodType[] {
  if (schema instanceof z.ZodUnion) return schema.options.flatMap(formsOf);
  const isWrapper =
    schema instanceof z.ZodExactOptional || schema instanceof z.ZodOptional || schema instanceof z.ZodDefault;
  return isWrapper ? formsOf(schema.unwrap()) : [schema];
}
