/** The values that types name inside a body: those of its locals, and what `require` and `match` say about them. */
import { extraItems, step } from "../core/budget.ts";
import { learn } from "../core/facts.ts";
import { isRecord, termValue } from "../core/normal.ts";
import type { Literal, Term } from "../core/term.ts";
import { authData, type Constructor, mapType, partsOf, resolve, type Type, unit, wrong } from "../core/type.ts";
import { isValue, partOf } from "../core/value.ts";
import type { Body } from "./body.ts";
import type { Dependent } from "./names.ts";
import type { Bound, TypeScope } from "./types.ts";

/** The name of values that the program gives none. */
const unnamed = "_";

/** A value that only the running program knows; of evidence, whose it is. */
export function unknownValue(dependent: Dependent, name: string, type: Type): Type {
  const seen = resolve(type);
  const [who] = seen.kind === "data" && seen.data === authData ? seen.args : [];
  if (who !== undefined) return evidenceOf(who);
  return { kind: "variable", id: dependent.variables++, name };
}

/** The value of a term that is an expression of names, fields, constructors and total functions; otherwise an unknown one. */
export function valueIn(body: Body, term: Term, type: Type = unit, name: string = unnamed): Type {
  const { dependent } = body.names;
  if (dependent === null || resolve(type).kind === "wrong") return wrong;
  extraItems(body.values.length);
  const value = termValue(term, body.values, dependent.callees);
  return value !== null && depthOf(dependent, value) <= valueDepthMax ? value : unknownValue(dependent, name, type);
}

/** A limit, since a let may nest the values of those before it. A value that is nested more deeply counts as unknown. */
const valueDepthMax = 200;

/** Kept for one check only: in each module, these sets would grow with the square of a chain of imports. */
let last: { readonly of: Dependent; readonly all: ReadonlySet<Dependent> } | undefined;

function withUsed(dependent: Dependent): ReadonlySet<Dependent> {
  if (last?.of === dependent) return last.all;
  const all = new Set([dependent]);
  for (const { used } of all) for (const one of used) all.add(one);
  last = { of: dependent, all };
  return all;
}

function depthOf(dependent: Dependent, value: Type): number {
  const { depths } = dependent;
  const seen = resolve(value);
  let known = depths.get(seen);
  for (const one of withUsed(dependent)) known ??= one.depths.get(seen);
  if (known !== undefined) return known;
  const depth = partsOf(seen).reduce((most, part) => Math.max(most, depthOf(dependent, part) + 1), 0);
  if (seen.kind !== "hole") depths.set(seen, depth);
  return depth;
}

/** Evidence of a known principal, where `want` names one. */
export function evidenceFor(body: Body, want: Type, term: Term, type: Type): Type {
  const [wanted, seen] = [resolve(want), resolve(type)];
  const [by] = authData.constructors;
  if (wanted.kind !== "data" || wanted.data !== authData || wanted.args.length === 0 || by === undefined) return type;
  if (seen.kind !== "data" || seen.data !== authData || seen.args.length > 0) return type;
  return { kind: "data", data: authData, args: [partOf(resolve(valueIn(body, term)), by, 0, 1)] };
}

/** Learns from a condition that holds from here on: equalities, also those joined by `&&`. */
export function assume(body: Body, condition: Term): void {
  if (body.names.dependent === null) return;
  // `a && b` is `if a then b else false`.
  if (condition.kind === "if" && condition.no.kind === "literal" && isFalse(condition.no.literal)) {
    assume(body, condition.condition);
    assume(body, condition.yes);
  }
  if (condition.kind !== "primitive" || condition.name !== "equal") return;
  const [a, b] = condition.args.map((arg) => valueIn(body, arg));
  if (a !== undefined && b !== undefined) body.facts = learn(body.facts, a, b);
}

function isFalse(literal: Literal): boolean {
  return literal.type === "Bool" && !literal.value;
}

/** The parts of a value that a pattern takes apart. With several constructors, the pattern shows which one it is. */
export function partsBy(body: Body, value: Type, by: Constructor | "tuple", named: readonly string[]): readonly Type[] {
  const { dependent } = body.names;
  if (dependent === null) return named.map(() => wrong);
  const of = resolve(value);
  const isUnnamed = of.kind === "variable" && of.name === unnamed;
  if (isRecord(by) && !isUnnamed) return named.map((_, i) => partOf(of, by, i, named.length));
  const args = named.map((name): Type => ({ kind: "variable", id: dependent.variables++, name }));
  if (!isUnnamed) body.facts = learn(body.facts, of, { kind: "made", by, args });
  return args;
}

/** What types may name inside a body. */
export function scopeIn({ names, report, typeParams, erased, locals }: Body): TypeScope {
  const bound = new Map<string, Bound>();
  if (names.dependent !== null) {
    step(erased.length + locals.length);
    for (const one of [...erased, ...locals]) bound.set(one.name, one);
  }
  return { names, report, params: typeParams, kindsKnown: true, bound };
}

/** The value of evidence that `who` has signed. */
export function evidenceOf(who: Type): Type {
  const [by] = authData.constructors;
  return by === undefined ? wrong : { kind: "made", by, args: [who] };
}

/** The type, which agrees with all types that differ from it in values only. */
export function withoutValues(type: Type): Type {
  return mapType(type, (part) => (isValue(part) ? wrong : null));
}

/** A part of a list, which types cannot name by the list. */
export function unknownPart({ names: { dependent } }: Body): Type {
  return dependent === null ? wrong : unknownValue(dependent, unnamed, wrong);
}

/** Null for a value without a name: the local that it is bound to becomes its name. */
export function nameable(value: Type): Type | null {
  return value.kind === "variable" && value.name === unnamed ? null : value;
}

export function learnLiteral(body: Body, value: Type, literal: Literal): void {
  if (body.names.dependent !== null) body.facts = learn(body.facts, value, { kind: "known", literal });
}
