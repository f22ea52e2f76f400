/** Indentation has no meaning. But an `if` without `else` could be indented so that readers see another program, and that is refused. */
import { type Cursor, peek } from "./cursor.ts";
import type { Token } from "./tokens.ts";

const closing: ReadonlySet<string> = new Set(["}", ")", "]", ",", "else", ""]);

/**
 * To be called at the end of an `if`. `ifAt` and `branchAt` are the positions of that word, and of the first token of the last branch.
 * Reports a next line that is indented like the branch, and so appears to be conditional.
 */
export function refuseSecondLine(cursor: Cursor, ifAt: number, branchAt: number): void {
  const [first, after] = [cursor.tokens[branchAt], peek(cursor)];
  if (first?.starts !== true || !after.starts || closing.has(after.text) || after.column < first.column) return;
  let lineAt = ifAt;
  while (cursor.tokens[lineAt]?.starts === false) lineAt--;
  if ((cursor.tokens[lineAt]?.column ?? 0) >= first.column) return;
  const hint = "put braces around a branch of several lines, or move this line to the left";
  report(cursor, after, "this line is indented like the branch above it, but is no part of the `if`", hint);
}

/** To be called at the end of an `if` without `else`. Reports an `else` in its branch that appears to be its own. */
export function refuseDanglingElse(cursor: Cursor, branchAt: number): void {
  const first = cursor.tokens[branchAt];
  if (first?.starts !== true || first.text !== "if") return;
  const dangling = cursor.tokens
    .slice(branchAt, cursor.at)
    .find(({ text, starts, column }) => text === "else" && starts && column < first.column);
  if (dangling === undefined) return;
  const hint = "put braces around the inner `if`, or move the `else` under it";
  report(cursor, dangling, "this `else` is indented like the outer `if`, but belongs to the inner one", hint);
}

function report({ found }: Cursor, { span }: Token, message: string, hint: string): void {
  // Nested `if`s end at the same token.
  if (found.at(-1)?.span.start !== span.start) found.push({ code: "syntax", message, span, hint, related: [] });
}
