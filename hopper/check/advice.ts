/** What would help where two types differ in a value. */
import { boundWalk } from "../core/budget.ts";
import { type Facts, isSameForm, normal, unlessStuck } from "../core/normal.ts";
import { authData, isOpen, partsOf, resolve, showType, type Type } from "../core/type.ts";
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
  if (a === b) return { hint: `these are two values called ${a}: rename one` };
  return { hint: `if they are equal, put \`require ${a} == ${b} else …\` before this` };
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
