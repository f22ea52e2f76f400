/** Parses expressions and statements. */
import { checkerRules } from "../../core/checker-rules.ts";
import type {
  Absent,
  Access,
  BinaryOperator,
  Binder,
  CaseNode,
  Expr,
  FieldNode,
  Name,
  Statement,
} from "../../syntax/tree.ts";
import { misleading } from "../misleading.ts";
import {
  type Cursor,
  endOf,
  expect,
  is,
  link,
  nested,
  next,
  peek,
  readList,
  readName,
  refuse,
  reportMisleading,
  take,
  Unreadable,
} from "./cursor.ts";
import {
  refuseDanglingElse,
  refuseSecondLine,
  reportContinuation,
  reportDanglingElse,
  reportLineUnderElse,
  reportSecondLine,
  warnOfSecondLine,
} from "./indentation.ts";
import { readNumber, readText, readTime } from "./literals.ts";
import { isConstructor, readPattern } from "./patterns.ts";
import { atEnd, declarationWords, isBehindCase, readOrSkip } from "./recover.ts";

/** Reserved words that start statements or parts of expressions. */
const statementWords: ReadonlySet<string> = new Set(["let", "require", "else", "emit", "put"]);
const levels: readonly (readonly BinaryOperator[])[] = [
  ["||"],
  ["&&"],
  ["==", "!=", "<", "<=", ">", ">="],
  ["++"],
  ["+", "-"],
  ["*", "/"],
];

/** The body of a declaration: the lines up to the next declaration or `}`. */
export function readBody(cursor: Cursor): Expr {
  const start = peek(cursor).span.start;
  const statements: Statement[] = [];
  const before = cursor.found.length;
  let lastAt: number | undefined;
  while (!is(cursor, "}") && !atEnd(cursor)) {
    if (lastAt !== undefined) reportContinuation(cursor, lastAt);
    lastAt = cursor.at;
    const statement = readOrSkip(cursor, () => readLine(cursor));
    if (statement !== null) statements.push(statement);
  }
  // The errors in a body are already reported, so do not report it as empty too.
  if (statements.length === 0 && cursor.found.length > before) throw new Unreadable();
  const last = statements.at(-1);
  if (statements.length === 0) refuse(cursor, "an expression");
  const result = last?.kind === "do" ? last.value : null;
  if (result !== null && statements.length === 1) return result;
  const kept = result === null ? statements : statements.slice(0, -1);
  return { kind: "block", statements: kept, result, span: { start, end: endOf(cursor) } };
}

function readLine(cursor: Cursor): Statement {
  const statement = readStatement(cursor);
  if (!is(cursor, "}") && !atEnd(cursor) && !peek(cursor).starts) refuse(cursor, "a new line");
  return statement;
}

function readStatement(cursor: Cursor, isBranch = false): Statement {
  return nested(cursor, () => {
    const { start } = peek(cursor).span;
    const spanned = <T>(node: T) => ({ ...node, span: { start, end: endOf(cursor) } });
    if (take(cursor, "let")) {
      const pattern = readPattern(cursor, readUnary);
      const type = take(cursor, ":") ? readExpr(cursor) : null;
      expect(cursor, "=");
      return spanned({ kind: "let", pattern, type, value: readExpr(cursor) });
    }
    if (take(cursor, "require")) {
      const condition = readBinary(cursor, 0);
      expect(cursor, "else");
      return spanned({ kind: "require", condition, fault: readName(cursor) });
    }
    if (take(cursor, "put")) {
      const isNew = take(cursor, "new");
      const table = readName(cursor);
      expect(cursor, "[");
      const key = readList(cursor, "]", () => readExpr(cursor));
      expect(cursor, "=");
      const value = readBinary(cursor, 0);
      // In a branch, an `else` without the name of a fault belongs to the `if`.
      const mayFault = !isBranch || (isNew && /^[A-Z]/.test(peek(cursor, 1).text));
      const fault = mayFault && take(cursor, "else") ? readName(cursor) : null;
      return spanned({ kind: "put", isNew, table, key, value, fault });
    }
    if (take(cursor, "emit")) {
      const event = readName(cursor);
      expect(cursor, "{");
      return spanned({ kind: "emit", event, fields: readFields(cursor) });
    }
    if (take(cursor, "moves")) {
      const unit = readPostfix(cursor);
      expect(cursor, ":");
      const changes = [];
      do {
        const from = peek(cursor).span.start;
        const account = readPostfix(cursor);
        if (!is(cursor, "+") && !is(cursor, "-")) refuse(cursor, "`+` or `-`");
        const gains = next(cursor).text === "+";
        const amount = readBinary(cursor, 5);
        changes.push({ account, gains, amount, span: { start: from, end: endOf(cursor) } });
      } while (take(cursor, ","));
      return spanned({ kind: "moves", unit, changes });
    }
    return spanned({ kind: "do", value: readExpr(cursor) });
  });
}

