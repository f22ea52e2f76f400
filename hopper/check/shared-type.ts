/** Finds the type that the branches of an `if` or a `match` share. */
import type { Term } from "../core/term.ts";
import { base, resolve, type Type, wrong } from "../core/type.ts";
import type { Expr } from "../syntax/tree.ts";
import { type Body, check, expectType } from "./body.ts";
import { observer } from "./observer.ts";

/** Copies of the types whose operators also take another type on the right, as in `Nat + Int` and `Time + Duration`. */
const hints: readonly Type[] = (["Nat", "Time", "Duration"] as const).map((name) => ({ kind: "base", name }));

/** The type of a left operand as a hint for the right one. Literals adopt it, but branches need not have it. */
export function asHint(type: Type): Type {
  return hints.find((hint) => nameOf(hint) === nameOf(type)) ?? type;
}

function nameOf(type: Type): string | undefined {
  const seen = resolve(type);
  return seen.kind === "base" ? seen.name : undefined;
}

export type SharedType = { readonly branch: (body: Body, expr: Expr) => Term; readonly found: () => Type };

/** Unless a type is wanted, the first branch that returns determines the type of all. */
export function sharedType(want: Type | null): SharedType {
  if (want !== null && hints.includes(want)) return hintedType(want);
  let type = want;
  return {
    branch: (body, expr) => {
      if (type !== null) return check(body, expr, type);
      const first = body.infer(body, expr, null);
      if (resolve(first.type).kind !== "wrong") type = first.type;
      return first.term;
    },
    found: () => type ?? wrong,
  };
}

/** The first branch may have another base type than the hint, and an Int in any branch widens a Nat. */
function hintedType(hint: Type): SharedType {
  let type = hint;
  let isFirst = true;
  return {
    branch: (body, expr) => {
      const found = body.infer(body, expr, type);
      const name = nameOf(found.type);
      const widens = name === "Int" && nameOf(type) === "Nat";
      if (name !== undefined && (isFirst || widens)) type = asHint(found.type);
      isFirst = false;
      expectType(body, expr.span, type, found.type);
      observer()?.converted(body, found.term, found.type, type);
      return found.term;
    },
    found: () => plain(type),
  };
}

function plain(type: Type): Type {
  const seen = resolve(type);
  return seen.kind === "base" ? base(seen.name) : type;
}
