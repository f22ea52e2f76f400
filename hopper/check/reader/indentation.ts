/** Indentation has no meaning. But code could be indented so that readers see another program, and that is refused. */
import { misleading } from "../misleading.ts";
import type { Diagnostic } from "../report.ts";
import { type Cursor, is, peek, reportMisleading } from "./cursor.ts";
import type { Token } from "./tokens.ts";

const closing: ReadonlySet<string> = new Set(["}", ")", "]", ",", "else", ""]);

const secondLine = {
  message: "this line is indented like the branch above it, but is no part of the `if`",
  hint: "put braces around a branch of several lines, or move this line to the left",
};
const danglingElse = {
  message: "this `else` is indented like the outer `if`, but belongs to the inner one",
  hint: "put braces around the inner `if`, or move the `else` under it",
};

/**
 * To be called at the end of an `if`. `ifAt` and `branchAt` are the positions of that word, and of the first token of the last branch.
 * Reports a next line that is indented like the branch, and so appears to be conditional.
 */
export function refuseSecondLine(cursor: Cursor, ifAt: number, branchAt: number): void {
  if (hasSecondLine(cursor, ifAt, branchAt)) report(cursor, peek(cursor), secondLine);
}

/** The same for a line that starts with the `else` or with `} else`. Its `if` may stand far to the right, after a declaration's `=`. */
export function reportLineUnderElse(cursor: Cursor, elseAt: number): void {
  const after = peek(cursor);
  if (!after.starts || closing.has(after.text)) return;
  const before = cursor.tokens[elseAt - 1];
  const first = before?.starts === true && before.text === "}" ? before : cursor.tokens[elseAt];
  if (first?.starts === true && after.column > first.column) reportIndentation(cursor, after, secondLine);
}

/** The same for a branch after `else` that is an expression, which rules up to 5 accept. */
export function reportSecondLine(cursor: Cursor, ifAt: number, branchAt: number): void {
  if (hasSecondLine(cursor, ifAt, branchAt)) reportIndentation(cursor, peek(cursor), secondLine);
}

/** The same for a branch within a later line of its `if`, such as one that starts with `then`. All rules accept that. */
export function warnOfSecondLine(cursor: Cursor, ifAt: number, branchAt: number): void {
  const { tokens, secondLines } = cursor;
  const { kind, text, starts, column, span } = peek(cursor);
  const startsStatement = starts && kind !== "end" && !closing.has(text) && text !== "then";
  if (!startsStatement || tokens[branchAt]?.text === "{" || secondLines.at(-1)?.span === span) return;
  const first = tokens.slice(ifAt + 1, branchAt + 1).findLast((token) => token.starts);
  if (first !== undefined && column > first.column)
    secondLines.push({ code: "second-line", ...secondLine, span, related: [] });
}

/** True for all that this file reports. */
export function isAboutLayout({ code, message }: Diagnostic): boolean {
  return code === "indentation" || message === secondLine.message || message === danglingElse.message;
}

function hasSecondLine(cursor: Cursor, ifAt: number, branchAt: number): boolean {
  const [first, after] = [cursor.tokens[branchAt], peek(cursor)];
  if (first?.starts !== true || !after.starts || closing.has(after.text) || after.column < first.column) return false;
  return indentOf(cursor, ifAt) < first.column;
}

/** The column at which the line of this token starts. */
function indentOf({ tokens }: Cursor, at: number): number {
  let lineAt = at;
  while (tokens[lineAt]?.starts === false) lineAt--;
  return tokens[lineAt]?.column ?? 0;
}

/** To be called in front of a statement that follows another, which starts at `beforeAt`. Reports one that appears to continue that. */
export function reportContinuation(cursor: Cursor, beforeAt: number): void {
  const token = peek(cursor);
  const before = cursor.tokens[beforeAt];
  if (before === undefined) return;
  if (is(cursor, "-")) {
    const isSpaced = peek(cursor, 1).span.start > token.span.end;
    // The statement before may start in the middle of a line, as after the `=` of a declaration.
    const isIndented = token.column !== before.column && token.column > indentOf(cursor, beforeAt);
    if (!isSpaced && !isIndented) return;
    const message = "this `-` starts a new statement, and subtracts nothing from the line above";
    const hint =
      "to subtract, end the line above with the `-`; for a negative result, write `-x` in line with the statement above";
    reportIndentation(cursor, token, { message, hint });
  } else if (token.column > before.column) {
    const message = "this line is indented further than the statement above it, but is no part of it";
    reportIndentation(cursor, token, { message, hint: secondLine.hint });
  }
}

/** To be called at the end of an `if` without `else`. Reports an `else` in its branch that appears to be its own. */
export function refuseDanglingElse(cursor: Cursor, branchAt: number): void {
  const first = cursor.tokens[branchAt];
  if (first?.starts !== true || first.text !== "if") return;
  const dangling = cursor.tokens
    .slice(branchAt, cursor.at)
    .find(({ text, starts, column }) => text === "else" && starts && column < first.column);
  if (dangling !== undefined) report(cursor, dangling, danglingElse);
}

/** The same for any branch, also on the line of its `if`, which rules up to 5 accept. */
export function reportDanglingElse(cursor: Cursor, ifAt: number, branchAt: number): void {
  const [outer, first] = [cursor.tokens[ifAt], cursor.tokens[branchAt]];
  if (outer === undefined || first === undefined) return;
  // An `else` whose branch ends earlier is inside brackets.
  for (let i = cursor.elses.length - 1; cursor.elses[i]?.endAt === cursor.at; i--) {
    const token = cursor.elses[i]?.token;
    if (token === undefined || token.column >= first.column) continue;
    if (first.text === "if" || token.column <= outer.column) reportIndentation(cursor, token, danglingElse);
  }
}

type Wording = { readonly message: string; readonly hint: string };

function report({ found }: Cursor, { span }: Token, { message, hint }: Wording): void {
  // Nested `if`s end at the same token.
  if (found.at(-1)?.span.start !== span.start) found.push({ code: "syntax", message, span, hint, related: [] });
}

function reportIndentation(cursor: Cursor, { span }: Token, { message, hint }: Wording): void {
  reportMisleading(cursor, misleading("indentation", span, message, hint));
}
