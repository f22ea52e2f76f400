/** A module without errors, and what other modules see of it. */
import type { CoreLaw, CoreModule, CoreTest, Effects, Migration } from "../core/module.ts";
import type { DataType } from "../core/type.ts";
import type { Signals } from "./field-order.ts";
import type { Names, Value } from "./names.ts";

export type CheckedModule = {
  readonly path: string;
  /** SHA-256 of `bytes` in lower-case hex. */
  readonly hash: string;
  /** The hash without the names of key columns, as before rules 4. */
  readonly codeHash: string;
  readonly bytes: Uint8Array;
  readonly core: CoreModule;
  readonly types: ReadonlyMap<string, DataType>;
  /** Constructors and `pub` functions. */
  readonly values: ReadonlyMap<string, Value>;
  /** All that its bodies may name. */
  readonly names: Names;
  /** By index of the function. */
  readonly effects: readonly Effects[];
  readonly signals: readonly Signals[];
  readonly tests: readonly CoreTest[];
  readonly laws: readonly CoreLaw[];
  readonly migrations: readonly Migration[];
  /** The modules that it uses. */
  readonly used: readonly CheckedModule[];
  /** True if types of this module or of one that it uses name values, which needs rules 2. */
  readonly isDependent: boolean;
  /** The number of the rules under which it was checked. */
  readonly rules: number;
};
