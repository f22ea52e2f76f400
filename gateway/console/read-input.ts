/** Turns what a person types into the JSON of a value: a member's name stands for its key, and a day for its midnight in UTC. */
import type { Shape } from "../../hopper/ir/ir.ts";
import { constructorsOf } from "../../hopper/json/columns.ts";
import { parseExactJson } from "../../hopper/json/exact-json.ts";
import { fieldsOf, type NamedShapes } from "../../hopper/json/interface.ts";
import { startOfDay } from "../../sdk/books.ts";
import type { Member } from "./api.ts";
import { itemOf } from "./typing.ts";

type Known = { readonly shapes: NamedShapes; readonly members: readonly Member[] };

/** The text of one control. Throws if it begins like JSON and is none. */
export function parseInput(written: string, shape: Shape | undefined, place: string): unknown {
  if (shape?.of === "Text") return written;
  const text = written.trim();
  try {
    return shape?.of === "Bool" || /^["[{]/.test(text) ? parseExactJson(text) : text;
  } catch {
    throw new Error(`${place} is not JSON`);
  }
}

/** Replaces names and days at any depth, but never in a `Text`. The gateway checks the rest. */
export function resolveInput(json: unknown, shape: Shape | undefined, known: Known): unknown {
  if (shape === undefined) return json;
  if (typeof json === "string") {
    if (shape.of === "Time") return timeOf(json);
    if (shape.of !== "Principal") return json;
    return known.members.find(({ name }) => name === json.replace(/^@/, ""))?.principal ?? json;
  }
  if (Array.isArray(json))
    return json.map((item, i) => resolveInput(item, shape.of === "Principal" ? shape : itemOf(shape, i), known));
  if (typeof json !== "object" || json === null) return json;
  const kind = "$" in json ? json.$ : undefined;
  const made = constructorsOf(shape, known.shapes).find(({ name }) => kind === undefined || name === kind);
  const inner = { role: "0", atLeast: "1" }[String(kind)];
  const fields = shape.of === "Principal" ? [{ name: inner, shape }] : made && fieldsOf(made);
  const shapeOf = (name: string): Shape | undefined => fields?.find((one) => one.name === name)?.shape;
  return Object.fromEntries(
    Object.entries(json).map(([name, part]) => [name, resolveInput(part, shapeOf(name), known)]),
  );
}

/** Also accepts a time as the console shows it. */
function timeOf(text: string): string {
  return /^\d{4}-\d\d-\d\d$/.test(text) ? startOfDay(text) : text.replace(/^(\S+) (\S+) UTC$/, "$1T$2Z");
}
