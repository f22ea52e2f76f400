/** Collects the errors of a module, so that one run reports several. */
import { extraStep } from "../core/budget.ts";
import type { Span, Term } from "../core/term.ts";
import { isOpen, type Type } from "../core/type.ts";

export type Diagnostic = {
  readonly code: string;
  /** Part of the outcome of a publication, so no message may change under rules 1. The other texts are for authors only. */
  readonly message: string;
  readonly span: Span;
  readonly expected?: string;
  readonly hint?: string;
  readonly related: readonly { readonly span: Span; readonly message: string }[];
};

export type Details = {
  readonly expected?: string;
  readonly hint?: string;
  readonly related?: readonly { readonly span: Span; readonly message: string }[];
};

/** A field of a record or an event. `span` is that of its name. */
export type WrittenField = { readonly name: string; readonly span: Span; readonly term: Term };

export type Reporter = {
  readonly found: Diagnostic[];
  /** The fields of each record and event that lists them in another order than its declaration, in the declared order (field-order.ts). */
  readonly reordered: (readonly WrittenField[])[];
  readonly error: (code: string, span: Span, message: string, details?: Details) => void;
  /** Runs a check now, or once all types of the declaration are known. */
  readonly whenKnown: (type: Type, check: () => void) => void;
  /** Runs the checks that were postponed. */
  readonly settle: () => void;
};

/** A module may have far more errors than letters. This leaves room for some ten thousand. */
const errorSteps = 200;

export function startReport(): Reporter {
  const found: Diagnostic[] = [];
  const waiting: (() => void)[] = [];
  return {
    found,
    reordered: [],
    error: (code, span, message, details = {}) => {
      found.push({ code, message, span, related: [], ...details });
      extraStep(errorSteps + message.length);
    },
    whenKnown: (type, check) => {
      if (isOpen(type)) waiting.push(check);
      else check();
    },
    settle: () => {
      for (const check of waiting.splice(0)) check();
    },
  };
}
