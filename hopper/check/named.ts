/** Checks arguments, fields and keys whose values the types behind them may name. */
import { extraStep } from "../core/budget.ts";
import { dataKind } from "../core/kind.ts";
import type { Named } from "../core/module.ts";
import type { Term } from "../core/term.ts";
import { type Hole, partsOf, resolve, substitute, type Type, wrong } from "../core/type.ts";
import type { Expr } from "../syntax/tree.ts";
import { type Body, check } from "./body.ts";
import { valueIn } from "./values.ts";

/** Types of arguments, fields or keys, with a hole for each value that those behind it or `more` may name. */
export type Opened = {
  readonly types: readonly Type[];
  readonly given: readonly Type[];
  readonly holes: readonly Hole[];
};

export function open(body: Body, named: readonly Named[], given: readonly Type[], more: Type | null = null): Opened {
  const { dependent } = body.names;
  extraStep(named.length);
  const types = named.map(({ type }) => type);
  const isNamed =
    dependent !== null && [...types, ...(more === null ? [] : [more])].some((t) => namesFrom(t, given.length));
  if (!isNamed) return { types: types.map((type) => substitute(type, given)), given, holes: [] };
  const holes = named.map(
    ({ name }): Hole => ({ kind: "hole", name, bound: dataKind, born: dependent.variables, depth: 0, solution: null }),
  );
  const all = [...given, ...holes];
  return { types: types.map((type) => substitute(type, all)), given: all, holes };
}

/** True if a type names values from number `from` on. */
export function namesFrom(type: Type, from: number): boolean {
  const seen = resolve(type);
  return (seen.kind === "param" && seen.index >= from) || partsOf(seen).some((part) => namesFrom(part, from));
}

/** Checks an argument, whose value then fills the hole for it. */
export function checkNamed(body: Body, expr: Expr, type: Type, hole: Hole | undefined): Term {
  const errors = body.report.found.length;
  const term = check(body, expr, type);
  if (hole !== undefined) hole.solution = body.report.found.length > errors ? wrong : valueIn(body, term);
  return term;
}
