/** Equalities that hold at a place in a program, since a `require` or a `match` before it has checked them. */

import { extraLetters, extraStep, step } from "./budget.ts";
import { checkerRules } from "./checker-rules.ts";
import { type Facts, isRecord, isSameForm, type Normal, normal, type Rule, unlessStuck } from "./normal.ts";
import type { Type } from "./type.ts";
import { partOf } from "./value.ts";

/**
 * Adds an equality, and all that follow for the parts of the values. Each rule replaces a value by a smaller one everywhere, also in the
 * other rules, so the order in which equalities are learned does not matter, and replacing ends.
 */
export function learn(facts: Facts, a: Type, b: Type): Facts {
  extraStep(facts.rules.size);
  const rules = new Map(facts.rules);
  let now: Facts = { rules, memo: new WeakMap() };
  const open: (readonly [Type, Type])[] = [[a, b]];
  for (let pair = open.pop(); pair !== undefined; pair = open.pop()) {
    const [x, y] = pair.map((one) => unlessStuck(() => normal(one, now)));
    if (!x || !y || x.key === y.key || x.isOpen || y.isOpen) continue;
    const [u, v] = [x.value, y.value];
    if (u.kind === "made" && v.kind === "made") {
      // Values with different constructors are never equal, so what follows never runs.
      if (isSameForm(u.by, v.by) && u.args.length === v.args.length)
        open.push(...u.args.map((arg, i) => [arg, v.args[i] ?? arg] as const), ...equalWholes(u.args, v.args, now));
      continue;
    }
    if (x.isKnown && y.isKnown) continue;
    const rule: Rule = isSmaller(x, y) ? { from: y, to: x } : { from: x, to: y };
    open.push(...replace(rules, rule));
    now = { rules, memo: new WeakMap() };
  }
  return now;
}

/** `(u.issuer, u.code) == (v.issuer, v.code)` compares all fields, and so shows that u equals v. */
function equalWholes(xs: readonly Type[], ys: readonly Type[], facts: Facts): readonly (readonly [Type, Type])[] {
  const [first] = xs;
  if (checkerRules() < 3 || first?.kind !== "part" || first.count !== xs.length) return [];
  const [x, y] = [xs, ys].map((args) => unlessStuck(() => normal({ kind: "made", by: first.by, args }, facts).value));
  return x && y && x.kind !== "made" && y.kind !== "made" ? [[x, y]] : [];
}

/** Known values are smallest. The order is kept when equal parts of two values are replaced. */
function isSmaller(x: Normal, y: Normal): boolean {
  return x.weight === y.weight ? x.key < y.key : x.weight < y.weight;
}

/** Adds a rule. Returns the equalities to learn again: those of rules that it changes, and those of the parts. */
function replace(rules: Map<string, Rule>, rule: Rule): readonly (readonly [Type, Type])[] {
  const { from, to } = rule;
  const again: (readonly [Type, Type])[] = [];
  for (const [key, old] of rules) {
    if (!includes(key, from.key) && !includes(old.to.key, from.key)) continue;
    rules.delete(key);
    again.push([old.from.value, old.to.value]);
  }
  rules.set(from.key, rule);
  const whole = from.value;
  if (whole.kind !== "made" || !isRecord(whole.by)) return again;
  const { by } = whole;
  return [...again, ...whole.args.map((arg, i) => [arg, partOf(to.value, by, i, whole.args.length)] as const)];
}

/** A search visits each letter, and at worst compares the whole of `part` at each. */
function includes(key: string, part: string): boolean {
  const places = Math.max(0, key.length - part.length);
  extraStep(1 + Math.floor(places / 16));
  extraLetters(8 * places * part.length);
  return key.includes(part);
}

/** A value by its constructor and parts, if it is known that way: a `match` may have shown it. */
export function formOf(value: Type, facts: Facts): Type {
  const found = unlessStuck(() => normal(value, facts));
  if (found === null || found.value.kind === "made") return found?.value ?? value;
  step(facts.rules.size);
  extraLetters(facts.rules.size * found.key.length);
  const made = [...facts.rules.values()].find(({ from, to }) => to.key === found.key && from.value.kind === "made");
  return made?.from.value ?? found.value;
}

/** True if the values are equal by what is known. Records are compared part by part. */
export function sameValue(a: Type, b: Type, facts: Facts): boolean {
  const [x, y] = [a, b].map((one) => unlessStuck(() => normal(one, facts)));
  if (!x || !y) return false;
  if (x.key === y.key) return true;
  const [u, v] = x.value.kind === "made" ? [x.value, y.value] : [y.value, x.value];
  if (u.kind !== "made") return false;
  const { by, args } = u;
  if (v.kind === "made") {
    return (
      isSameForm(by, v.by) &&
      args.length === v.args.length &&
      args.every((arg, i) => sameValue(arg, v.args[i] ?? arg, facts))
    );
  }
  return (
    isRecord(by) && args.length > 0 && args.every((arg, i) => sameValue(arg, partOf(v, by, i, args.length), facts))
  );
}