/** A branch of an `if` or a `match`. From rules 4 on it may be one `put`, `emit` or `require`, without braces. */
function readBranch(cursor: Cursor, read: () => Expr): Expr {
  if (!atBareStatement(cursor)) return read();
  const statement = readStatement(cursor, true);
  return { kind: "block", statements: [statement], result: null, span: statement.span };
}

function atBareStatement(cursor: Cursor): boolean {
  return checkerRules() >= 4 && ["put", "emit", "require"].some((word) => is(cursor, word));
}

export function readExpr(cursor: Cursor): Expr {
  const of = readBinary(cursor, 0);
  if (!is(cursor, "else") || peek(cursor).starts) return of;
  next(cursor);
  return { kind: "else", of, fault: readName(cursor), span: { start: of.span.start, end: endOf(cursor) } };
}

function readBinary(cursor: Cursor, level: number): Expr {
  const operators = levels[level];
  if (operators === undefined) return readUnary(cursor);
  let left = readBinary(cursor, level + 1);
  for (;;) {
    const operator = nextOperator(cursor, operators);
    if (operator === undefined) return left;
    next(cursor);
    const right = readBinary(cursor, level + 1);
    left = { kind: "binary", operator, left, right, span: { start: left.span.start, end: right.span.end } };
  }
}

/** The next token if it is one of these operators, and does not start a line. */
function nextOperator<Operator extends string>(cursor: Cursor, operators: readonly Operator[]): Operator | undefined {
  const { kind, text, starts } = peek(cursor);
  if (kind !== "symbol" || starts) return undefined;
  for (const operator of operators) if (operator === text) return operator;
  return undefined;
}

function readUnary(cursor: Cursor): Expr {
  const { start } = peek(cursor).span;
  const operator = is(cursor, "-") ? "-" : is(cursor, "!") ? "!" : null;
  if (operator === null) return withDefault(cursor, readPostfix(cursor));
  next(cursor);
  const of = nested(cursor, () => readUnary(cursor));
  return { kind: "unary", operator, of, span: { start, end: of.span.end } };
}

/** As after a `get`, `or` takes the operand on its left. */
function withDefault(cursor: Cursor, of: Expr): Expr {
  if (checkerRules() < 4 || peek(cursor).starts || !take(cursor, "or")) return of;
  const instead = nested(cursor, () => readDefault(cursor));
  return { kind: "or", of, instead, span: { start: of.span.start, end: instead.span.end } };
}

/** The expression after `or`. It extends as far as possible, so an operator in it appears to apply to the whole. */
function readDefault(cursor: Cursor): Expr {
  const value = readBinary(cursor, 0);
  // The span of an expression in parentheses starts before that of its left operand.
  if (value.kind === "binary" && value.span.start === value.left.span.start) {
    const { operator, span } = value;
    const message = `this \`${operator}\` is part of the default after \`or\`, which needs parentheses`;
    const hint = `write \`(x or a) ${operator} b\` to apply it in both cases, or \`x or (a ${operator} b)\` to keep this meaning`;
    reportMisleading(cursor, misleading("long-default", span, message, hint));
  }
  return value;
}

