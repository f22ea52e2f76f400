/** What generated code may refer to at a place: the module's declarations so far, and the locals there. */
import type { DataType, Type } from "./generated-types.ts";
import type { Tape } from "./tape.ts";

export type Named = { readonly name: string; readonly type: Type };
export type FunctionHead = {
  readonly name: string;
  readonly form: "fn" | "rec fn" | "proc";
  readonly params: readonly Type[];
  readonly result: Type;
};
export type TableHead = { readonly name: string; readonly keys: readonly Type[]; readonly value: Type };

/** The declarations of a generated module so far. */
export type Making = {
  readonly tape: Tape;
  readonly data: DataType[];
  readonly functions: FunctionHead[];
  readonly tables: TableHead[];
  readonly events: { readonly name: string; readonly fields: readonly Named[] }[];
  /** Functions that say the type of an expression: by the type's text. */
  readonly typed: Map<string, string>;
  names: number;
  /** True if it may have the forms of rules 4. */
  readonly hasRules4: boolean;
};

export type Scope = {
  readonly making: Making;
  readonly locals: readonly Named[];
  /** `fn` knows no tables and no signers, `act` is a proc or a command. */
  readonly form: "fn" | "rec fn" | "act";
  /** In a command, and in no function value of it. */
  readonly makesEvidence?: true;
};

export function freshName(making: Making, start = "x"): string {
  return `${start}${making.names++}`;
}

export function withLocals(scope: Scope, ...locals: readonly Named[]): Scope {
  return { ...scope, locals: [...scope.locals, ...locals] };
}

/** Functions are no place for what only procs know, nor for evidence. */
export function lambdaScope({ making, locals, form }: Scope): Scope {
  const kept = locals.filter(({ name }) => !name.startsWith("auth"));
  return { making, locals: kept, form: form === "act" ? "fn" : form };
}
