/**
 * The intermediate representation, which the evaluators run: types, names and erased arguments are gone, lambdas are separate functions,
 * and `charge` nodes hold the cost of the code after them. Both evaluators run the same tree, so they charge the same gas.
 *
 * A function has numbered slots: captured values first, then parameters, then what `let`, `match` and `for` bind.
 */

import type { Value } from "../run/value.ts";
import type { FunctionGuard, RowGuard } from "./guards.ts";

/** A range in the source, which faults report to people. */
export type Place = { readonly start: number; readonly end: number };

/** A function, table or event of a module. `module` is its hash in hex, or null for the same module. */
export type Ref = { readonly module: string | null; readonly index: number };

export type Code =
  | { readonly op: "const"; readonly value: Value }
  | { readonly op: "slot"; readonly slot: number }
  /** Charges `gas` and continues. It precedes a body and each branch, and covers the code up to the next one. The reference evaluator calls `visit`, for coverage. */
  | { readonly op: "charge"; readonly gas: number; readonly rest: Code; readonly visit?: () => void }
  | { readonly op: "let"; readonly slot: number; readonly value: Code; readonly rest: Code }
  | { readonly op: "if"; readonly test: Code; readonly yes: Code; readonly no: Code }
  /** Runs the first case whose patterns all match. The checker ensures that there is one. */
  | { readonly op: "match"; readonly on: readonly Code[]; readonly cases: readonly Case[] }
  /** Folds a list: `body` computes the next value of slot `acc` from the item in slot `item`. */
  | {
      readonly op: "for";
      readonly list: Code;
      readonly start: Code;
      readonly item: number;
      readonly acc: number;
      /** Tested before each round. With it, a `list` that is a scan finds each key only when its round begins. */
      readonly condition?: Code;
      readonly body: Code;
    }
  | { readonly op: "call"; readonly to: Ref; readonly args: readonly Code[]; readonly place: Place }
  | { readonly op: "apply"; readonly to: Code; readonly args: readonly Code[]; readonly place: Place }
  | { readonly op: "closure"; readonly of: Ref; readonly captures: readonly Code[] }
  /** Tuples have tag 0, and so has the only constructor of a record. `labels` is set for a tracked asset (run/assets.ts). */
  | { readonly op: "construct"; readonly tag: number; readonly fields: readonly Code[]; readonly labels?: number }
  | { readonly op: "list"; readonly items: readonly Code[] }
  /** The value is a tuple, or its type has one constructor. */
  | { readonly op: "field"; readonly of: Code; readonly index: number }
  | { readonly op: "primitive"; readonly name: PrimitiveName; readonly args: readonly Code[]; readonly place: Place }
  | { readonly op: "fail"; readonly fault: string; readonly place: Place }
  /** `take` removes the row, and `find` puts it into a `Just`. `absent` runs if there is none, and may fail. */
  | {
      readonly op: "get" | "take" | "find";
      readonly table: Ref;
      readonly key: Code;
      readonly absent: Code;
      readonly place: Place;
    }
  /** A list of keys. `args` are the columns of the prefix, a Maybe of the key after which it starts, and the limit. */
  | {
      readonly op: "scan";
      readonly table: Ref;
      readonly args: readonly Code[];
      readonly order: ScanOrder;
      readonly place: Place;
    }
  /** `fault` is the error if the row exists; null overwrites it. */
  | {
      readonly op: "put";
      readonly table: Ref;
      readonly key: Code;
      readonly value: Code;
      readonly fault: string | null;
      readonly place: Place;
    }
  | { readonly op: "emit"; readonly event: Ref; readonly fields: readonly Code[]; readonly place: Place }
  /** The amounts of a unit that the command promises to move. At its end, its diff must show these and no other changes of accounts. */
  | {
      readonly op: "moves";
      readonly tables: readonly Ref[];
      readonly unit: Code;
      readonly changes: readonly { readonly account: Code; readonly amount: Code; readonly gains: boolean }[];
      readonly place: Place;
    };

/**
 * A piece of a key's canonical bytes. Those of a "signed" number do not sort by its value. A number is the head of a tuple or a record
 * with so many fields.
 */
export type KeyPart = "signed" | "other" | number;

/** `parts` describe the key up to its last signed number. After that, keys are in the order of their bytes. */
export type ScanOrder = { readonly isDown: boolean; readonly columns: number; readonly parts: readonly KeyPart[] };

