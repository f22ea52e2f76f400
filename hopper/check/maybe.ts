/** Checks `e or d`, and builds the terms of other forms that have a Maybe. */
import type { Case, Span, Term } from "../core/term.ts";
import { type Constructor, maybeData, resolve, showType, type Type, wrong } from "../core/type.ts";
import type { Expr } from "../syntax/tree.ts";
import { type Body, branches, check, instantiate, type Typed } from "./body.ts";
import { accepts, unify } from "./unify.ts";

function constructorAt(index: number): Constructor {
  const made = maybeData.constructors[index];
  if (made === undefined) throw new Error("assert: Maybe has two constructors");
  return made;
}

export const nothingTerm: Term = { kind: "construct", constructor: constructorAt(0), args: [] };

export function justTerm(value: Term): Term {
  return { kind: "construct", constructor: constructorAt(1), args: [value] };
}

export function maybeOf(type: Type): Type {
  return { kind: "data", data: maybeData, args: [type] };
}

/** `match of { Just(x) => present(x), _ => absent }`. */
export function matchMaybe(body: Body, of: Term, present: (value: Term) => Term, absent: Term, span: Span): Term {
  const level = body.locals.length;
  const cases: Case[] = [
    {
      patterns: [{ kind: "construct", constructor: constructorAt(1), fields: [{ kind: "bind", level }] }],
      body: present({ kind: "local", level }),
    },
    { patterns: [{ kind: "any" }], body: absent },
  ];
  return { kind: "match", on: [of], cases, span };
}

export function inferOr(body: Body, expr: Extract<Expr, { kind: "or" }>, want: Type | null): Typed {
  const of = body.infer(body, expr.of, null);
  if (resolve(of.type).kind === "wrong") return of;
  const [inner = wrong] = instantiate(body, maybeData.params, expr.span);
  if (!unify(of.type, maybeOf(inner))) {
    const message = `\`or\` needs something that may be missing, and this is ${showType(of.type)}`;
    const details = showType(of.type) === "Bool" ? { hint: "between conditions, or is `||`" } : {};
    body.report.error("wrong-type", expr.of.span, message, { expected: "a Maybe", ...details });
    return { term: of.term, type: wrong };
  }
  // Where an Int is wanted, a Maybe(Nat) may have a negative default.
  const type = want !== null && resolve(want).kind === "base" && accepts(want, inner) ? want : inner;
  const [instead = of.term] = branches(body, [
    { span: expr.instead.span, run: () => check(body, expr.instead, type) },
    { span: expr.of.span, run: () => of.term },
  ]);
  return { term: matchMaybe(body, of.term, (value) => value, instead, expr.span), type };
}
