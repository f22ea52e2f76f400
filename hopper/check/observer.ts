/** Reports what the checker concludes about values in types, so that tests can assert each conclusion while the program runs. */
import type { Span, Term } from "../core/term.ts";
import type { Type } from "../core/type.ts";
import type { Body, Typed } from "./body.ts";

export type Observer = {
  /** A term of one type is used where another is wanted. */
  readonly converted: (body: Body, term: Term, type: Type, want: Type) => void;
  /** The arguments in braces that were inferred for a call. */
  readonly inferred: (body: Body, call: Term, args: readonly Type[]) => void;
  /** The term and type of each expression and bound name, for editors and coverage. The type may still have holes. */
  readonly typed?: (body: Body, span: Span, typed: Typed) => void;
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