function readPostfix(cursor: Cursor): Expr {
  let expr = nested(cursor, () => readSimple(cursor));
  for (let links = 0; ; links = link(cursor, links)) {
    const { start } = expr.span;
    if (peek(cursor).starts) return expr;
    if (take(cursor, "."))
      expr = { kind: "field", of: expr, name: readName(cursor), span: { start, end: endOf(cursor) } };
    else if (take(cursor, "(")) {
      // The function was already parsed, so its depth does not count here.
      const args = nested(cursor, () => readList(cursor, ")", () => readExpr(cursor)));
      expr = liftBefore(cursor, { kind: "call", to: expr, args, span: { start, end: endOf(cursor) } });
    } else if (is(cursor, "{") && isConstructor(expr) && !opensBody(cursor)) {
      next(cursor);
      const parts = nested(cursor, () => ({ ...readOld(cursor), fields: readFields(cursor) }));
      expr = { kind: "record", to: expr, ...parts, span: { start, end: endOf(cursor) } };
    } else return expr;
  }
}

/** In an invariant, `before(e)` becomes a name that no program can write, since `e` runs on another state. */
function liftBefore({ befores }: Cursor, call: Extract<Expr, { kind: "call" }>): Expr {
  const { to, args, span } = call;
  if (befores === undefined || to.kind !== "name" || to.name !== "before" || args.length !== 1) return call;
  return { kind: "name", name: `before(${befores.push(...args)})`, span };
}

/** Reads an expression that the braces of a `for` or a `match` follow. */
function readHead(cursor: Cursor, read: () => Expr): Expr {
  const { headDepth } = cursor;
  cursor.headDepth = cursor.depth;
  try {
    return read();
  } finally {
    cursor.headDepth = headDepth;
  }
}

/** True if the `{` after a constructor belongs to the `for` or `match`, as in `found = Nothing { Just(x) }`. */
function opensBody(cursor: Cursor): boolean {
  if (checkerRules() < 3 || cursor.headDepth !== cursor.depth || is(cursor, "..", 1) || is(cursor, "}", 1))
    return false;
  if (peek(cursor, 1).kind !== "word") return true;
  if (checkerRules() >= 6 && is(cursor, ",", 2)) return startsCase(cursor);
  if (!is(cursor, "}", 2)) return !is(cursor, ",", 2) && !is(cursor, "=", 2);
  // `{ x }` may be either. It is a record if the head goes on.
  return !["{", ".", ",", ...levels.flat()].some((text) => is(cursor, text, 3));
}

/** True if the words and commas after a `{` are patterns. As fields of a record, they would lead to a `=` or to the `}`. */
function startsCase(cursor: Cursor): boolean {
  let ahead = 1;
  while (peek(cursor, ahead).kind === "word" && is(cursor, ",", ahead + 1)) ahead += 2;
  if (peek(cursor, ahead).kind === "word") ahead++;
  return !is(cursor, "=", ahead) && !is(cursor, "}", ahead);
}

/** The `..old` with which a record may start. */
function readOld(cursor: Cursor): { readonly old?: Expr } {
  if (checkerRules() < 3 || !take(cursor, "..")) return {};
  const old = readExpr(cursor);
  if (!is(cursor, "}")) expect(cursor, ",");
  return { old };
}

export function readFields(cursor: Cursor): readonly FieldNode[] {
  return readList(cursor, "}", () => {
    const name = readName(cursor);
    const value = take(cursor, "=") ? readExpr(cursor) : null;
    return { name, value, span: { start: name.span.start, end: endOf(cursor) } };
  });
}

/** Undefined, with the cursor where it was, unless the next token is a literal. */
export function readLiteralToken(cursor: Cursor): Expr | undefined {
  const { kind, text, span } = peek(cursor);
  switch (kind) {
    case "number":
      next(cursor);
      return { kind, ...readNumber(cursor, text), span };
    case "text":
      next(cursor);
      return { kind, value: readText(text), span };
    case "bytes":
      next(cursor);
      return {
        kind,
        value: Uint8Array.from(text.slice(3, -1).match(/../g) ?? [], (b) => Number.parseInt(b, 16)),
        span,
      };
    case "time":
      next(cursor);
      return { kind, value: readTime(cursor, text), span };
    default:
      return undefined;
  }
}

