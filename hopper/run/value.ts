/** Values at run time. They are immutable, so they can be shared. */
import type { Linked } from "./execution.ts";

/** A whole number: a JavaScript number from -(2^53-1) to 2^53-1, and beyond that always a bigint. */
export type Int = number | bigint;

/** Reduced, with a positive denominator. */
export type Rat = { readonly n: Int; readonly d: Int };

/** A tuple, or a constructor with its fields. The tag comes first; tuples have tag 0. */
export type Data = readonly [tag: number, ...fields: Value[]];

/** Bytes as a string of characters below 256: such strings are joined, compared and used as keys without copying. */
export type Bytes = { readonly bytes: string };

export type List = { readonly items: readonly Value[] };

/** Sorted by the canonical bytes of the keys; each key occurs once. */
export type Dictionary = { readonly entries: readonly MapEntry[] };
/** `nesting` is the depth of the key, including the keys of maps inside it. */
export type MapEntry = {
  readonly order: string;
  readonly nesting: number;
  readonly key: Value;
  readonly value: Value;
  /** The limbs of the key's long numbers. Set if `key` is built at its first use, which gas does not pay for (codec/stored-keys.ts). */
  readonly keyLimbs?: readonly number[];
};

/** A function with its captured values. It always runs in the version of the module that created it. */
export type Closure = { readonly module: Linked; readonly index: number; readonly captured: readonly Value[] };

export type Value = Int | boolean | string | Bytes | Rat | Data | List | Dictionary | Closure;

export const unit: Data = [0];
export const emptyList: List = { items: [] };
export const nothing: Data = [0];

export function just(value: Value): Data {
  return [1, value];
}

/** Tags of principals. */
export const principal = { key: 0, atLeast: 1, module: 2, role: 3 } as const;
