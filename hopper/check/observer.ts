/** Reports what the checker concludes about values in types, so that tests can assert each conclusion while the program runs. */
import type { Term } from "../core/term.ts";
import type { Type } from "../core/type.ts";
import type { Body } from "./body.ts";

export type Observer = {
  /** A term of one type is used where another is wanted. */
  readonly converted: (body: Body, term: Term, type: Type, want: Type) => void;
  /** The arguments in braces that were inferred for a call. */
  readonly inferred: (body: Body, call: Term, args: readonly Type[]) => void;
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