function readSimple(cursor: Cursor): Expr {
  const literal = readLiteralToken(cursor);
  if (literal !== undefined) return literal;
  const token = peek(cursor);
  const { start } = token.span;
  const span = token.span;
  const here = () => ({ start, end: endOf(cursor) });
  if (is(cursor, "(")) return readParentheses(cursor);
  if (take(cursor, "[")) return { kind: "list", items: readList(cursor, "]", () => readExpr(cursor)), span: here() };
  if (take(cursor, "{")) {
    const body = readBody(cursor);
    expect(cursor, "}");
    return body.kind === "block" ? body : { kind: "block", statements: [], result: body, span: here() };
  }
  if (take(cursor, "match")) return readMatch(cursor, start);
  if (take(cursor, "if")) return readIf(cursor, start);
  if (take(cursor, "for")) return readFor(cursor, start);
  if (take(cursor, "fail")) return { kind: "fail", fault: readName(cursor), span: here() };
  if (is(cursor, "take") || is(cursor, "get")) return readAccess(cursor, token.text === "take" ? "take" : "get");
  if (is(cursor, "find") && isBeforeTable(cursor, ["[", "."])) return readAccess(cursor, "find");
  if (is(cursor, "scan") && isBeforeTable(cursor, ["[", ".", ",", "{", "after", "down", "limit"]))
    return readScan(cursor);
  if (token.kind !== "word" || declarationWords.has(token.text) || statementWords.has(token.text))
    refuse(cursor, "an expression");
  next(cursor);
  return { kind: "name", name: token.text, span };
}

function readIf(cursor: Cursor, start: number): Expr {
  const ifAt = cursor.at - 1;
  const condition = readBinary(cursor, 0);
  expect(cursor, "then");
  const yesAt = cursor.at;
  const yes = readBranch(cursor, () => readBinary(cursor, 0));
  let no: Expr | null = null;
  if (checkerRules() < 4 || is(cursor, "else")) {
    const token = expect(cursor, "else");
    const [noAt, isBare] = [cursor.at, atBareStatement(cursor)];
    const isBraced = is(cursor, "{");
    no = readBranch(cursor, () => readExpr(cursor));
    (isBare ? refuseSecondLine : reportSecondLine)(cursor, ifAt, noAt);
    warnOfSecondLine(cursor, ifAt, noAt);
    if (!isBraced) reportLineUnderElse(cursor, noAt - 1);
    if (token.starts) cursor.elses.push({ token, endAt: cursor.at });
  } else {
    refuseDanglingElse(cursor, yesAt);
    reportDanglingElse(cursor, ifAt, yesAt);
    refuseSecondLine(cursor, ifAt, yesAt);
    warnOfSecondLine(cursor, ifAt, yesAt);
  }
  return { kind: "if", condition, yes, no, span: { start, end: endOf(cursor) } };
}

function readFor(cursor: Cursor, start: number): Expr {
  const item = readBinder(cursor, "in");
  const list = readBinary(cursor, 0);
  const accumulator = take(cursor, ",")
    ? { binder: readBinder(cursor, "="), start: readHead(cursor, () => readBinary(cursor, 0)) }
    : null;
  const condition = checkerRules() >= 5 && take(cursor, "while") ? readHead(cursor, () => readBinary(cursor, 0)) : null;
  expect(cursor, "{");
  const body = readBody(cursor);
  expect(cursor, "}");
  return { kind: "for", item, list, accumulator, condition, body, span: { start, end: endOf(cursor) } };
}

function readBinder(cursor: Cursor, end: string): Binder {
  const binder = checkerRules() < 4 || is(cursor, end, 1) ? readName(cursor) : readPattern(cursor, readUnary);
  expect(cursor, end);
  return binder;
}

/** `find` and `scan` are also ordinary names. They start a form only in front of a table's name and one of these tokens. */
function isBeforeTable(cursor: Cursor, following: readonly string[]): boolean {
  const { kind, text, starts } = peek(cursor, 1);
  if (checkerRules() < 4 || kind !== "word" || starts || ["then", "else", "or"].includes(text)) return false;
  return following.some((one) => is(cursor, one, 2));
}

function readTableName(cursor: Cursor): { readonly module?: Name; readonly table: Name } {
  const first = readName(cursor);
  return checkerRules() >= 3 && take(cursor, ".") ? { module: first, table: readName(cursor) } : { table: first };
}

