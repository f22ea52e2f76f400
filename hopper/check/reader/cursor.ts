/** A position in a list of tokens. */
import { checkerRules } from "../../core/checker-rules.ts";
import type { Expr, Name } from "../../syntax/tree.ts";
import type { Diagnostic } from "../report.ts";
import { adviceFor } from "./advice.ts";
import type { Token } from "./tokens.ts";

export type Cursor = {
  readonly tokens: readonly Token[];
  at: number;
  depth: number;
  readonly found: Diagnostic[];
  /** From rules 6 on: see misleading.ts. */
  readonly misleading: Diagnostic[];
  /** Misleading lines that all rules accept. Only the tools report them. */
  readonly secondLines: Diagnostic[];
  /** The `else`s of `if`s that start a line, in the order in which their branches end. `endAt` is the position behind the branch. */
  readonly elses: { readonly token: Token; readonly endAt: number }[];
  /** The depth of the expression in front of the braces of a `for` or `match`, while it is read. */
  headDepth?: number | undefined;
  /** Collects the arguments of `before(…)` while an invariant is read. */
  befores?: Expr[] | undefined;
};

/** Thrown at a syntax error, and caught at the start of the statement or declaration. */
export class Unreadable extends Error {}

const nestingMax = 256;
/** A limit: the first errors are enough to start with. */
const mistakesMax = 100;

export function startCursor(tokens: readonly Token[]): Cursor {
  return { tokens, at: 0, depth: 0, found: [], misleading: [], secondLines: [], elses: [] };
}

export function peek(cursor: Cursor, ahead = 0): Token {
  const token = cursor.tokens[Math.min(cursor.at + ahead, cursor.tokens.length - 1)];
  if (token === undefined) throw new Error("assert: tokens end with an end");
  return token;
}

export function next(cursor: Cursor): Token {
  const token = peek(cursor);
  cursor.at++;
  return token;
}

export function is(cursor: Cursor, text: string, ahead = 0): boolean {
  const token = peek(cursor, ahead);
  return token.text === text && (token.kind === "word" || token.kind === "symbol");
}

export function take(cursor: Cursor, text: string): boolean {
  if (!is(cursor, text)) return false;
  cursor.at++;
  return true;
}

export function refuse(cursor: Cursor, expected: string, advice?: string): never {
  const token = peek(cursor);
  const message = token.kind === "end" ? "the text ends here" : `\`${token.text}\` is not expected here`;
  const hint = advice ?? adviceFor(token.text, cursor.tokens[cursor.at - 1]?.text, expected);
  return stop(cursor, { code: "syntax", message, span: token.span, expected, ...(hint && { hint }), related: [] });
}

/** Reports a form that the grammar reserves for later versions. */
export function refuseLater(cursor: Cursor, what: string, hint: string): never {
  const { span } = peek(cursor);
  return stop(cursor, { code: "later", message: `${what} come later`, span, hint, related: [] });
}

/** Reports a mistake that does not interrupt reading. */
export function reportMistake(cursor: Cursor, found: Diagnostic): void {
  if (cursor.found.length < mistakesMax) cursor.found.push(found);
}

export function reportMisleading({ misleading }: Cursor, found: Diagnostic): void {
  // Nested expressions end at the same token.
  const isRepeat = misleading.at(-1)?.span.start === found.span.start;
  if (checkerRules() >= 6 && !isRepeat && misleading.length < mistakesMax) misleading.push(found);
}

function stop(cursor: Cursor, found: Diagnostic): never {
  cursor.found.push(found);
  if (cursor.found.length >= mistakesMax) cursor.at = cursor.tokens.length - 1;
  throw new Unreadable();
}

export function expect(cursor: Cursor, text: string): Token {
  return is(cursor, text) ? next(cursor) : refuse(cursor, `\`${text}\``);
}

export function readName(cursor: Cursor): Name {
  if (peek(cursor).kind !== "word") refuse(cursor, "a name");
  const { text, span } = next(cursor);
  return { name: text, span };
}

/** Reads items up to `end`, separated by commas; a last comma is allowed. */
export function readList<T>(cursor: Cursor, end: string, read: () => T): readonly T[] {
  const items: T[] = [];
  while (!take(cursor, end)) {
    items.push(read());
    if (!take(cursor, ",") && !is(cursor, end)) refuse(cursor, `\`,\` or \`${end}\``);
  }
  return items;
}

export function nested<T>(cursor: Cursor, read: () => T): T {
  if (++cursor.depth > nestingMax) refuse(cursor, `at most ${nestingMax} levels`);
  const result = read();
  cursor.depth--;
  return result;
}

/** Counts the links of a chain such as `a.b.c`, since they are nested on the left. */
export function link(cursor: Cursor, count: number): number {
  if (count >= nestingMax) refuse(cursor, `at most ${nestingMax} links`);
  return count + 1;
}

export function endOf(cursor: Cursor): number {
  return cursor.tokens[cursor.at - 1]?.span.end ?? 0;
}
