/** First-order unification of types, which finds the type arguments of calls. */
import { boundDepth, boundWalk } from "../core/budget.ts";
import { formOf, sameValue } from "../core/facts.ts";
import { type Facts, isRecord, isSameForm, noFacts } from "../core/normal.ts";
import { authData, type Hole, isOpen, partsOf, resolve, sameData, type Type } from "../core/type.ts";
import { isValue, partOf, type Value } from "../core/value.ts";

/** What is known where types are compared. `later` gets values that have to be equal once their holes are solved. */
export type Known = { readonly facts: Facts; readonly later: ((a: Type, b: Type) => void) | null };

/** Makes two types equal by solving holes; false if that is impossible. Holes solved before a failure stay solved. */
export function unify(a: Type, b: Type, known: Known | null = null, depth = 0): boolean {
  boundWalk(depth);
  const x = resolve(a);
  const y = resolve(b);
  if (x === y || x.kind === "wrong" || y.kind === "wrong") return true;
  if (x.kind === "hole") return solve(x, y);
  if (y.kind === "hole") return solve(y, x);
  if (isValue(x) || isValue(y)) return unifyValues(x, y, known ?? { facts: noFacts(), later: null });
  if (x.kind !== y.kind) return false;
  if (x.kind === "base" && y.kind === "base") return x.name === y.name;
  if (x.kind === "param" && y.kind === "param") return x.index === y.index;
  if (x.kind === "data" && y.kind === "data" && !sameData(x.data, y.data)) return false;
  if (x.kind === "arrow" && y.kind === "arrow" && (x.once !== y.once || x.params.length !== y.params.length))
    return false;
  const xs = partsOf(x);
  const ys = partsOf(y);
  return xs.length === ys.length && xs.every((part, i) => unify(part, ys[i] ?? part, known, depth + 1));
}

function unifyValues(x: Type, y: Type, known: Known): boolean {
  if (!isOpen(x) && !isOpen(y)) return sameValue(x, y, known.facts);
  const [made, unknown] = x.kind === "made" ? [x, y] : [y, x];
  const other = unknown.kind === "made" ? unknown : formOf(unknown, known.facts);
  if (made.kind === "made") {
    const partsOfOther =
      other.kind === "made" ? sameForm(made, other) : isRecord(made.by) ? partsBy(made, other) : null;
    if (partsOfOther !== null) return made.args.every((arg, i) => unify(arg, partsOfOther[i] ?? arg, known));
  }
  known.later?.(x, y);
  return known.later !== null;
}

type Made = Extract<Value, { kind: "made" }>;

function sameForm({ by, args }: Made, other: Made): readonly Type[] | null {
  return isSameForm(by, other.by) && args.length === other.args.length ? other.args : null;
}

function partsBy({ by, args }: Made, other: Type): readonly Type[] {
  return args.map((_, i) => partOf(other, by === "list" ? "tuple" : by, i, args.length));
}

function solve(hole: Hole, type: Type): boolean {
  if (mentions(type, hole)) return false;
  hole.solution = type;
  return true;
}

/**
 * True if the type contains the hole itself, or a variable that is younger. Holes in it become as old as this one. A hole keeps how deep it
 * lies in other types, so that a chain of solutions has a bounded depth too.
 */
function mentions(type: Type, hole: Hole, depth: number = hole.depth): boolean {
  boundDepth(depth);
  const seen = resolve(type);
  if (seen.kind === "hole") {
    seen.born = Math.min(seen.born, hole.born);
    seen.depth = Math.max(seen.depth, depth);
  }
  if (seen.kind === "variable" && seen.id >= hole.born) return true;
  return seen === hole || partsOf(seen).some((part) => mentions(part, hole, depth + 1));
}

/** True if a value of type `actual` is allowed where `expected` is required: a Nat is also an Int. */
export function accepts(expected: Type, actual: Type, known: Known | null = null): boolean {
  const e = resolve(expected);
  const a = resolve(actual);
  if (e.kind === "base" && e.name === "Int" && a.kind === "base" && a.name === "Nat") return true;
  // Evidence of somebody is evidence.
  if (a.kind === "data" && a.data === authData && a.args.length > 0 && e.kind === "data" && e.args.length === 0)
    return e.data === authData;
  // A function that may run many times may also run once.
  if (e.kind === "arrow" && a.kind === "arrow" && e.once && !a.once) return unify({ ...e, once: false }, a, known);
  return unify(e, a, known);
}
