/** Prints values by their shapes, in the notation of Hopper. */
import type { NamedShape, Shape } from "../ir/ir.ts";
import { hasDeepKey, postpone, withDeepKeys } from "./deep-keys.ts";
import { firstDigits } from "./integer.ts";
import { bytesAtOnce, textOf } from "./utf8.ts";
import {
  type Bytes,
  type Closure,
  type Data,
  type Dictionary,
  type List,
  principal,
  type Rat,
  type Value,
} from "./value.ts";

export type Shown = { readonly text: string; readonly whole: boolean };

/** Cuts the text after `most` letters: names of constructors may be long, and values repeat them. */
export function showUpTo(most: number, value: Value, shape: Shape, shapes: readonly NamedShape[]): Shown {
  const text = withDeepKeys(() => written(most, value, shape, shapes), most);
  return { text: cutAfter(most, text), whole: text.length <= most };
}

/** A longer text ends with "…". */
export function cutAfter(most: number, text: string): string {
  if (text.length <= most) return text;
  // Do not cut a surrogate pair.
  const last = text.charCodeAt(most - 1);
  return `${text.slice(0, last >= 0xd800 && last <= 0xdbff ? most - 1 : most)}…`;
}

function written(most: number, value: Value, shape: Shape, shapes: readonly NamedShape[]): string {
  const page: Page = { text: "", most, shapes };
  write(page, value, shape);
  return page.text;
}

/** A table's key as in a `get`: the parts of a tuple without parentheses. */
export function showKeyUpTo(most: number, key: Value, shape: Shape, shapes: readonly NamedShape[]): Shown {
  const { text, whole } = showUpTo(most, key, shape, shapes);
  if (shape.of !== "tuple") return { text, whole };
  return { text: whole ? text.slice(1, -1) : text.slice(1), whole };
}

type Page = { text: string; readonly most: number; shapes: readonly NamedShape[] };

/** Invisible, direction-changing and control characters: in a command's text they could hide what is next to them. */
const deceiving = /[\x7f-\x9f\xad\u061c\u200b\u200e\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g;

/** All but the printable ASCII characters that need no escape. */
const unusual = /[^ !#-[\]-~]/;

function quoted(text: string, most: number): string {
  if (text.length <= most && !unusual.test(text)) return `"${text}"`;
  return JSON.stringify(text.slice(0, most)).replace(deceiving, (one) => {
    return `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`;
  });
}

function write(page: Page, value: Value, shape: Shape): void {
  switch (shape.of) {
    case "Rat": {
      const { n, d } = value as Rat;
      page.text += `${firstDigits(n, page.most)}%${firstDigits(d, page.most)}`;
      return;
    }
    case "Text":
      page.text += quoted(value as string, page.most);
      return;
    case "Bytes":
    case "Id":
      page.text += `0x"${hexOf({ bytes: (value as Bytes).bytes.slice(0, page.most) })}"`;
      return;
    case "Principal":
      writePrincipal(page, value as Data);
      return;
    case "list":
      writeAll(page, "[", (value as List).items, "]", (item) => write(page, item, shape.item));
      return;
    case "map":
      writeAll(page, "{", (value as Dictionary).entries, "}", (entry) => {
        const { most, shapes } = page;
        if (hasDeepKey(entry)) page.text += postpone(() => written(most, entry.key, shape.key, shapes));
        else write(page, entry.key, shape.key);
        page.text += ": ";
        write(page, entry.value, shape.value);
      });
      return;
    case "tuple":
      writeAll(page, "(", shape.items, ")", (one, i) => write(page, fieldOf(value as Data, i), one));
      return;
    case "named":
      writeConstructor(page, value as Data, page.shapes[shape.index]);
      return;
    case "function": {
      writeFunction(page, value as Closure);
      return;
    }
    default:
      page.text += typeof value === "bigint" ? firstDigits(value, page.most) : String(value);
  }
}

/** Stops when the page is full. */
function writeAll<T>(
  page: Page,
  open: string,
  items: readonly T[],
  close: string,
  one: (item: T, i: number) => void,
): void {
  page.text += open;
  for (const [i, item] of items.entries()) {
    if (page.text.length > page.most) return;
    if (i > 0) page.text += ", ";
    one(item, i);
  }
  page.text += close;
}

function fieldOf(value: Data, i: number): Value {
  const field = value[i + 1];
  if (field === undefined) throw new Error("assert: a value has the fields of its shape");
  return field;
}

function writeConstructor(page: Page, value: Data, named: NamedShape | undefined): void {
  const made = named?.constructors[value[0]];
  if (made === undefined) throw new Error("assert: a value has the constructors of its shape");
  page.text += made.name;
  const { fields, labels } = made;
  if (fields.length === 0) return;
  const plain = labels.includes(null);
  writeAll(page, plain ? "(" : " { ", fields, plain ? ")" : " }", (shape, i) => {
    if (!plain) page.text += `${labels[i]} = `;
    write(page, fieldOf(value, i), shape);
  });
}

/** Includes the version and the captured values, so that different functions look different. */
function writeFunction(page: Page, { module, index, captured }: Closure): void {
  const { ir } = module;
  const { name = "", stored } = ir.functions[index] ?? {};
  const [outer, ...inside] = name.split(", ");
  const version = `${ir.path}@${ir.hash.slice(0, 8)}`;
  page.text += inside.length === 0 ? `<fn ${name} of ${version}` : `<fn ${index} in ${outer} of ${version}`;
  if (captured.length > 0 && stored !== null && stored !== undefined) {
    const { shapes } = page;
    page.shapes = ir.shapes;
    writeAll(page, ": ", captured, "", (one, i) => write(page, one, stored.captures[i] ?? unitShape));
    page.shapes = shapes;
  }
  page.text += ">";
}

const unitShape: Shape = { of: "tuple", items: [] };

function writePrincipal(page: Page, [tag, first, second]: Data): void {
  switch (tag) {
    case principal.key:
      page.text += `key("${hexOf(first as Bytes)}")`;
      return;
    case principal.atLeast:
      page.text += `atLeast(${first}, `;
      writeAll(page, "[", (second as List).items, "]", (who) => writePrincipal(page, who as Data));
      page.text += ")";
      return;
    case principal.module:
      page.text += `module("${hexOf(first as Bytes)}")`;
      return;
    default:
      page.text += "role(";
      writePrincipal(page, first as Data);
      page.text += `, ${quoted(second as string, page.most)})`;
  }
}

const hexDigits = "0123456789abcdef";
const digitCodes: number[] = [];

/** Built from character codes: a text joined from many short ones is slow to compare and to encode. */
export function hexOf({ bytes }: Bytes): string {
  let text = "";
  let size = 0;
  for (let i = 0; i < bytes.length; i++) {
    const byte = bytes.charCodeAt(i);
    digitCodes[size++] = hexDigits.charCodeAt(Math.floor(byte / 16));
    digitCodes[size++] = hexDigits.charCodeAt(byte & 15);
    if (size < bytesAtOnce) continue;
    text += textOf(digitCodes, size);
    size = 0;
  }
  return text + textOf(digitCodes, size);
}