function readScan(cursor: Cursor): Expr {
  const { start } = next(cursor).span;
  const names = readTableName(cursor);
  const prefix = take(cursor, "[") ? readList(cursor, "]", () => readExpr(cursor)) : [];
  const after = take(cursor, "after") ? readBinary(cursor, 0) : null;
  const isDown = take(cursor, "down");
  if (!take(cursor, "limit"))
    refuse(cursor, "`limit`", "write `scan table[prefix] after key down limit 50`; only the limit is required");
  const limit = readBinary(cursor, 0);
  return { kind: "scan", ...names, prefix, after, isDown, limit, span: { start, end: endOf(cursor) } };
}

/** `get t[k].f else F`: the fault is for a missing row, not for the field. */
function readAccess(cursor: Cursor, kind: Access["kind"]): Expr {
  const { start } = next(cursor).span;
  const names = readTableName(cursor);
  expect(cursor, "[");
  const key = readList(cursor, "]", () => readExpr(cursor));
  const end = endOf(cursor);
  const fields = [];
  while (!peek(cursor).starts && take(cursor, ".")) {
    link(cursor, fields.length);
    fields.push(readName(cursor));
  }
  const absent = kind === "find" ? null : readAbsent(cursor);
  const access: Expr = { kind, ...names, key, absent, span: { start, end: fields.length > 0 ? end : endOf(cursor) } };
  return fields.reduce<Expr>((of, name) => ({ kind: "field", of, name, span: { start, end: name.span.end } }), access);
}

function readAbsent(cursor: Cursor): Absent | null {
  if (take(cursor, "else")) return { kind: "else", fault: readName(cursor) };
  return take(cursor, "or") ? { kind: "or", value: readDefault(cursor) } : null;
}

function readParentheses(cursor: Cursor): Expr {
  const { start } = next(cursor).span;
  const items = readList(cursor, ")", () => readExpr(cursor));
  const end = endOf(cursor);
  if (!peek(cursor).starts && take(cursor, "->")) {
    const result = readPostfix(cursor);
    const once = take(cursor, "once");
    return { kind: "arrow", params: items, result, once, span: { start, end: endOf(cursor) } };
  }
  if (is(cursor, "=>") && items.every((i) => i.kind === "name")) {
    next(cursor);
    const params = items.flatMap((i) => (i.kind === "name" ? [{ name: i.name, span: i.span }] : []));
    const body = readExpr(cursor);
    return { kind: "lambda", params, body, span: { start, end: body.span.end } };
  }
  const [only, another] = items;
  if (only !== undefined && another === undefined) return { ...only, span: { start, end } };
  return { kind: "tuple", items, span: { start, end } };
}

function readMatch(cursor: Cursor, start: number): Expr {
  const on = [readBinaryOrAccess(cursor)];
  while (take(cursor, ",")) on.push(readBinaryOrAccess(cursor));
  expect(cursor, "{");
  const inside = cursor.at;
  const cases: CaseNode[] = [];
  while (!take(cursor, "}")) {
    const from = cursor.at;
    const one = readOrSkip(cursor, () => readCase(cursor));
    if (one !== null) cases.push(one);
    else if (!isBehindCase(cursor, from, inside)) throw new Unreadable();
  }
  return { kind: "match", on, cases, span: { start, end: endOf(cursor) } };
}

function readCase(cursor: Cursor): CaseNode {
  const { start } = peek(cursor).span;
  const { at } = cursor;
  const patterns = [readPattern(cursor, readUnary)];
  while (take(cursor, ",")) patterns.push(readPattern(cursor, readUnary));
  expect(cursor, "=>");
  const body = readBranch(cursor, () => readExpr(cursor));
  const span = { start, end: endOf(cursor) };
  if (!take(cursor, ",") && !is(cursor, "}") && !peek(cursor).starts) refuse(cursor, "`,`, a new line, or `}`");
  return { patterns, body, tokens: cursor.at - at, span };
}

function readBinaryOrAccess(cursor: Cursor): Expr {
  return readHead(cursor, () => readExpr(cursor));
}
