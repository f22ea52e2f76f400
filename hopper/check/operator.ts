/** Checks operators: the types of the operands determine the primitive. */

import { checkerRules } from "../core/checker-rules.ts";
import { dataKind } from "../core/kind.ts";
import type { Span, Term } from "../core/term.ts";
import {
  type BaseName,
  base,
  holdsAnywhere,
  kindOf,
  listData,
  resolve,
  showType,
  type Type,
  wrong,
} from "../core/type.ts";
import type { BinaryOperator, Expr } from "../syntax/tree.ts";
import { adviceOnNamesakes } from "./advice.ts";
import { adviceOnOperands } from "./advice-on-conversions.ts";
import { type Body, branches, check, expectType, type Typed } from "./body.ts";
import { isFraction, isLiteral, readLiteral } from "./literal.ts";
import { observer } from "./observer.ts";
import { asHint } from "./shared-type.ts";
import { unify } from "./unify.ts";
import { assume } from "./values.ts";

type Binary = Extract<Expr, { kind: "binary" }>;
const bool = base("Bool");

export function inferBinary(body: Body, expr: Binary, want: Type | null): Typed {
  const { operator } = expr;
  if (operator === "&&" || operator === "||") return inferLogic(body, expr);
  const [left, right] = operands(body, expr, want);
  // An unknown operand gets the type of the other one.
  if (resolve(left.type).kind === "hole" || resolve(right.type).kind === "hole") unify(left.type, right.type);
  const x = resolve(left.type);
  const y = resolve(right.type);
  if (x.kind === "wrong" || y.kind === "wrong") return { term: left.term, type: wrong };
  if (checkerRules() >= 3 && operator === "/" && sameBase(x, y) === "Duration")
    return ratio(expr, left.term, right.term);
  const found = operator === "==" || operator === "!=" ? equality(body, expr, x, y) : meaning(operator, x, y);
  if (found === null) {
    const isUnknown = x.kind === "hole";
    const details = isUnknown
      ? { hint: "write the type: `let f : (Nat) -> Nat = (x) => …`" }
      : (adviceOnOperands(operator, x, y) ?? adviceOnNamesakes(x, y) ?? {});
    body.report.error(
      "wrong-operands",
      expr.span,
      `\`${operator}\` is not known between ${showType(x)} and ${showType(y)}`,
      details,
    );
    return { term: left.term, type: wrong };
  }
  observer()?.converted(body, right.term, y, x);
  const args = [left.term, right.term];
  return { term: { kind: "primitive", name: found.name, args, span: expr.span }, type: found.type };
}

function ratio({ span }: Binary, ...durations: readonly Term[]): Typed {
  const args = durations.map((one): Term => ({ kind: "primitive", name: "ratFromInt", args: [one], span }));
  return { term: { kind: "primitive", name: "ratDiv", args, span }, type: base("Rat") };
}

/** `min` and `max` take the numbers, times and durations that `<` compares, and return their common type. */
export function inferExtreme(
  body: Body,
  name: "min" | "max",
  pair: Pick<Binary, "left" | "right" | "span">,
  want: Type | null,
): Typed {
  const [left, right] = operands(body, { ...pair, kind: "binary", operator: "+" }, want);
  if (resolve(left.type).kind === "hole" || resolve(right.type).kind === "hole") unify(left.type, right.type);
  if (resolve(left.type).kind === "hole") unify(left.type, base("Nat"));
  const [x, y] = [resolve(left.type), resolve(right.type)];
  if (x.kind === "wrong" || y.kind === "wrong") return { term: left.term, type: wrong };
  const common = numeric(x, y) ?? sameBase(x, y);
  const family = families[common ?? ""];
  if (common === null || (family !== "int" && family !== "rat")) {
    const message = `\`${name}\` is not known between ${showType(x)} and ${showType(y)}`;
    const expected = "two numbers, two times or two durations";
    body.report.error("wrong-operands", pair.span, message, { expected, ...adviceOnOperands(null, x, y) });
    return { term: left.term, type: wrong };
  }
  const primitive = family === "int" ? name : { min: "ratMin", max: "ratMax" }[name];
  const args = [left.term, right.term];
  return { term: { kind: "primitive", name: primitive, args, span: pair.span }, type: base(common) };
}

/** `abs` of a Rat or a Duration has that type, and of a whole number it is a Nat. */
export function inferAbs(body: Body, expr: Expr, span: Span): Typed {
  const { term, type } = body.infer(body, expr, base("Int"));
  const name = baseName(resolve(type));
  const keepsType = name === "Rat" || name === "Duration";
  if (!keepsType) expectType(body, expr.span, base("Int"), type);
  return {
    term: { kind: "primitive", name: name === "Rat" ? "ratAbs" : "intAbs", args: [term], span },
    type: keepsType ? type : base("Nat"),
  };
}

/** A literal adopts the type of the other operand. */
function operands(body: Body, expr: Binary, want: Type | null): readonly [Typed, Typed] {
  const isFrom6 = checkerRules() >= 6;
  const adopts = !isLiteral(expr.right) || (isFrom6 && isFraction(expr.right) && !isFraction(expr.left));
  if (isLiteral(expr.left) && adopts) {
    const right = body.infer(body, expr.right, null);
    return [body.infer(body, expr.left, right.type), right];
  }
  const left = body.infer(body, expr.left, isLiteral(expr.left) && isArithmetic(expr.operator) ? want : null);
  return [left, body.infer(body, expr.right, isFrom6 ? asHint(left.type) : left.type)];
}

