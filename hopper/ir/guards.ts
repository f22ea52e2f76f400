/**
 * Guards say where a value holds assets and evidence, and which values their types name. They are derived from
 * declared types alone, never from what the checker has inferred or learned. Only modules compiled under rules 3 or later have them.
 */
import type { Value } from "../run/value.ts";

/** A value that a type names. Names are numbered as in types: parameters in braces or of the type first, then arguments, fields or columns. */
export type TypeValue =
  | { readonly op: "const"; readonly value: Value }
  /** `isNat` marks a Nat parameter that may get its value from a label, which may be an Int. */
  | { readonly op: "name"; readonly index: number; readonly isNat: boolean }
  | { readonly op: "field"; readonly of: TypeValue; readonly index: number }
  | { readonly op: "construct"; readonly tag: number; readonly args: readonly TypeValue[] }
  | { readonly op: "list"; readonly args: readonly TypeValue[] }
  | { readonly op: "primitive"; readonly name: string; readonly args: readonly TypeValue[] }
  | {
      readonly op: "call";
      readonly module: string | null;
      readonly index: number;
      readonly args: readonly TypeValue[];
    };

/** Null where there is nothing to check. */
export type Guard =
  | null
  | { readonly of: "evidence"; readonly who: TypeValue }
  | { readonly of: "tuple"; readonly items: readonly Guard[] }
  | { readonly of: "list"; readonly item: Guard }
  /** A type parameter of the declaration around it. */
  | { readonly of: "param"; readonly index: number }
  | DataGuard;

/** `types` and `values` have an entry for each parameter of the type, and null for parameters of the other sort. */
export type DataGuard = {
  readonly of: "data";
  readonly declared: DeclaredGuards;
  readonly types: readonly Guard[];
  readonly values: readonly (TypeValue | null)[];
};

/** The guards of a declared type's fields, by constructor. They may refer to the type itself. */
export type DeclaredGuards = { readonly isAsset: boolean; constructors: readonly (readonly Guard[])[] };

/** `erased` is the number of parameters in braces. */
export type FunctionGuard = { readonly erased: number; readonly params: readonly Guard[]; readonly result: Guard };

export type RowGuard = {
  readonly columns: number;
  readonly value: Guard;
  /** False if only an older checker has accepted the type, so that later versions of the module cannot rely on it. */
  readonly isReliable: boolean;
};

/** In gas. Guards are free up to `allowance` in each command, so ordinary commands cost the same as without them. */
export const guardCosts = { allowance: 4000, visit: 8, part: 2, bytesPerGas: 4, cheapBytes: 128 } as const;
