/** Finds values that no case of a match covers, and cases that no value reaches. */
import { extraItems, extraLetters, extraStep, OverBudget, step } from "../core/budget.ts";
import type { Pattern } from "../core/term.ts";
import { listData, resolve, substitute, type Type } from "../core/type.ts";
import { literalText } from "../core/value.ts";

/** An outermost form of a value, such as a constructor. */
type Head = {
  readonly key: string;
  readonly parts: readonly Type[];
  readonly show: (parts: readonly string[]) => string;
};

/** The most nested parts to examine. More would use too much of the platform's stack. */
const partsMax = 500;

/**
 * Returns an example that no row matches, as text with one pattern for each column, or null if all values are matched. There may be 2^n
 * combinations for n columns, so each look counts against the budget. `before` is the number of parts examined on the way.
 */
export function missingCase(
  rows: readonly (readonly Pattern[])[],
  types: readonly Type[],
  before = 0,
): readonly string[] | null {
  const [type, ...others] = types;
  if (type === undefined) return rows.length === 0 ? [] : null;
  if (before >= partsMax) throw new OverBudget();
  step((rows.length + 2) * types.length);
  const heads = headsOf(type);
  for (const { parts } of heads ?? []) extraStep(4 + parts.length);
  const used = new Set(rows.flatMap(([first]) => (first === undefined ? [] : (split(first)?.key ?? []))));
  if (heads?.every((h) => used.has(h.key))) {
    for (const head of heads) {
      const count = head.parts.length;
      step(rows.length);
      const missing = missingCase(narrow(rows, head), [...head.parts, ...others], before + 1);
      if (missing !== null) return [head.show(missing.slice(0, count)), ...missing.slice(count)];
    }
    return null;
  }
  const rest = rows.flatMap(([first, ...after]) => (first === undefined || split(first) === null ? [after] : []));
  const missing = missingCase(rest, others, before + 1);
  if (missing === null) return null;
  const unused = heads?.find((h) => !used.has(h.key));
  return [unused === undefined ? "_" : unused.show(unused.parts.map(() => "_")), ...missing];
}

/** True if `row` matches a value that none of `rows` does (Maranget, "Warnings for pattern matching", 2007). */
export function isReached(
  rows: readonly (readonly Pattern[])[],
  row: readonly Pattern[],
  types: readonly Type[],
  before = 0,
): boolean {
  const [[type, ...others], [first, ...after]] = [types, row];
  if (rows.length === 0 || type === undefined || first === undefined) return rows.length === 0;
  if (before >= partsMax) throw new OverBudget();
  step(2 * types.length + rows.length);
  const heads = headsOf(type);
  for (const { parts } of heads ?? []) step(4 + parts.length);
  const isReachedBy = (head: Head): boolean => {
    const narrowed = narrow(rows, head);
    step(narrowed.length * (types.length + head.parts.length));
    return isReached(narrowed, narrow([row], head)[0] ?? [], [...head.parts, ...others], before + 1);
  };
  const key = split(first)?.key;
  if (key !== undefined) return isReachedBy(heads?.find((h) => h.key === key) ?? { key, parts: [], show: () => key });
  const keys = rows.map(([one]) => one && split(one)?.key);
  const used = new Set(keys);
  if (heads?.every((h) => used.has(h.key))) {
    step(heads.length * rows.length);
    return heads.some(isReachedBy);
  }
  const rest = rows.filter((_, i) => keys[i] === undefined).map((one) => one.slice(1));
  step(rest.length * types.length);
  return isReached(rest, after, others, before + 1);
}

/** The rows that match values with this head. The head's parts replace the first column. */
function narrow(rows: readonly (readonly Pattern[])[], head: Head): readonly (readonly Pattern[])[] {
  return rows.flatMap((row) => {
    const [first] = row;
    const at = first === undefined ? null : split(first);
    if (at === null) return [[...head.parts.map((): Pattern => ({ kind: "any" })), ...row.slice(1)]];
    return at.key === head.key ? [[...at.parts, ...row.slice(1)]] : [];
  });
}

/** The head of a pattern; null if it matches everything. */
function split(pattern: Pattern): { readonly key: string; readonly parts: readonly Pattern[] } | null {
  switch (pattern.kind) {
    case "any":
    case "bind":
      return null;
    case "construct":
      return { key: String(pattern.constructor.index), parts: pattern.fields };
    case "tuple":
      return { key: "tuple", parts: pattern.items };
    case "list": {
      const [first] = pattern.items;
      const items = pattern.items.slice(1);
      extraItems(items.length);
      if (first !== undefined) return { key: "item", parts: [first, { kind: "list", items, rest: pattern.rest }] };
      return pattern.rest === null ? { key: "empty", parts: [] } : split(pattern.rest);
    }
    case "literal": {
      const key = literalText(pattern.literal);
      extraLetters(key.length);
      return { key, parts: [] };
    }
  }
}

/** All heads of a type's values; null if there are infinitely many. */
function headsOf(type: Type): readonly Head[] | null {
  const seen = resolve(type);
  if (seen.kind === "tuple") return [{ key: "tuple", parts: seen.items, show: (parts) => `(${parts.join(", ")})` }];
  if (seen.kind === "base" && seen.name === "Bool")
    return ["true", "false"].map((key) => ({ key, parts: [], show: () => key }));
  if (seen.kind !== "data") return null;
  const [item] = seen.args;
  if (seen.data === listData && item !== undefined) {
    return [
      { key: "empty", parts: [], show: () => "[]" },
      { key: "item", parts: [item, seen], show: ([first = "_"]) => `[${first}, ..]` },
    ];
  }
  if (seen.data.constructors.length === 0) return null;
  return seen.data.constructors.map((c) => ({
    key: String(c.index),
    parts: c.fields.map((f) => substitute(f.type, seen.args)),
    show: (parts) => (parts.length === 0 ? c.name : `${c.name}(${parts.join(", ")})`),
  }));
}