function isArithmetic(operator: BinaryOperator): boolean {
  return operator === "+" || operator === "-" || operator === "*" || operator === "/";
}

function inferLogic(body: Body, expr: Binary): Typed {
  const condition = check(body, expr.left, bool);
  const constant: Term = { kind: "literal", literal: { type: "Bool", value: expr.operator === "||" } };
  // The right operand runs only if the left one does not decide the result.
  const [right = constant] = branches(body, [
    {
      span: expr.right.span,
      run: () => {
        if (expr.operator === "&&") assume(body, condition);
        return check(body, expr.right, bool);
      },
    },
    { span: expr.left.span, run: () => constant },
  ]);
  const [yes, no] = expr.operator === "&&" ? [right, constant] : [constant, right];
  return { term: { kind: "if", condition, yes, no }, type: bool };
}

type Meaning = { readonly name: string; readonly type: Type };

function equality(body: Body, expr: Binary, x: Type, y: Type): Meaning | null {
  if (numeric(x, y) === null && !unify(x, y)) return null;
  body.report.whenKnown(x, () => {
    if (kindOf(x) === dataKind && !holdsAnywhere(x, (t) => t.kind === "arrow")) return;
    const hint = "compare fields that are Data";
    body.report.error("not-comparable", expr.span, `values of ${showType(x)} cannot be compared`, { hint });
  });
  return { name: expr.operator === "==" ? "equal" : "notEqual", type: bool };
}

function meaning(operator: BinaryOperator, x: Type, y: Type): Meaning | null {
  if (operator === "++") return joining(x, y);
  const number = numeric(x, y);
  const compare = comparisons[operator];
  if (compare !== undefined) {
    const order = number === null ? (sameBase(x, y) ?? "") : number;
    const family = families[order];
    return family === undefined ? null : { name: `${family}${compare}`, type: bool };
  }
  const name = arithmetic[operator];
  if (name === undefined) return null;
  if (number !== null) {
    if (operator === "/" && number !== "Rat") return null;
    const family = number === "Rat" ? "rat" : number === "Nat" && operator === "-" ? "nat" : "int";
    return { name: `${family}${name}`, type: base(number) };
  }
  const timed = times[`${baseName(x)} ${operator} ${baseName(y)}`];
  return timed === undefined ? null : { name: `int${name}`, type: base(timed) };
}

const arithmetic: Readonly<Record<string, string>> = { "+": "Add", "-": "Sub", "*": "Mul", "/": "Div" };
const comparisons: Readonly<Record<string, string>> = {
  "<": "Less",
  "<=": "LessEqual",
  ">": "Greater",
  ">=": "GreaterEqual",
};
const families: Readonly<Record<string, string>> = {
  Nat: "int",
  Int: "int",
  Time: "int",
  Duration: "int",
  Rat: "rat",
  Text: "text",
  Bytes: "bytes",
};
const times: Readonly<Record<string, BaseName>> = {
  "Time + Duration": "Time",
  "Time - Duration": "Time",
  "Time - Time": "Duration",
  "Duration + Duration": "Duration",
  "Duration - Duration": "Duration",
  "Duration * Nat": "Duration",
};

/** The common type of two numbers; null if one is no number, or if one is a fraction and the other a whole number. */
function numeric(x: Type, y: Type): "Nat" | "Int" | "Rat" | null {
  const [a, b] = [baseName(x), baseName(y)];
  if (a === "Rat" && b === "Rat") return "Rat";
  if (a === "Nat" && b === "Nat") return "Nat";
  return (a === "Nat" || a === "Int") && (b === "Nat" || b === "Int") ? "Int" : null;
}

function baseName(type: Type): BaseName | null {
  return type.kind === "base" ? type.name : null;
}

function sameBase(x: Type, y: Type): BaseName | null {
  return baseName(x) === baseName(y) ? baseName(x) : null;
}

function joining(x: Type, y: Type): Meaning | null {
  const name = sameBase(x, y);
  if (name === "Text") return { name: "textConcat", type: x };
  if (name === "Bytes") return { name: "bytesConcat", type: x };
  return x.kind === "data" && x.data === listData && unify(x, y) ? { name: "listConcat", type: x } : null;
}

export function inferUnary(body: Body, expr: Extract<Expr, { kind: "unary" }>, want: Type | null): Typed {
  if (expr.operator === "!") {
    const of = check(body, expr.of, bool);
    return { term: { kind: "primitive", name: "not", args: [of], span: expr.span }, type: bool };
  }
  if (isLiteral(expr)) {
    const { literal, type } = readLiteral(body, expr, want);
    return { term: { kind: "literal", literal }, type };
  }
  const of = body.infer(body, expr.of, null);
  const name = baseName(resolve(of.type));
  if (name !== "Nat" && name !== "Int" && name !== "Rat") {
    if (resolve(of.type).kind !== "wrong")
      body.report.error("wrong-operands", expr.span, `\`-\` is not known for ${showType(of.type)}`);
    return { term: of.term, type: wrong };
  }
  const family = name === "Rat" ? "rat" : "int";
  return {
    term: { kind: "primitive", name: `${family}Negate`, args: [of.term], span: expr.span },
    type: base(family === "rat" ? "Rat" : "Int"),
  };
}
