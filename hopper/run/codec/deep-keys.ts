/**
 * Writes deeply nested keys of maps without recursion. `weight` bounds the nesting of a value and of each key, but a key may hold further
 * maps: under rules 1 and 2 to a depth that fits no stack. A writer leaves a mark for such a key, and the key is written afterwards.
 */
import { limits } from "../../ir/cost-table.ts";
import type { MapEntry } from "../value.ts";

type Write = () => string;

/** It is no byte, and printed texts escape it. */
const mark = "\u2028";
let postponed: Write[] = [];

export function hasDeepKey({ nesting }: MapEntry): boolean {
  return nesting > limits.valueNesting;
}

/** Returns the mark that stands for the result of `write`. Only for use inside `withDeepKeys`. */
export function postpone(write: Write): string {
  postponed.push(write);
  return mark;
}

export function postponedCount(): number {
  return postponed.length;
}

/** The result of `write` with all postponed keys in their places. It may end anywhere after `most` letters. */
export function withDeepKeys(write: Write, most: number): string {
  if (postponed.length > 0) postponed = [];
  const first = write();
  return postponed.length === 0 ? first : withPostponed(first, most);
}

function withPostponed(first: string, most: number): string {
  const open: (string | Write)[] = [];
  let text = beforeMarks(first, open);
  for (let next = open.pop(); next !== undefined && text.length <= most; next = open.pop())
    text += typeof next === "string" ? next : beforeMarks(next(), open);
  return text;
}

/** The text up to its first mark. All that follows goes to `open`, the last piece first. */
function beforeMarks(written: string, open: (string | Write)[]): string {
  const pieces = postponed.length === 0 ? [written] : written.split(mark);
  for (let i = postponed.length; i > 0; i--) open.push(pieces[i] ?? "", postponed[i - 1] ?? "");
  postponed = [];
  return pieces[0] ?? "";
}
