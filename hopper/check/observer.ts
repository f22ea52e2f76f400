/** Reports what the checker concludes about values in types, so that tests can assert each conclusion while the program runs. */
import type { Literal, Span, Term } from "../core/term.ts";
import type { Type } from "../core/type.ts";
import type { Expr } from "../syntax/tree.ts";
import type { Body, Typed } from "./body.ts";
import type { BaseWanted } from "./literal.ts";

export type Observer = {
  /** A term of one type is used where another is wanted. */
  readonly converted: (body: Body, term: Term, type: Type, want: Type) => void;
  /** The arguments in braces that were inferred for a call. */
  readonly inferred: (body: Body, call: Term, args: readonly Type[]) => void;
  /** The term and type of each expression and bound name, for editors and coverage. The type may still have holes. */
  readonly typed?: (body: Body, span: Span, typed: Typed) => void;
  /** Gets each literal, and returns an equal one for the checker to use (lower/forms.ts). */
  readonly literal?: (expr: Expr, wanted: BaseWanted, literal: Literal) => Literal;
};

let current: Observer | null = null;

export function observer(): Observer | null {
  return current;
}

export function observedBy<T>(one: Observer, run: () => T): T {
  current = one;
  try {
    return run();
  } finally {
    current = null;
  }
}

export function observingTypes<T>(typed: NonNullable<Observer["typed"]>, run: () => T): T {
  return observedBy({ converted: () => undefined, inferred: () => undefined, typed }, run);
}

export function observingLiterals<T>(literal: NonNullable<Observer["literal"]>, run: () => T): T {
  return observedBy({ converted: () => undefined, inferred: () => undefined, literal }, run);
}
