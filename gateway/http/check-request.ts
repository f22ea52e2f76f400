/** Checks the parameters and the body of a request against a route's schemas. Each reason names the place of the mistake. */

import { z } from "zod";
import { because } from "../../config/files/because.ts";
import { decodeText } from "../../config/files/text-file.ts";
import { findLoss } from "../../hopper/json/exact-json.ts";
import { judgeOf, type Names, shownName } from "../../sdk/unknown-names.ts";
import type { Checked } from "../../wire/types.ts";
import { bodyDepthMax, bodyItemsMax, bodyPartsMax, objectFieldsMax, unknownNamesMax } from "../limits.ts";
import { type Advice, isRead, tidyFields } from "./unknown-fields.ts";

export type Shape = Readonly<Record<string, z.ZodType>>;

export type Flaw = {
  readonly ok: false;
  readonly reason: string;
  /** The way to the wrong field of a body. */
  readonly path?: readonly PropertyKey[];
  readonly warnings?: readonly string[];
};

/** Each of the `warnings` names something that was ignored. */
export type Read<T> = { readonly ok: true; readonly value: T; readonly warnings?: readonly string[] } | Flaw;

export type BodyForm<Body> = {
  readonly schema: z.ZodType<Body>;
  /** Rewrites the body's text as the JSON that the schema describes, or throws. Default: it is that already. */
  readonly asJson?: (text: string) => string;
};

type JsonSchema = z.core.JSONSchema.JSONSchema;

export function jsonSchemaOf(schema: z.ZodType): JsonSchema {
  return z.toJSONSchema(schema, { io: "input", unrepresentable: "any" });
}

/** Makes the check of a path's or a query's parameters. */
export function parameterChecker<S extends Shape>(
  shape: S | undefined,
): (given: readonly Parameter[], advice?: Advice) => Read<z.output<z.ZodObject<S>>> {
  const schema = z.object(shape);
  const forms = new Map(Object.entries(shape ?? {}).map(([name, one]) => [name, jsonSchemaOf(one)]));
  const fits = (name: string) => (value: unknown) =>
    shape?.[name]?.safeParse(forms.get(name)?.type === "string" ? String(value) : value).success === true;
  const known = Object.fromEntries([...forms.keys()].map((name) => [name, fits(name)]));
  return (given, advice) => {
    const texts = sortParameters(given, { ...advice, known });
    if (!texts.ok) return texts;
    const values: Record<string, unknown> = {};
    for (const [name, text] of texts.value) {
      const value = parameterValue(forms.get(name)?.type, text);
      const loss = typeof value === "object" ? findLoss(text) : undefined;
      if (loss !== undefined) return { ok: false, reason: `${placeOf([name, ...loss.path])} ${loss.flaw}` };
      values[name] = value;
    }
    const read = checkSchema(schema, values);
    if (read.ok) return { ...texts, value: read.value as z.output<z.ZodObject<S>> };
    const name = String(read.path?.[0]);
    const { type, minimum, maximum } = forms.get(name) ?? {};
    const reason = type === "integer" ? `${name} must be a whole number from ${minimum} to ${maximum}` : read.reason;
    const text = JSON.stringify(texts.value.get(name));
    // A required parameter may be missing because it is misspelt, which the warnings show.
    return { ...texts, ok: false, reason: text === undefined ? reason : `${reason}; is ${text}` };
  };
}

type Parameter = readonly [name: string, text: string];

/** The texts of the known parameters, with warnings about the others. */
function sortParameters(given: readonly Parameter[], names: Names): Read<ReadonlyMap<string, string>> {
  if (given.length > unknownNamesMax)
    return { ok: false, reason: `the URL has more than ${unknownNamesMax} parameters` };
  const texts = new Map<string, string>();
  const warnings = new Set<string>();
  for (const [name, text] of given) {
    if (Object.hasOwn(names.known, name)) {
      if ((texts.get(name) ?? text) !== text)
        return { ok: false, reason: `the parameter ${name} is given twice, with different values` };
      texts.set(name, text);
      continue;
    }
    const has = (other: string): boolean => given.some(([one]) => one === other);
    const verdict = judgeOf(name, names)(parameterValue(undefined, text), has);
    const message = `the parameter ${shownName(name)} ${verdict.text}`;
    if (verdict.isRefused) return { ok: false, reason: message };
    warnings.add(message);
  }
  return { ok: true, value: texts, warnings: [...warnings] };
}

/** A text that is not what the schema wants stays a text, which the schema then refuses. */
function parameterValue(type: JsonSchema["type"], text: string): unknown {
  if (type === "string") return text;
  if (type === "integer") return /^-?\d{1,16}$/.test(text) ? Number(text) : text;
  const read = readJson(text);
  return read.ok ? read.value.document : text;
}

