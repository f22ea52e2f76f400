/** Checks the parameters and the body of a request against a route's schemas. Each reason names the place of the mistake. */

import { z } from "zod";
import { because } from "../../cluster/files/because.ts";
import type { Checked } from "../../wire/types.ts";
import { bodyDepthMax, bodyItemsMax, bodyPartsMax, objectMembersMax, strayNamesMax } from "../limits.ts";
import { flawOfStray, tidyMembers } from "./stray-members.ts";

export type Shape = Readonly<Record<string, z.ZodType>>;

export type Flaw = {
  readonly ok: false;
  readonly reason: string;
  /** The way to the wrong member of a body. */
  readonly path?: readonly PropertyKey[];
};

export type Read<T> = { readonly ok: true; readonly value: T } | Flaw;

export type BodyForm<Body> = {
  readonly schema: z.ZodType<Body>;
  /** Makes the document from the body's text, or throws. Default: `JSON.parse`. */
  readonly parse?: (text: string) => unknown;
};

type JsonSchema = z.core.JSONSchema.JSONSchema;

export function jsonSchemaOf(schema: z.ZodType): JsonSchema {
  return z.toJSONSchema(schema, { io: "input", unrepresentable: "any" });
}

/** Makes the check of a path's or a query's parameters. With the schema of the `body`, it notices members that belong there. */
export function parameterChecker<S extends Shape>(
  shape: S | undefined,
  body?: z.ZodType,
): (given: Iterable<readonly [string, string]>) => Read<z.output<z.ZodObject<S>>> {
  const schema = z.object(shape);
  const forms = new Map(Object.entries(shape ?? {}).map(([name, one]) => [name, jsonSchemaOf(one)]));
  const names = [...forms.keys()];
  return (given) => {
    const texts = new Map<string, string>();
    let count = 0;
    for (const [name, text] of given) {
      if (++count > strayNamesMax)
        return { ok: false, reason: `the address has more than ${strayNamesMax} parameters` };
      const stray = forms.has(name) ? undefined : flawOfStray(name, names, body);
      if (stray !== undefined) return { ok: false, reason: `the parameter ${name} ${stray}` };
      if (forms.has(name) && !texts.has(name)) texts.set(name, text);
    }
    const values = [...texts].map(([name, text]) => [name, parameterValue(forms.get(name), text)]);
    const read = checkSchema(schema, Object.fromEntries(values));
    if (read.ok) return { ok: true, value: read.value as z.output<z.ZodObject<S>> };
    const name = String(read.path?.[0]);
    const { type, minimum, maximum } = forms.get(name) ?? {};
    const reason = type === "integer" ? `${name} must be a whole number from ${minimum} to ${maximum}` : read.reason;
    return { ok: false, reason: `${reason}; is ${JSON.stringify(texts.get(name)) ?? "missing"}` };
  };
}

/** A text that is not what the schema wants stays a text, which the schema then refuses. */
function parameterValue(form: JsonSchema | undefined, text: string): unknown {
  if (form?.type === "string") return text;
  if (form?.type === "integer") return /^-?\d{1,16}$/.test(text) ? Number(text) : text;
  const read = readJson(text);
  return read.ok ? read.value : text;
}

/** The media type is ignored but for its charset: `curl -d` sends a wrong one. */
export function checkBody<Body>(form: BodyForm<Body> | undefined, bytes: Uint8Array, type = ""): Read<Body> {
  if (form === undefined) return { ok: true, value: undefined as Body };
  const text = decodeBody(bytes, type);
  return text.ok ? checkText(form, text.value) : text;
}

export function checkText<Body>({ schema, parse }: BodyForm<Body>, text: string): Read<Body> {
  const document = readJson(text, parse);
  if (!document.ok) return document;
  const stray = tidyMembers(schema, document.value);
  if (stray !== undefined) return { ok: false, reason: `${placeOf(stray.path)} ${stray.flaw}`, path: stray.path };
  return checkSchema(schema, document.value);
}

function readJson(text: string, parse: (text: string) => unknown = JSON.parse): Checked<unknown> {
  const reason = text.length > bodyDepthMax ? flawOfStructure(text) : undefined;
  if (reason !== undefined) return { ok: false, reason };
  try {
    return { ok: true, value: parse(text) };
  } catch (error) {
    return { ok: false, reason: `not JSON: ${because(error)}` };
  }
}

/** Looks before the text is parsed: a megabyte of nested arrays, or in one object, would keep the parser busy for a tenth of a second. */
function flawOfStructure(text: string): string | undefined {
  const outer: number[] = [];
  let members = 0;
  let parts = 0;
  let items = 0;
  let isInText = false;
  for (let at = 0; at < text.length; at++) {
    const letter = text[at];
    if (letter === '"') isInText = !isInText;
    else if (isInText) at += letter === "\\" ? 1 : 0;
    else if (letter === "," && ++items >= bodyItemsMax) return `the body has more than ${bodyItemsMax} items; split it`;
    else if (letter === "]" || letter === "}") members = outer.pop() ?? 0;
    else if ((letter === ":" || letter === "[" || letter === "{") && ++parts > bodyPartsMax)
      return `the body has more than ${bodyPartsMax} objects, arrays and members; split it`;
    else if (letter === ":" && ++members > objectMembersMax)
      return `an object has more than ${objectMembersMax} members`;
    else if (letter === "[" || letter === "{") {
      if (outer.push(members) > bodyDepthMax) return `the JSON nests more than ${bodyDepthMax} deep`;
      members = 0;
    }
  }
  return undefined;
}

/** UTF-8 goes first: some libraries declare Latin-1 whatever they send. */
function decodeBody(bytes: Uint8Array, type: string): Checked<string> {
  const declared = /;\s*charset="?([\w-]+)/i.exec(type)?.[1];
  const marked = { "255,254": "utf-16le", "254,255": "utf-16be" }[bytes.subarray(0, 2).join()];
  const text = decode(bytes, "utf-8") ?? decode(bytes, marked ?? declared ?? "utf-8");
  return text === undefined
    ? { ok: false, reason: "the body is not UTF-8; send UTF-8, or name its charset in Content-Type" }
    : { ok: true, value: text };
}

function decode(bytes: Uint8Array, charset: string): string | undefined {
  try {
    return new TextDecoder(charset, { fatal: true }).decode(bytes);
  } catch {
    return undefined;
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
