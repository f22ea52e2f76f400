/** What would help where two types differ in a value. */

import { boundWalk } from "../core/budget.ts";
import { checkerRules } from "../core/checker-rules.ts";
import { type Facts, isSameForm, normal, unlessStuck } from "../core/normal.ts";
import { authData, isOpen, partsOf, resolve, sameData, showType, type Type } from "../core/type.ts";
import { isValue } from "../core/value.ts";
import type { Details } from "./report.ts";
import { unify } from "./unify.ts";

/** Names the `require` that teaches the equality, unless the values can never be equal. */
export function adviceOn(want: Type, type: Type, facts: Facts): Details {
  if (isOpen(want) && namesVariable(type))
    return {
      hint: "outside of a loop or a function, types cannot name the values inside",
    };
  const [x, y] = difference(want, type, facts) ?? [];
  if (x === undefined || y === undefined) return {};
  if (x.kind === "made" && y.kind === "made") return {};
  const [a, b] = isKnown(x, facts) ? [showType(y), showType(x)] : [showType(x), showType(y)];
  if (isKnown(x, facts) && isKnown(y, facts)) return {};
  if ([a, b].some((one) => /(^|\W)_(\W|$)/.test(one)))
    return { hint: "types name values by their names: bind this one with a let, and use that" };
  if (want.kind === "data" && want.data === authData && b.startsWith("atLeast("))
    return { hint: `a command gets evidence of each signer with \`evidence(${a}) else NotSigned\`` };
  if (checkerRules() >= 3 && neverEqual(x, y)) return adviceOnUnequal(want, a, b);
  // A module never signs, so a `require` cannot turn a signer's evidence into its own.
  if (want.kind === "data" && want.data === authData && principalForm(x) === "self") return adviceOnUnequal(want, a, b);
  if (a === b) return { hint: `these are two values called ${a}: rename one` };
  return { hint: `if they are equal, put \`require ${a} == ${b} else …\` before this` };
}

function adviceOnUnequal(want: Type, a: string, b: string): Details {
  if (want.kind !== "data" || want.data !== authData) return { hint: `${a} and ${b} are never equal` };
  return {
    hint: "a command gets other evidence with `evidence(…) else NotSigned`, and a module its own with `selfAuth`",
  };
}

/** Primitives that build a principal, each of another kind. */
const principalForms: ReadonlySet<string> = new Set(["principalKey", "principalAtLeast", "principalRole", "self"]);

function principalForm(value: Type): string | null {
  return value.kind === "result" && value.of.owner === null && principalForms.has(value.of.name) ? value.of.name : null;
}

function neverEqual(x: Type, y: Type): boolean {
  const [a, b] = [principalForm(x), principalForm(y)];
  if (a !== null && b !== null && (a !== b || (!namesVariable(x) && !namesVariable(y)))) return true;
  return isBuiltFrom(x, showType(y)) || isBuiltFrom(y, showType(x));
}

/** True if `whole` is larger than `part`: it contains it, or adds a constant to it. */
function isBuiltFrom(whole: Type, part: string, depth = 0): boolean {
  boundWalk(depth);
  const parts = partsOf(whole);
  const isSum = whole.kind === "result" && whole.of.name === "intAdd";
  const addsConstant = isSum && parts.some((one) => one.kind === "known" && showType(one) !== "0");
  if (whole.kind !== "made" && principalForm(whole) === null && !addsConstant) return false;
  return parts.some((one) => showType(one) === part || isBuiltFrom(one, part, depth + 1));
}

/** Tells two types of one name apart by their modules. Null if there are none, and before rules 3, whose steps are fixed. */
export function adviceOnNamesakes(want: Type, type: Type, depth = 0): { readonly hint: string } | null {
  if (checkerRules() < 3) return null;
  boundWalk(depth);
  const [x, y] = [resolve(want), resolve(type)];
  if (x.kind === "data" && y.kind === "data" && x.data.name === y.data.name && !sameData(x.data, y.data)) {
    const isOnePath = x.data.owner.path === y.data.owner.path;
    const [wanted, found] = [x.data.owner, y.data.owner].map(({ path, hash }) => {
      if (hash === null) return "this module";
      return isOnePath ? `${path} #"${hash}"` : path;
    });
    return { hint: `two types are called ${x.data.name}: that of ${wanted} is expected, and this is that of ${found}` };
  }
  const others = partsOf(y);
  for (const [i, part] of partsOf(x).entries()) {
    const other = others[i];
    const advice = other === undefined ? null : adviceOnNamesakes(part, other, depth + 1);
    if (advice !== null) return advice;
  }
  return null;
}

function namesVariable(type: Type, depth = 0): boolean {
  boundWalk(depth);
  const seen = resolve(type);
  return seen.kind === "variable" || partsOf(seen).some((part) => namesVariable(part, depth + 1));
}

function isKnown(value: Type, facts: Facts): boolean {
  return unlessStuck(() => normal(value, facts))?.isKnown === true;
}

/** The first parts that differ, computed as far as possible. */
function difference(want: Type, type: Type, facts: Facts, depth = 0): readonly [Type, Type] | null {
  boundWalk(depth);
  const [x, y] = [want, type].map((one) => {
    const seen = resolve(one);
    return isValue(seen) ? (unlessStuck(() => normal(seen, facts).value) ?? seen) : seen;
  });
  if (x === undefined || y === undefined) return null;
  if (checkerRules() >= 3 && x.kind === "data" && y.kind === "data" && !sameData(x.data, y.data)) return null;
  const isMade = x.kind === "made" && y.kind === "made" && isSameForm(x.by, y.by);
  if ((isValue(x) || isValue(y)) && !isMade) {
    const isSame = unlessStuck(() => unify(x, y, { facts, later: null }));
    return isSame === true ? null : [x, y];
  }
  const [xs, ys] = [partsOf(x), partsOf(y)];
  if (x.kind !== y.kind || xs.length !== ys.length) return null;
  for (const [i, part] of xs.entries()) {
    const found = difference(part, ys[i] ?? part, facts, depth + 1);
    if (found !== null) return found;
  }
  return null;
}
