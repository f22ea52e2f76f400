/**
 * Finds what `JSON.parse` loses without a word: the first value of a repeated field, and the digits of a number that no double has.
 *
 *     parseExactJson('{"n":1,"n":2}');               // SyntaxError: n is given twice, with different values
 *     parseExactJson('{"n":4503599627370497.5}');    // SyntaxError: n would be rounded to 4503599627370498; …
 */
import { cutAfter } from "../run/print/show.ts";

export type JsonPath = readonly (string | number)[];

/** `flaw` continues a sentence about the place. */
export type Loss = { readonly path: JsonPath; readonly flaw: string };

/** An open object: the text of each field's value so far, and where the present one starts, or -1 before its colon. */
type Fields = { readonly texts: Map<string, string>; start: number };

const shownMax = 200;
const numberForm = /-?(\d+)(?:\.(\d+))?(?:[eE]([-+]?\d+))?/y;
/** A double keeps any 15 digits. */
const shortNumber = /-?(?:\d{1,15}|(?=[\d.]{3,16}(?![\d.]))\d+\.\d+)(?:[eE][-+]?\d\d?)?(?![\d.eE])/y;

export class LossyJson extends SyntaxError {}

/** Like `JSON.parse`, but it throws `LossyJson` for a loss. */
export function parseExactJson(text: string): ReturnType<typeof JSON.parse> {
  const value: unknown = JSON.parse(text);
  const loss = findLoss(text);
  if (loss === undefined) return value;
  const place = loss.path.map((part) => (typeof part === "number" ? `[${part}]` : `.${part}`)).join("");
  throw new LossyJson(`${cutAfter(shownMax, place.replace(/^\./, "")) || "the value"} ${loss.flaw}`);
}

/** The first loss at a place that `matters`. The text has to be valid JSON. */
export function findLoss(text: string, matters: (path: JsonPath) => boolean = () => true): Loss | undefined {
  const path: (string | number)[] = [];
  // Undefined stands for an array.
  const open: (Fields | undefined)[] = [];
  for (let at = 0; at < text.length; at++) {
    const letter = text.charAt(at);
    const fields = open.at(-1);
    if (letter === '"') {
      const end = endOfString(text, at);
      if (fields?.start === -1) path[path.length - 1] = nameIn(text.slice(at, end + 1));
      at = end;
    } else if (letter === "{" || letter === "[") {
      open.push(letter === "{" ? { texts: new Map(), start: -1 } : undefined);
      path.push(0);
    } else if (letter === ":" && fields !== undefined) fields.start = at + 1;
    else if (letter === "," || letter === "}" || letter === "]") {
      if (fields === undefined) path[path.length - 1] = Number(path.at(-1)) + 1;
      else if (endField(fields, String(path.at(-1)), text, at) === "differs" && matters(path))
        return { path, flaw: "is given twice, with different values" };
      if (letter === ",") continue;
      open.pop();
      path.pop();
    } else if (letter === "-" || (letter >= "0" && letter <= "9")) {
      const { end, rounded } = readNumber(text, at);
      if (rounded !== undefined && matters(path))
        return { path, flaw: `would be rounded to ${rounded}; write the number as a string` };
      at = end - 1;
    }
  }
  return undefined;
}

function endOfString(text: string, start: number): number {
  let at = start + 1;
  while (at < text.length && text[at] !== '"') at += text[at] === "\\" ? 2 : 1;
  return at;
}

function nameIn(quoted: string): string {
  return quoted.includes("\\") ? JSON.parse(quoted) : quoted.slice(1, -1);
}

function endField(fields: Fields, name: string, text: string, end: number): "differs" | undefined {
  if (fields.start === -1) return undefined;
  const value = text.slice(fields.start, end).trim();
  const before = fields.texts.get(name) ?? value;
  fields.texts.set(name, value);
  fields.start = -1;
  return before === value ? undefined : "differs";
}

/** A number counts as exact if its double prints as the same decimal, as 0.1 does. */
function readNumber(text: string, start: number): { readonly end: number; readonly rounded?: number } {
  shortNumber.lastIndex = start;
  if (shortNumber.test(text)) return { end: shortNumber.lastIndex };
  const written = decimalAt(text, start);
  const end = numberForm.lastIndex;
  const rounded = Number(text.slice(start, end));
  return Number.isFinite(rounded) && decimalAt(String(rounded), 0) === written ? { end } : { end, rounded };
}

/** Digits without zeros at their ends, and the exponent: the same for all notations of a magnitude. */
function decimalAt(text: string, start: number): string {
  numberForm.lastIndex = start;
  const [, whole = "", part = "", exponent = "0"] = numberForm.exec(text) ?? [];
  const digits = (whole + part).replace(/^0+/, "");
  let length = digits.length;
  while (digits[length - 1] === "0") length--;
  return length === 0 ? "0" : `${digits.slice(0, length)}e${Number(exponent) - part.length + digits.length}`;
}