/** `Content-Type` is ignored: `curl -d` sends a wrong media type, and some libraries declare Latin-1 whatever they send. */
export function checkBody<Body>(form: BodyForm<Body> | undefined, advice: Advice, bytes: Uint8Array): Read<Body> {
  if (form === undefined)
    return { ok: true, value: undefined as Body, warnings: bytes.length === 0 ? [] : ["the body was ignored"] };
  const text = decodeBody(bytes);
  return text.ok ? checkText(form, advice, text.value) : text;
}

export function checkText<Body>({ schema, asJson }: BodyForm<Body>, advice: Advice, text: string): Read<Body> {
  const read = readJson(text, asJson);
  if (!read.ok) return read;
  const { document, json } = read.value;
  const { refused, ignored } = tidyFields(schema, document, advice);
  const mistake = refused ?? findLoss(json, (path) => isRead(schema, path));
  if (mistake !== undefined)
    return { ok: false, reason: `${placeOf(mistake.path)} ${mistake.flaw}`, path: mistake.path };
  return { ...checkSchema(schema, document), warnings: ignored.map(({ path, flaw }) => `${placeOf(path)} ${flaw}`) };
}

function readJson(
  text: string,
  asJson: (text: string) => string = String,
): Checked<{ readonly document: unknown; readonly json: string }> {
  try {
    const json = asJson(text);
    const reason = json.length > bodyDepthMax ? flawOfStructure(json) : undefined;
    return reason === undefined ? { ok: true, value: { document: JSON.parse(json), json } } : { ok: false, reason };
  } catch (error) {
    return { ok: false, reason: `not JSON: ${because(error)}` };
  }
}

/** Looks before the text is parsed: a megabyte of nested arrays, or in one object, would keep the parser busy for a tenth of a second. */
function flawOfStructure(text: string): string | undefined {
  const outer: number[] = [];
  let fields = 0;
  let parts = 0;
  let items = 0;
  let isInText = false;
  for (let at = 0; at < text.length; at++) {
    const letter = text[at];
    if (letter === '"') isInText = !isInText;
    else if (isInText) at += letter === "\\" ? 1 : 0;
    else if (letter === "," && ++items >= bodyItemsMax) return `the body has more than ${bodyItemsMax} items; split it`;
    else if (letter === "]" || letter === "}") fields = outer.pop() ?? 0;
    else if ((letter === ":" || letter === "[" || letter === "{") && ++parts > bodyPartsMax)
      return `the body has more than ${bodyPartsMax} objects, arrays and fields; split it`;
    else if (letter === ":" && ++fields > objectFieldsMax) return `an object has more than ${objectFieldsMax} fields`;
    else if (letter === "[" || letter === "{") {
      if (outer.push(fields) > bodyDepthMax) return `the JSON nests more than ${bodyDepthMax} deep`;
      fields = 0;
    }
  }
  return undefined;
}

function decodeBody(bytes: Uint8Array): Checked<string> {
  try {
    return { ok: true, value: decodeText(bytes) };
  } catch (error) {
    return { ok: false, reason: `the body's ${because(error).replace("save the file", "send it")}` };
  }
}

function checkSchema<T>(schema: z.ZodType<T>, value: unknown): Read<T> {
  const parsed = schema.safeParse(value);
  return parsed.success ? { ok: true, value: parsed.data } : flawOfIssues(parsed.error.issues, []);
}

function flawOfIssues(issues: readonly z.core.$ZodIssue[], above: readonly PropertyKey[]): Flaw {
  const issue = issues.find(({ code }) => code === "unrecognized_keys") ?? issues[0];
  const path = [...above, ...(issue?.path ?? [])];
  // Of a union's forms, report the one that has the value's type.
  const forms = issue?.code === "invalid_union" ? issue.errors : [];
  const meant = forms.find(([first]) => first?.code !== "invalid_type" || first.path.length > 0);
  if (meant !== undefined) return flawOfIssues(meant, path);
  const types = forms.flatMap(([first]) => (first?.code === "invalid_type" ? [first.expected] : []));
  const message = types.length > 0 ? `expected ${types.join(" or ")}` : (issue?.message ?? "");
  const plain = message.replace("Invalid input: ", "").replace("received undefined", "but it is missing");
  return { ok: false, reason: `${placeOf(path)}: ${plain}`, path };
}

/** Such as `commands[3].call.gas`. */
function placeOf(path: readonly PropertyKey[]): string {
  return z.core.toDotPath(path) || "the body";
}
