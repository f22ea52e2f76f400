/**
 * Reads what run/show.ts prints into the JSON form of values. Validators sign that text and the rules freeze it, so the result is what
 * they signed, also for old entries. It needs no shapes.
 *
 *     readValue('Unit { issuer = key("41…"), code = "USD" }')      // { $: "Unit", issuer: "key:41…", code: "USD" }
 */
import { limits } from "../ir/cost-table.ts";
import { type JsonFields, type JsonValue, setMember } from "./interface.ts";

type Cursor = { readonly text: string; at: number; depth: number };

class Unreadable extends Error {}

/** Only keys of maps under rules 1 and 2 nest more deeply. */
const depthMax = 2 * limits.valueNesting + 2;

/** False if printed values may be shortened, or nested too deeply to read. */
export function isSurelyWhole(text: string): boolean {
  return text.length <= 2 * depthMax && !text.includes("…") && !text.includes("<cut #");
}

const forms = {
  number: /-?\d+(?:%\d+)?/y,
  name: /[^\s"(){}[\]<>,:=…]+/y,
  hex: /[\da-f]*/y,
  /** Without quotes, backslashes and control characters inside. */
  plainText: /"[ !#-[\]-\uffff]*"/y,
  functionName: /[^@]*@[\da-f]{8}/y,
} as const;

/** Undefined unless the text is one whole value. A shortened one is not. */
export function readValue(text: string): JsonValue | undefined {
  return readWhole(text, read);
}

/** The same for the fields of an event: `{ a = 1, b = 2 }`. */
export function readFields(text: string): JsonFields | undefined {
  return readWhole(text, (cursor) => addLabelled(cursor, {}));
}

/** The same for the columns of a row's key: `[1, "a"]`. */
export function readColumns(text: string): readonly JsonValue[] | undefined {
  return readWhole(text, (cursor) => sequence(cursor, "[", "]", read));
}

function readWhole<T>(text: string, reader: (cursor: Cursor) => T): T | undefined {
  const cursor = { text, at: 0, depth: 0 };
  try {
    const value = reader(cursor);
    return cursor.at === text.length ? value : undefined;
  } catch (error) {
    if (error instanceof Unreadable || error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** For pieces this short, the loop is several times as fast as `startsWith`. */
function accept(cursor: Cursor, piece: string): boolean {
  const { text, at } = cursor;
  if (at + piece.length > text.length) return false;
  for (let i = 0; i < piece.length; i++) if (text.charCodeAt(at + i) !== piece.charCodeAt(i)) return false;
  cursor.at += piece.length;
  return true;
}

function expect(cursor: Cursor, piece: string): void {
  if (!accept(cursor, piece)) throw new Unreadable();
}

/** Reads a token, and skips `end` after it. */
function token(cursor: Cursor, form: RegExp, end = ""): string {
  form.lastIndex = cursor.at;
  if (!form.test(cursor.text)) throw new Unreadable();
  const found = cursor.text.slice(cursor.at, form.lastIndex);
  cursor.at = form.lastIndex;
  expect(cursor, end);
  return found;
}

function sequence<T>(cursor: Cursor, open: string, close: string, item: (cursor: Cursor) => T): T[] {
  expect(cursor, open);
  if (++cursor.depth > depthMax) throw new Unreadable();
  const items: T[] = [];
  while (!accept(cursor, close)) {
    if (items.length > 0) expect(cursor, ", ");
    items.push(item(cursor));
  }
  cursor.depth--;
  return items;
}

function read(cursor: Cursor): JsonValue {
  const first = cursor.text.charAt(cursor.at);
  switch (first) {
    case '"':
      return readText(cursor);
    case "[":
      return sequence(cursor, "[", "]", read);
    case "(":
      return sequence(cursor, "(", ")", read);
    case "{":
      return sequence(cursor, "{", "}", readPair);
    case "<":
      return accept(cursor, "<cut #") ? { $cut: `#${token(cursor, forms.hex, ">")}` } : readFunction(cursor);
  }
  if (accept(cursor, '0x"')) return `0x${token(cursor, forms.hex, '"')}`;
  if (accept(cursor, 'key("')) return `key:${token(cursor, forms.hex, '")')}`;
  if (accept(cursor, 'module("')) return { $: "module", 0: `0x${token(cursor, forms.hex, '")')}` };
  return first === "-" || (first >= "0" && first <= "9") ? token(cursor, forms.number) : readConstructor(cursor);
}

function readText(cursor: Cursor): string {
  const { text, at: start } = cursor;
  forms.plainText.lastIndex = start;
  if (forms.plainText.test(text)) {
    cursor.at = forms.plainText.lastIndex;
    return text.slice(start + 1, cursor.at - 1);
  }
  let end = start + 1;
  while (end < text.length && text[end] !== '"') end += text[end] === "\\" ? 2 : 1;
  cursor.at = end + 1;
  return JSON.parse(text.slice(start, cursor.at));
}

function readPair(cursor: Cursor): JsonValue {
  const key = read(cursor);
  expect(cursor, ": ");
  return [key, read(cursor)];
}

function readFunction(cursor: Cursor): JsonValue {
  const start = cursor.at;
  token(cursor, forms.functionName);
  if (!accept(cursor, ">")) sequence(cursor, ": ", ">", read);
  return { $fn: cursor.text.slice(start, cursor.at) };
}

function readConstructor(cursor: Cursor): JsonValue {
  const name = token(cursor, forms.name);
  if (name === "true" || name === "false") return name === "true";
  if (cursor.text[cursor.at] === "(")
    return Object.fromEntries([["$", name], ...sequence(cursor, "(", ")", read).entries()]);
  if (!cursor.text.startsWith(" { ", cursor.at)) return name;
  cursor.at++;
  return addLabelled(cursor, { $: name });
}

function addLabelled(cursor: Cursor, fields: Record<string, JsonValue>): JsonFields {
  sequence(cursor, "{ ", " }", () => setMember(fields, token(cursor, forms.name, " = "), read(cursor)));
  return fields;
}
