/** The lowered tests of a module. Expressions are indices of functions; commands and events may belong to an import. */
import type { Place, Ref } from "./ir.ts";

export type TestStep = { readonly place: Place } & (
  | {
      readonly kind: "call";
      readonly command: Ref;
      readonly args: readonly number[];
      readonly signers: readonly number[];
      readonly time: number | null;
      readonly expect:
        | { readonly kind: "ok"; readonly value: number | null }
        | { readonly kind: "fault"; readonly name: string };
    }
  | { readonly kind: "check"; readonly condition: number }
  | { readonly kind: "upgrade"; readonly signers: readonly number[]; readonly fault: string | null }
  | { readonly kind: "event"; readonly event: Ref; readonly fields: readonly (number | null)[] }
  /** The condition ignores its first `level` parameters, whose slots hold the test's `let`s, and then takes the `befores`. */
  | {
      readonly kind: "invariant";
      readonly condition: number;
      readonly befores: readonly number[];
      readonly level: number;
    }
);

export type StepOf<K extends TestStep["kind"]> = Extract<TestStep, { readonly kind: K }>;

/** See `CoreTest`. */
export type ModuleTest = {
  readonly name: string;
  readonly from: string | null;
  readonly steps: readonly TestStep[];
  readonly samples: readonly number[];
  readonly place: Place;
};
