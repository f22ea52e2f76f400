/**
 * Whether two shapes, possibly of different modules, have the same values. Names of types and constructors do not matter: each version of
 * a module declares its types again, and the checker decides whether one may replace another (checkUpgrade).
 */
import type { NamedShape, Shape } from "../ir/ir.ts";

/** A shape with the named shapes of its module. */
export type ShapeOf = { readonly shape: Shape; readonly shapes: readonly NamedShape[] };

export function isSameShape(a: ShapeOf, b: ShapeOf): boolean {
  // A list instead of recursion, since types may be nested deeply. Each pair of named shapes is listed once.
  const open: (readonly [Shape, Shape])[] = [[a.shape, b.shape]];
  const pairs = new Set<string>();
  const sameNamed = (i: number, j: number): boolean => {
    const pair = `${i} ${j}`;
    if (pairs.has(pair)) return true;
    pairs.add(pair);
    const [x, y] = [a.shapes[i]?.constructors, b.shapes[j]?.constructors];
    if (x === undefined || y === undefined) throw new Error("assert: shapes are whole");
    return x.length === y.length && x.every(({ fields }, k) => sameAll(fields, y[k]?.fields ?? []));
  };
  const sameAll = (xs: readonly Shape[], ys: readonly Shape[]): boolean => {
    for (const [i, x] of xs.entries()) open.push([x, ys[i] ?? x]);
    return xs.length === ys.length;
  };
  const same = (x: Shape, y: Shape): boolean => {
    if (x.of === "named") return y.of === "named" && sameNamed(x.index, y.index);
    if (x.of === "list") return y.of === "list" && sameAll([x.item], [y.item]);
    if (x.of === "map") return y.of === "map" && sameAll([x.key, x.value], [y.key, y.value]);
    if (x.of === "tuple") return y.of === "tuple" && sameAll(x.items, y.items);
    if (x.of !== "function") return x.of === y.of;
    return y.of === "function" && x.once === y.once && sameAll(x.params, y.params) && sameAll([x.result], [y.result]);
  };
  for (let next = open.pop(); next !== undefined; next = open.pop()) if (!same(...next)) return false;
  return true;
}
