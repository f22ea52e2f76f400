/** Prints values by their shapes, in the notation of Hopper. */
import type { NamedShape, Shape } from "../../ir/ir.ts";
import { hasDeepKey, postpone, withDeepKeys } from "../codec/deep-keys.ts";
import { hasFewParts } from "../codec/few-parts.ts";
import { type OfShape, perShape } from "../codec/per-shape.ts";
import { recentKey } from "../codec/recent-keys.ts";
import { bytesAtOnce, textOf } from "../codec/utf8.ts";
import { firstDigits } from "../primitives/integer.ts";
import {
  type Bytes,
  type Closure,
  type Data,
  type Dictionary,
  type List,
  principal,
  type Rat,
  type Value,
} from "../value.ts";

export type Shown = { readonly text: string; readonly whole: boolean };

/** Cuts the text after `most` letters: names of constructors may be long, and values repeat them. */
export function showUpTo(most: number, value: Value, shape: Shape, shapes: readonly NamedShape[]): Shown {
  const print = printerOf(shape, shapes);
  const text = withDeepKeys(() => print(value, most), most);
  return { text: cutAfter(most, text), whole: text.length <= most };
}

/** A longer text ends with "…". */
export function cutAfter(most: number, text: string): string {
  if (text.length <= most) return text;
  // Do not cut a surrogate pair.
  const last = text.charCodeAt(most - 1);
  return `${text.slice(0, last >= 0xd800 && last <= 0xdbff ? most - 1 : most)}…`;
}

/** A table's key as in a `get`: the parts of a tuple without parentheses. */
export function showKeyUpTo(most: number, key: Value, shape: Shape, shapes: readonly NamedShape[]): Shown {
  const { text, whole } = showUpTo(most, key, shape, shapes);
  if (shape.of !== "tuple") return { text, whole };
  return { text: whole ? text.slice(1, -1) : text.slice(1), whole };
}

