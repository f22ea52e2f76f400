/** Checks literals, which adopt the expected type if possible. */
import type { Literal } from "../core/term.ts";
import { type BaseName, base, resolve, type Type } from "../core/type.ts";
import { limits } from "../ir/cost-table.ts";
import type { Expr } from "../syntax/tree.ts";
import type { Body } from "./body.ts";
import { observer } from "./observer.ts";

/** The base type that is expected of a literal, if one is. */
export type BaseWanted = BaseName | null;

export function readLiteral(
  body: Body,
  expr: Expr,
  want: Type | null,
): { readonly literal: Literal; readonly type: Type } {
  const seen = want === null ? null : resolve(want);
  const wanted = seen?.kind === "base" ? seen.name : null;
  const literal = literalOf(expr, wanted);
  if (literal !== undefined)
    return { literal: observer()?.literal?.(expr, wanted, literal) ?? literal, type: base(literal.type) };
  if (isLiteral(expr)) {
    body.report.error("too-large", expr.span, `a number has at most ${integerBitsMax} bits`);
    return { literal: { type: "Nat", value: 0n }, type: { kind: "wrong" } };
  }
  body.report.error(
    "not-a-literal",
    expr.span,
    "only numbers, texts, bytes, times, true and false can be matched by value",
  );
  return { literal: { type: "Bool", value: false }, type: { kind: "wrong" } };
}

/** By default a whole number is a Nat, and a fraction a Rat. Undefined for other expressions, and for a number that is too large. */
export function literalOf(expr: Expr, wanted: BaseWanted): Literal | undefined {
  switch (expr.kind) {
    case "number": {
      const { numerator, denominator } = expr;
      if (isHuge(numerator) || isHuge(denominator)) return undefined;
      if (expr.isExact || wanted === "Rat") return { type: "Rat", numerator, denominator };
      return { type: numerator < 0n || wanted === "Int" ? "Int" : "Nat", value: numerator };
    }
    case "unary":
      if (expr.operator !== "-" || expr.of.kind !== "number") return undefined;
      return literalOf({ ...expr.of, numerator: -expr.of.numerator }, wanted);
    case "text":
      return { type: "Text", value: expr.value };
    case "bytes":
      return { type: wanted === "Id" ? "Id" : "Bytes", value: expr.value };
    case "time":
      return { type: "Time", value: expr.value };
    default:
      return undefined;
  }
}

/** The same limit as in the evaluators. */
const integerBitsMax = limits.integerBits;

function isHuge(value: bigint): boolean {
  return (value < 0n ? -value : value) >> BigInt(integerBitsMax) !== 0n;
}

export function isLiteral(expr: Expr): boolean {
  if (expr.kind === "unary") return expr.operator === "-" && expr.of.kind === "number";
  return expr.kind === "number" || expr.kind === "text" || expr.kind === "bytes" || expr.kind === "time";
}

/** True for a number that is written with `.` or `%`. */
export function isFraction(expr: Expr): boolean {
  const number = expr.kind === "unary" ? expr.of : expr;
  return number.kind === "number" && number.isExact;
}
