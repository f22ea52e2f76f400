/** Turns the text of a control into the JSON of a value. The gateway then resolves names such as `@north`, and reads days as times. */
import type { Shape } from "../../hopper/ir/ir.ts";
import { constructorsOf } from "../../hopper/json/columns.ts";
import { parseExactJson } from "../../hopper/json/exact-json.ts";
import { fieldsOf, type NamedShapes } from "../../hopper/json/interface.ts";

/** Also accepts names and times as the console shows them. Throws if the text begins like JSON and is none. */
export function parseInput(written: string, shape: Shape | undefined, place: string): unknown {
  if (shape?.of === "Text") return written;
  const text = written.trim();
  if (shape?.of === "Principal" && /^[A-Za-z\d][\w.-]*$/.test(text)) return `@${text}`;
  try {
    if (shape?.of === "Bool" || /^["[{]/.test(text)) return parseExactJson(text);
  } catch {
    throw new Error(`${place} is not JSON`);
  }
  return shape?.of === "Time" ? text.replace(/^(\S+) (\S+) UTC$/, "$1T$2Z") : text;
}

/** Like `parseInput`, but also reads a record as the console's tables show it, such as `Account(north, main)`. */
export function parseShown(written: string, shape: Shape | undefined, shapes: NamedShapes, place: string): unknown {
  const [, name, inside = ""] = /^\s*(\w+)(?:\((.*)\))?\s*$/s.exec(written) ?? [];
  const made = shape && constructorsOf(shape, shapes).find((one) => one.name === name);
  const parts = inside === "" ? [] : splitFields(inside);
  if (made === undefined || parts.length === 0 || parts.length !== made.fields.length)
    return parseInput(written, shape, place);
  const fields = fieldsOf(made).map((field, i) => {
    const part = parts[i] ?? "";
    return [field.name, part.startsWith('"') ? parseExactJson(part) : parseShown(part, field.shape, shapes, place)];
  });
  return { $: made.name, ...Object.fromEntries(fields) };
}

/** Splits at the commas that are outside of all quotes and brackets. */
function splitFields(text: string): string[] {
  const parts = [""];
  let depth = 0;
  for (const [token] of text.matchAll(/"(?:\\.|[^"\\])*"|./gs)) {
    if (token === "(" || token === "[") depth++;
    if (token === ")" || token === "]") depth--;
    if (token === "," && depth === 0) parts.push("");
    else parts[parts.length - 1] += token;
  }
  return parts.map((part) => part.trim());
}
