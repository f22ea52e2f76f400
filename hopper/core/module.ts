/** The content of a checked module, before lowering. */
import type { Ref, Span, Term } from "./term.ts";
import type { DataType, Owner, Type, TypeParam } from "./type.ts";

export type Named = { readonly name: string; readonly type: Type };

export type Signature = {
  readonly typeParams: readonly TypeParam[];
  readonly params: readonly Named[];
  readonly result: Type;
};

export type Form = "fn" | "rec fn" | "proc";

/** Tables by module hash (null for this module) and index. `writes` includes reading. */
export type Effects = { readonly reads: readonly Ref[]; readonly writes: readonly Ref[] };

export type CoreFunction = {
  readonly name: string;
  readonly form: Form;
  readonly isPublic: boolean;
  readonly signature: Signature;
  readonly effects: Effects;
  readonly body: Term;
  readonly span: Span;
};

/** The levels are the parameters, then `auth` if there is a `signer`, which depends on the parameters alone. */
export type CoreCommand = {
  readonly name: string;
  readonly params: readonly Named[];
  readonly result: Type;
  readonly signer: Term | null;
  readonly effects: Effects;
  readonly body: Term;
  readonly span: Span;
};

/** `key` is a tuple if the table has several key columns. */
export type Table = {
  readonly name: string;
  readonly key: Type;
  readonly value: Type;
  readonly keyNames: readonly string[];
};

export type Event = { readonly name: string; readonly fields: readonly Named[] };

/** Converts stored values from a type of the previous version. */
export type Migration = {
  readonly name: string;
  readonly table: string;
  readonly from: Type;
  readonly body: Term;
  readonly span: Span;
};

export type CoreLaw = {
  readonly name: string;
  readonly params: readonly Named[];
  readonly body: Term;
  readonly span: Span;
};

export type TestStep =
  | {
      readonly kind: "call";
      readonly command: Ref;
      readonly args: readonly Term[];
      readonly signers: readonly Term[];
      readonly time: Term | null;
      readonly expect:
        | { readonly kind: "ok"; readonly value: Term | null }
        | { readonly kind: "fault"; readonly name: string };
      readonly span: Span;
    }
  | { readonly kind: "upgrade"; readonly signers: readonly Term[]; readonly fault: string | null; readonly span: Span }
  /** A field is null if it may have any value. */
  | { readonly kind: "event"; readonly event: Ref; readonly fields: readonly (Term | null)[]; readonly span: Span }
  /** The condition finds the values of `befores` from `level` on. */
  | {
      readonly kind: "invariant";
      readonly condition: Term;
      readonly befores: readonly Term[];
      readonly level: number;
      readonly span: Span;
    }
  | { readonly kind: "check"; readonly condition: Term; readonly span: Span };

/** Steps run in order. The test's `lets` are levels that all later steps see. */
export type CoreTest = {
  readonly name: string;
  /** The file of the version on which the test starts. */
  readonly from: string | null;
  readonly steps: readonly TestStep[];
  /** The values that a test with invariants names. Generated calls use them as arguments. */
  readonly samples: readonly Sample[];
  readonly span: Span;
};

export type Sample = { readonly term: Term; readonly type: Type; readonly span: Span };

export type CoreModule = {
  readonly owner: Owner;
  readonly imports: readonly string[];
  /** The principal that may publish the next version; null for nobody. */
  readonly authority: Term | null;
  readonly types: readonly DataType[];
  readonly tables: readonly Table[];
  readonly events: readonly Event[];
  readonly functions: readonly CoreFunction[];
  readonly commands: readonly CoreCommand[];
};