/** Invisible, direction-changing and control characters: in a command's text they could hide what is next to them. */
const deceiving = /[\x7f-\x9f\xad\u061c\u200b\u200e\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g;

/** All but the printable ASCII characters that need no escape. */
const unusual = /[^ !#-[\]-~]/;

/** Up to this length a loop is faster than the regular expression. */
const shortMax = 16;

/** True if the text is printed as it is. */
export function isUsual(text: string): boolean {
  if (text.length > shortMax) return !unusual.test(text);
  for (let i = 0; i < text.length; i++) if (!isPlainLetter(text.charCodeAt(i))) return false;
  return true;
}

/** Whether a code unit is printable ASCII that needs no escape. */
export function isPlainLetter(unit: number): boolean {
  return unit >= 0x20 && unit <= 0x7e && unit !== 0x22 && unit !== 0x5c;
}

function quoted(text: string, most: number): string {
  if (text.length <= most && isUsual(text)) return `"${text}"`;
  return JSON.stringify(text.slice(0, most)).replace(deceiving, (one) => {
    return `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`;
  });
}

/** The first `room` letters are right, and the text is longer only if the whole text is. So a cut bounds the work. */
type Printer = (value: Value, room: number) => string;

/** Built once, so that constant pieces are not joined again for every value. */
const printerOf: OfShape<Printer> = perShape(newPrinter);

/** Printers of parts are built for the first value: types may be far larger and deeper than any value. */
function newPrinter(shape: Shape, shapes: readonly NamedShape[]): Printer {
  switch (shape.of) {
    case "Rat":
      return (value, room) => `${firstDigits((value as Rat).n, room)}%${firstDigits((value as Rat).d, room)}`;
    case "Text":
      return (value, room) => quoted(value as string, room);
    case "Bytes":
    case "Id":
      return (value, room) => `0x"${hexOf({ bytes: (value as Bytes).bytes.slice(0, room) })}"`;
    case "Principal":
      return printPrincipal;
    case "list":
      return (value, room) => printAll("[", (value as List).items, "]", room, printerOf(shape.item, shapes));
    case "map":
      return (value, room) => {
        const [printKey, print] = [printerOf(shape.key, shapes), printerOf(shape.value, shapes)];
        return printAll("{", (value as Dictionary).entries, "}", room, (entry, left) => {
          const key = hasDeepKey(entry) ? postpone(() => printKey(entry.key, left)) : printKey(entry.key, left);
          return `${key}: ${print(entry.value, Math.max(0, left - key.length))}`;
        });
      };
    case "tuple":
      return fieldsPrinter(tupleFrame, shape.items, shapes);
    case "named": {
      const constructors: Printer[] = [];
      const print: Printer = (value, room) => {
        const tag = (value as Data)[0];
        constructors[tag] ??= constructorPrinter(shapes[shape.index]?.constructors[tag], shapes);
        return constructors[tag](value, room);
      };
      return hasFewParts(shape, shapes) ? cachingLast(print) : print;
    }
    case "function":
      return printFunction;
    default:
      return (value, room) => (typeof value === "bigint" ? firstDigits(value, room) : String(value));
  }
}

/** Longer texts are not cached: each type has a cache, and anyone can publish types. */
const cachedLettersMax = 512;

/** Caches the texts of the last two values: an outcome names one unit and two accounts in its event, and again in its rows. */
function cachingLast(print: Printer): Printer {
  let [newer, older]: (Value | undefined)[] = [];
  let [newerText, olderText] = ["", ""];
  return (value, room) => {
    if (value === newer) return newerText;
    if (value === older) return olderText;
    const text = print(value, room);
    if (text.length > Math.min(room, cachedLettersMax)) return text;
    older = newer;
    olderText = newerText;
    newer = value;
    newerText = text;
    return text;
  };
}

function printAll<T>(
  open: string,
  items: readonly T[],
  close: string,
  room: number,
  print: (item: T, room: number, i: number) => string,
): string {
  let text = open;
  for (const [i, item] of items.entries()) {
    if (i > 0) text += ", ";
    if (text.length > room) return text;
    text += print(item, room - text.length, i);
  }
  return text + close;
}

function constructorPrinter(
  made: NamedShape["constructors"][number] | undefined,
  shapes: readonly NamedShape[],
): Printer {
  if (made === undefined) throw new Error("assert: a value has the constructors of its shape");
  return fieldsPrinter(frameOf(made), made.fields, shapes);
}

/** The text around the fields of a tuple or a constructor. */
export type Frame = { readonly open: string; readonly labels: readonly (string | null)[]; readonly close: string };

export const tupleFrame: Frame = { open: "(", labels: [], close: ")" };

export function frameOf({ name, fields, labels }: NamedShape["constructors"][number]): Frame {
  if (fields.length === 0) return { open: name, labels: [], close: "" };
  if (labels.includes(null)) return { open: `${name}(`, labels: [], close: ")" };
  return { open: `${name} { `, labels, close: " }" };
}

/** The text in front of a field. */
export function leadOf({ open, labels }: Frame, field: number): string {
  // Unlike `+`, `join` makes a flat text, which is faster to copy.
  return [field === 0 ? open : ", ", labels[field] === undefined ? "" : `${labels[field]} = `].join("");
}

function fieldsPrinter(frame: Frame, fields: readonly Shape[], shapes: readonly NamedShape[]): Printer {
  const { open, close } = frame;
  if (fields.length === 0) return () => open + close;
  const parts: { readonly lead: string; readonly print: Printer }[] = [];
  const partAt = (i: number) => ({ lead: leadOf(frame, i), print: printerOf(fields[i] ?? unitShape, shapes) });
  return (value, room) => {
    let text = "";
    for (let i = 0; i < fields.length; i++) {
      const field = (value as Data)[i + 1];
      if (field === undefined) throw new Error("assert: a value has the fields of its shape");
      const part = parts[i] ?? partAt(i);
      parts[i] = part;
      text += part.lead;
      if (text.length > room) return text;
      text += part.print(field, room - text.length);
    }
    return text + close;
  };
}

/** Includes the version and the captured values, so that different functions look different. */
function printFunction(value: Value, room: number): string {
  const { module, index, captured } = value as Closure;
  const { ir } = module;
  const { name = "", stored } = ir.functions[index] ?? {};
  const [outer, ...inside] = name.split(", ");
  const version = `${ir.path}@${ir.hash.slice(0, 8)}`;
  const start = inside.length === 0 ? `<fn ${name} of ${version}` : `<fn ${index} in ${outer} of ${version}`;
  if (captured.length === 0 || stored === null || stored === undefined) return `${start}>`;
  return printAll(`${start}: `, captured, ">", room, (one, left, i) =>
    printerOf(stored.captures[i] ?? unitShape, ir.shapes)(one, left),
  );
}

const unitShape: Shape = { of: "tuple", items: [] };

function printPrincipal(value: Value, room: number): string {
  const who = value as Data;
  switch (who[0]) {
    case principal.key:
      return printKey(who[1] as Bytes);
    case principal.atLeast:
      return printAll(`atLeast(${who[1]}, [`, (who[2] as List).items, "])", room, printPrincipal);
    case principal.module:
      return `module("${hexOf(who[1] as Bytes)}")`;
    default:
      return `role(${printPrincipal(who[1] as Data, room)}, ${quoted(who[2] as string, room)})`;
  }
}

function printKey(key: Bytes): string {
  const recent = recentKey(key.bytes);
  recent.printed ??= ['key("', hexOf(key), '")'].join("");
  return recent.printed;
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
