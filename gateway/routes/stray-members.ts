/**
 * Decides about members of a request that its schema does not know. Programs may send members of their own, which are ignored. But a
 * misspelt or misplaced `expect` would drop a payment's limit unnoticed, so names that resemble a known one are refused.
 */
import { z } from "zod";
import { isTable } from "../../cluster/settings/layers.ts";
import { conditions, resembles } from "../../sdk/stray-names.ts";
import { bodyValuesMax, strayNamesMax } from "../limits.ts";

type Stray = { readonly path: readonly PropertyKey[]; readonly flaw: string };

type Walk = {
  readonly body: z.ZodType;
  /** The unknown names that were judged already, by the schema of their object. */
  readonly harmless: Map<object, Set<string>>;
  values: number;
};

/**
 * Returns the first member that must not be ignored. Removes members that are null, as generated clients write absent ones, and the items
 * after a wrong one, since the schema would describe thousands of mistakes.
 */
export function tidyMembers(body: z.ZodType, document: unknown): Stray | undefined {
  return visit({ body, harmless: new Map(), values: 0 }, body, document, []);
}

function visit(walk: Walk, schema: z.core.$ZodType, value: unknown, path: Stray["path"]): Stray | undefined {
  if (++walk.values > bodyValuesMax) return { path: [], flaw: `has more than ${bodyValuesMax} values; split it` };
  if (typeof value !== "object") return undefined;
  for (const form of formsOf(schema)) {
    if (form instanceof z.ZodObject && isTable(value)) return visitObject(walk, form, value, path);
    if (!(form instanceof z.ZodArray && Array.isArray(value))) continue;
    for (const [i, item] of value.entries()) {
      const stray = visit(walk, form.element, item, [...path, i]);
      if (stray !== undefined) return stray;
      if (value.length > 1 && !z.safeParse(form.element, item).success) value.length = i + 1;
    }
  }
  return undefined;
}

/** Stands for an unknown member, which is searched too: `{"options":{"expect":...}}`. */
const unknownObject = z.object({});
const unsearched = z.unknown();

function visitObject(
  walk: Walk,
  schema: z.ZodObject,
  value: Record<string, unknown>,
  path: Stray["path"],
): Stray | undefined {
  const { shape } = schema;
  const inner = schema === unknownObject ? unsearched : unknownObject;
  for (const name of Object.keys(value)) {
    const isKnown = Object.hasOwn(shape, name);
    const flaw = isKnown ? undefined : judge(walk, schema, name);
    if (flaw !== undefined) return { path: [...path, name], flaw };
    const stray = visit(walk, isKnown ? shape[name] : inner, value[name], [...path, name]);
    if (stray !== undefined) return stray;
    if (value[name] === null) delete value[name];
  }
  return undefined;
}

function judge({ body, harmless }: Walk, schema: z.ZodObject, name: string): string | undefined {
  const judged = harmless.get(schema) ?? new Set();
  if (judged.has(name)) return undefined;
  harmless.set(schema, judged.add(name));
  if (judged.size > strayNamesMax) return `is one of more than ${strayNamesMax} unknown members`;
  return flawOfStray(name, Object.keys(schema.shape), body);
}

/** Why an unknown name next to the `known` ones must not be ignored, in a request with this `body`. Continues a sentence about the name. */
export function flawOfStray(name: string, known: readonly string[], body: z.ZodType | undefined): string | undefined {
  const meant = known.find((one) => resembles(name, one));
  if (meant !== undefined) return `is unknown; write ${meant}`;
  const places = body === undefined ? [] : placesIn(body);
  const place = places.find(([one]) => conditions.includes(one) && resembles(name, one));
  if (place !== undefined) return `is in the wrong place; write it in the body as ${place[1]}`;
  const isKey = places.some(([one]) => one === "command") && resembles(name, "idempotencyKey");
  return isKey ? "is in the wrong place; send the header Idempotency-Key" : undefined;
}

type Place = readonly [name: string, path: string];

const knownPlaces = new WeakMap<z.ZodType, readonly Place[]>();

/** All members of a body, at any depth. */
function placesIn(body: z.ZodType): readonly Place[] {
  const places = knownPlaces.get(body) ?? placesBelow(body, "");
  knownPlaces.set(body, places);
  return places;
}

function placesBelow(schema: z.core.$ZodType, above: string): Place[] {
  return formsOf(schema).flatMap((form): Place[] => {
    if (form instanceof z.ZodArray) return placesBelow(form.element, `${above}[]`);
    if (!(form instanceof z.ZodObject)) return [];
    return Object.entries(form.shape).flatMap(([name, member]): Place[] => {
      const path = above === "" ? name : `${above}.${name}`;
      return [[name, path], ...placesBelow(member, path)];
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
