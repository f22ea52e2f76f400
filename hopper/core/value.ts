/**
 * The values that types name, such as `u` in `Coin(u)`. Rows do not hold them. They are kept as they are written; normal.ts computes
 * them when two types are compared.
 */
import type { Literal, Ref, Term } from "./term.ts";
import type { Constructor, Owner, Type } from "./type.ts";

/** A value in a type. Its parts are values, holes, or a `param` that stands for a value. */
export type Value =
  | { readonly kind: "known"; readonly literal: Literal }
  /** A constructor, a tuple or a list with its parts. */
  | { readonly kind: "made"; readonly by: Constructor | "tuple" | "list"; readonly args: readonly Type[] }
  /** A part of a tuple, or of a value whose type has one constructor. The whole has `count` parts. */
  | {
      readonly kind: "part";
      readonly of: Type;
      readonly by: Constructor | "tuple";
      readonly index: number;
      readonly count: number;
    }
  | { readonly kind: "result"; readonly of: Callee; readonly args: readonly Type[] }
  /** A value that is known only when the program runs. */
  | { readonly kind: "variable"; readonly id: number; readonly name: string };

/** A `fn`, or a primitive, whose owner is null. */
export type Callee = {
  readonly name: string;
  readonly owner: Owner | null;
  readonly index: number;
  /** Null if the function is not checked yet. */
  readonly open: () => { readonly body: Term; readonly callees: Callees } | null;
};

/** The functions that a module calls. Null for those that may loop or have effects. */
export type Callees = (ref: Ref) => Callee | null;

export function partOf(of: Type, by: Constructor | "tuple", index: number, count: number): Type {
  if (of.kind === "wrong") return of;
  return (of.kind === "made" ? of.args[index] : undefined) ?? { kind: "part", of, by, index, count };
}

export function isValue(type: Type): type is Value {
  return ["known", "made", "part", "result", "variable"].includes(type.kind);
}

const signs: Readonly<Record<string, string>> = {
  Add: "+",
  Sub: "-",
  Mul: "*",
  Div: "/",
  Less: "<",
  LessEqual: "<=",
  Greater: ">",
  GreaterEqual: ">=",
  Concat: "++",
  equal: "==",
  notEqual: "!=",
};
const names: Readonly<Record<string, string>> = {
  principalKey: "key",
  principalAtLeast: "atLeast",
  principalRole: "role",
  principalModule: "module",
};

/** As a program writes it; `show` does the same for the parts. */
export function showValue(value: Value, show: (part: Type) => string): string {
  switch (value.kind) {
    case "known":
      return showLiteral(value.literal);
    case "variable":
      return value.name;
    case "part": {
      const name = value.by === "tuple" ? null : value.by.fields[value.index]?.name;
      return `${show(value.of)}.${name ?? value.index + 1}`;
    }
    case "made": {
      const args = value.args.map(show).join(", ");
      if (value.by === "list") return `[${args}]`;
      if (value.by === "tuple") return `(${args})`;
      return value.args.length === 0 ? value.by.name : `${value.by.name}(${args})`;
    }
    case "result": {
      const { name, owner } = value.of;
      const args = value.args.map(show);
      const sign = owner === null ? signs[name.replace(/^(int|nat|rat|text|bytes|list)(?=[A-Z])/, "")] : undefined;
      return sign === undefined
        ? `${names[name] ?? name}${args.length === 0 ? "" : `(${args.join(", ")})`}`
        : args.join(` ${sign} `);
    }
  }
}

/** A cache, since printing a long number takes far longer than the budget counts for its digits. */
const literalTexts = new WeakMap<Literal, string>();

/** Literals of one type are equal if these texts are. */
export function literalText(literal: Literal): string {
  let text = literalTexts.get(literal);
  if (text === undefined) {
    text = literal.type === "Rat" ? `${literal.numerator}%${literal.denominator}` : String(literal.value);
    literalTexts.set(literal, text);
  }
  return text;
}

function showLiteral(literal: Literal): string {
  if (literal.type === "Text") return JSON.stringify(literal.value);
  if (literal.type === "Rat" || typeof literal.value !== "object") return literalText(literal);
  return `0x"${Array.from(literal.value, (byte) => byte.toString(16).padStart(2, "0")).join("")}"`;
}