/** `usesUp`: the patterns take tracked assets apart. */
export type Case = { readonly patterns: readonly Pattern[]; readonly body: Code; readonly usesUp?: boolean };

export type Pattern =
  | { readonly test: "any" }
  | { readonly test: "bind"; readonly slot: number }
  | { readonly test: "const"; readonly value: Value }
  | {
      readonly test: "construct";
      readonly tag: number;
      readonly fields: readonly Pattern[];
      readonly isAsset?: boolean;
    }
  /** `rest` is null if the list ends after the items. */
  | { readonly test: "list"; readonly items: readonly Pattern[]; readonly rest: Pattern | null };

export type IrFunction = {
  readonly name: string;
  /** The number of captured values, which come first. */
  readonly captures: number;
  readonly params: number;
  /** The number of all slots. */
  readonly slots: number;
  readonly body: Code;
  /** The stored form of function values; null if they cannot be stored. */
  readonly stored: StoredFunction | null;
  readonly guard?: FunctionGuard | undefined;
};

/** The shapes of the captured values, and that of the function itself. */
export type StoredFunction = { readonly captures: readonly Shape[]; readonly type: Shape };

/** The shape of a stored or sent value, which determines its encoding. `named` is an index into `IrModule.shapes`. */
export type Shape =
  | { readonly of: "Int" | "Nat" | "Rat" | "Text" | "Bytes" | "Bool" | "Time" | "Duration" | "Principal" | "Id" }
  | { readonly of: "list"; readonly item: Shape }
  | { readonly of: "map"; readonly key: Shape; readonly value: Shape }
  | { readonly of: "tuple"; readonly items: readonly Shape[] }
  | { readonly of: "named"; readonly index: number }
  /** Captured values are not part of the shape: the value names its function, which has their shapes. */
  | {
      readonly of: "function";
      readonly params: readonly Shape[];
      readonly result: Shape;
      readonly once: boolean;
    };

/** The constructors in order, with the shapes of their run-time fields. */
export type NamedShape = {
  readonly name: string;
  readonly constructors: readonly {
    readonly name: string;
    readonly fields: readonly Shape[];
    readonly labels: readonly (string | null)[];
  }[];
  /**
   * For assets: the fields with the unit and the amount that `moves` counts, and whether other fields contain assets. Null for all other
   * types.
   */
  readonly amount: { readonly unit: number | null; readonly amount: number; readonly holdsMore: boolean } | null;
};

/** `withFunctions`, here and below: values may contain functions, whose captured values have unknown shapes. */
export type IrTable = {
  readonly name: string;
  readonly key: Shape;
  readonly value: Shape;
  readonly withFunctions: boolean;
  /** Set if the rows may hold tracked assets. */
  readonly guard?: RowGuard | undefined;
};
export type IrEvent = {
  readonly name: string;
  readonly fields: readonly { readonly name: string; readonly shape: Shape }[];
  readonly withFunctions: boolean;
};

/** The body takes the parameters and, if the command is signed, the evidence in the slot after them. */
export type IrCommand = {
  readonly name: string;
  readonly params: readonly { readonly name: string; readonly shape: Shape }[];
  readonly result: Shape;
  readonly withFunctions: boolean;
  /** The function from the parameters to the principal that must have signed. */
  readonly signer: number | null;
  /** The index of the function that is the body. */
  readonly body: number;
};

export type IrModule = {
  readonly path: string;
  /** SHA-256 of the canonical core in hex. */
  readonly hash: string;
  /** The number of the rules whose costs are charged. */
  readonly rules: number;
  readonly shapes: readonly NamedShape[];
  readonly functions: readonly IrFunction[];
  readonly tables: readonly IrTable[];
  readonly events: readonly IrEvent[];
  readonly commands: readonly IrCommand[];
  /** The function without parameters that returns the principal who may upgrade the module; null for nobody. */
  readonly authority: number | null;
  /** By table: the function from a row's old value to its new one. */
  readonly migrations: readonly {
    readonly table: number;
    readonly from: Shape;
    readonly guard?: RowGuard | undefined;
    readonly function: number;
  }[];
};

/** The name of a built-in function. Its arity, cost and meaning are in hopper/run/primitives. */
export type PrimitiveName = string;
