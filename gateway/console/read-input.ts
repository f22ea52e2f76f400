/** Turns the text of a control into the JSON of a value. The gateway then resolves names such as `@north`, and reads days as times. */
import type { Shape } from "../../hopper/ir/ir.ts";
import { parseExactJson } from "../../hopper/json/exact-json.ts";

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
