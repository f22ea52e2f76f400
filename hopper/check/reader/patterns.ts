/** Parses patterns. */
import { checkerRules } from "../../core/checker-rules.ts";
import type { Expr, Pattern } from "../../syntax/tree.ts";
import { type Cursor, endOf, is, link, nested, next, peek, readList, readName, reportMistake, take } from "./cursor.ts";

/** Reads the expression of a literal. It is passed in, since expressions contain patterns. */
type ReadLiteral = (cursor: Cursor) => Expr;

export function isConstructor(expr: Expr): boolean {
  if (expr.kind === "field") return /^[A-Z]/.test(expr.name.name);
  return expr.kind === "name" && /^[A-Z]/.test(expr.name);
}

export function readPattern(cursor: Cursor, readLiteral: ReadLiteral): Pattern {
  const first = readAlternative(cursor, readLiteral);
  if (checkerRules() < 4 || !is(cursor, "|")) return first;
  const alternatives = [first];
  while (take(cursor, "|")) alternatives.push(readAlternative(cursor, readLiteral));
  return { kind: "either", alternatives, span: { start: first.span.start, end: endOf(cursor) } };
}

/** Older rules read `[..rest, last]` as `[last, ..rest]`. */
function reportAfterRest(cursor: Cursor): void {
  reportMistake(cursor, {
    code: "after-rest",
    message: "nothing may follow `..` in a list pattern",
    span: peek(cursor).span,
    hint: "patterns match a list from its start, as in `[first, ..rest]`",
    related: [],
  });
}

function readAlternative(cursor: Cursor, readLiteral: ReadLiteral): Pattern {
  return nested(cursor, () => {
    const token = peek(cursor);
    const { start } = token.span;
    const here = () => ({ start, end: endOf(cursor) });
    if (take(cursor, "_")) return { kind: "any", span: token.span };
    if (take(cursor, "("))
      return { kind: "tuple", items: readList(cursor, ")", () => readPattern(cursor, readLiteral)), span: here() };
    if (take(cursor, "[")) {
      let rest: Pattern | null = null;
      const items = readList(cursor, "]", () => {
        if (rest !== null && checkerRules() >= 5) reportAfterRest(cursor);
        if (!take(cursor, "..")) return readPattern(cursor, readLiteral);
        rest = is(cursor, "]") ? { kind: "any", span: token.span } : readPattern(cursor, readLiteral);
        return null;
      });
      return { kind: "list", items: items.filter((i) => i !== null), rest, span: here() };
    }
    if (token.kind !== "word") return { kind: "literal", value: readLiteral(cursor), span: here() };
    const name = readName(cursor);
    let to: Expr = { kind: "name", name: name.name, span: name.span };
    for (let links = 0; take(cursor, "."); links = link(cursor, links))
      to = { kind: "field", of: to, name: readName(cursor), span: here() };
    if (take(cursor, "("))
      return {
        kind: "construct",
        to,
        args: readList(cursor, ")", () => readPattern(cursor, readLiteral)),
        span: here(),
      };
    if (is(cursor, "{") && isConstructor(to)) {
      next(cursor);
      let open = false;
      const fields = readList(cursor, "}", () => {
        if (take(cursor, "..")) {
          open = true;
          return null;
        }
        const field = readName(cursor);
        return { name: field, pattern: take(cursor, "=") ? readPattern(cursor, readLiteral) : null };
      });
      return { kind: "record", to, fields: fields.filter((f) => f !== null), open, span: here() };
    }
    return to.kind === "name"
      ? { kind: "name", name: name.name, span: name.span }
      : { kind: "construct", to, args: [], span: here() };
  });
}
