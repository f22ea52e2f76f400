/**
 * Computes the values that types name, to compare them: total functions are evaluated as far as known values go, and equalities that the
 * program has checked are applied. All work counts against the module's budget. There is no search.
 */

import { extraLetters, step } from "./budget.ts";
import { checkerRules } from "./checker-rules.ts";
import { fold, plainOf } from "./fold.ts";
import type { Pattern, Term } from "./term.ts";
import { type Constructor, resolve, sameData, type Type } from "./type.ts";
import { type Callee, type Callees, literalText, partOf, type Value } from "./value.ts";

/** A computed value. Equal keys mean equal values. Known values have no variables; open ones have holes. */
export type Normal = {
  readonly value: Type;
  readonly key: string;
  readonly weight: number;
  readonly isKnown: boolean;
  readonly isOpen: boolean;
};

/** What `require` and `match` have shown: `from` is replaced by `to`, which is smaller. */
export type Rule = { readonly from: Normal; readonly to: Normal };
export type Facts = { readonly rules: ReadonlyMap<string, Rule>; readonly memo: WeakMap<Type, Normal> };

export function noFacts(): Facts {
  return { rules: new Map(), memo: new WeakMap() };
}

/** Thrown where a value depends on one that is not known, or is nested too deeply. The call around it stays as it is. */
class Stuck extends Error {}
const stuck = new Stuck();

/** A limit, so that the checker's own recursion and this one fit into the platform's stack. */
const depthMax = 150;
let depth = 0;

/** Steps that one part of a computation takes, compared with a visit to a type. */
const work = 10;

function nested<T>(run: () => T): T {
  if (depth >= depthMax) throw stuck;
  depth++;
  try {
    return run();
  } finally {
    depth--;
  }
}

/** The result, or null where the value cannot be computed. */
export function unlessStuck<T>(run: () => T): T | null {
  try {
    return run();
  } catch (error) {
    if (error === stuck) return null;
    throw error;
  }
}

export function normal(value: Type, facts: Facts): Normal {
  const seen = resolve(value);
  const before = facts.memo.get(seen);
  if (before !== undefined) {
    // Callers compare the key.
    extraLetters(before.key.length);
    return before;
  }
  step(work);
  const found = nested(() => compute(seen, facts));
  step(Math.ceil(found.key.length / 4));
  const best = (facts.rules.size > 0 && facts.rules.get(found.key)?.to) || found;
  if (!best.isOpen) facts.memo.set(seen, best);
  return best;
}

function compute(seen: Type, facts: Facts): Normal {
  const plain = { value: seen, weight: 2, isKnown: false, isOpen: false };
  switch (seen.kind) {
    case "known": {
      const { literal } = seen;
      const text = literalText(literal);
      // One byte is not the number that it holds.
      const end = checkerRules() >= 3 && (literal.type === "Bytes" || literal.type === "Id") ? "b;" : ";";
      const key = literal.type === "Text" ? JSON.stringify(text) : `${text}${end}`;
      return { ...plain, key, weight: 1, isKnown: true };
    }
    case "variable":
      return { ...plain, key: `v${seen.id};` };
    case "param":
      return { ...plain, key: `p${seen.index};` };
    case "hole":
      return { ...plain, key: `?${seen.born} ${seen.name};`, isOpen: true };
    case "made": {
      const args = seen.args.map((arg) => normal(arg, facts));
      const whole = wholeOf(seen.by, args, facts);
      if (whole !== null) return normal(whole, facts);
      // Calls have the key `hash/index`, and a type may be named like a hash.
      const separator = checkerRules() >= 3 ? "#" : "/";
      const name = typeof seen.by === "string" ? seen.by : `${seen.by.data.name}${separator}${seen.by.index}`;
      return join(name, { ...seen, args: args.map((arg) => arg.value) }, args);
    }
    case "part": {
      const of = normal(seen.of, facts);
      const part = partOf(of.value, seen.by, seen.index, seen.count);
      // The field of a constructed value may itself be a field of another value.
      const isChosen = checkerRules() >= 3 && of.value.kind === "made" && seen.index < of.value.args.length;
      return part.kind === "part" && !isChosen ? join(`.${seen.index}`, part, [of]) : normal(part, facts);
    }
    case "result": {
      const args = seen.args.map((arg) => normal(arg, facts));
      const { owner, index, name } = seen.of;
      const folded = owner === null ? fold(name, args) : null;
      const found = folded === null ? call(seen.of, args, facts) : normal(folded, facts);
      if (found !== null) return found;
      const key = owner === null ? name : `${owner.hash ?? ""}/${index}`;
      return { ...join(key, { ...seen, args: args.map((arg) => arg.value) }, args), isKnown: false };
    }
    default:
      throw stuck;
  }
}

function join(name: string, value: Value, parts: readonly Normal[]): Normal {
  return {
    value,
    key: `${name}(${parts.map((part) => part.key).join("")})`,
    weight: parts.reduce((sum, part) => sum + part.weight, 1),
    isKnown: parts.every((part) => part.isKnown) && value.kind === "made",
    isOpen: parts.some((part) => part.isOpen),
  };
}

/** `x` for `Unit(x.issuer, x.code)`. */
function wholeOf(by: Form, args: readonly Normal[], facts: Facts): Type | null {
  const first = args[0]?.value;
  if (!isRecord(by) || first?.kind !== "part") return null;
  if (checkerRules() >= 3 && !hasAllParts(by, args, first)) return null;
  const { key } = normal(first.of, facts);
  const isWhole = ({ value }: Normal, i: number): boolean =>
    value.kind === "part" && value.index === i && normal(value.of, facts).key === key;
  return args.every(isWhole) ? first.of : null;
}

/** True if `by` with these arguments has the type and the size of the value that `first` is a part of. */
function hasAllParts(
  by: Constructor | "tuple",
  args: readonly Normal[],
  first: Extract<Value, { kind: "part" }>,
): boolean {
  // Different holes may have the same key.
  if (args.length !== first.count || args.some((arg) => arg.isOpen)) return false;
  return by === "tuple" || first.by === "tuple" ? by === first.by : sameData(by.data, first.by.data);
}

type Form = Constructor | "tuple" | "list";

/** True for the same constructor of a type, also if its module was read twice. */
export function isSameForm(a: Form, b: Form): boolean {
  return typeof a === "string" || typeof b === "string" ? a === b : a.index === b.index;
}

export function isRecord(by: Form): by is Constructor | "tuple" {
  return by === "tuple" || (by !== "list" && by.data.constructors.length === 1);
}

function call(callee: Callee, args: readonly Normal[], facts: Facts): Normal | null {
  const opened = callee.open();
  if (opened === null) return null;
  const { body, callees } = opened;
  const values = args.map((arg) => arg.value);
  return unlessStuck(() => normal(evaluate(body, values, callees, facts), facts));
}

/** The value of an expression of names, fields, constructors and calls; null for all others. `values` are those of the levels. */
export function termValue(term: Term, values: readonly Type[], callees: Callees): Type | null {
  return unlessStuck(() => evaluate(term, [...values], callees, null));
}

/** Without facts, only the forms that name a value are evaluated. Levels on one path are different, so all share `values`. */
function evaluate(term: Term, values: Type[], callees: Callees, facts: Facts | null): Type {
  step(work);
  return nested(() => {
    const all = (terms: readonly Term[]): readonly Type[] => terms.map((t) => evaluate(t, values, callees, facts));
    switch (term.kind) {
      case "literal":
        return { kind: "known", literal: term.literal };
      case "local":
        return values[term.level] ?? giveUp();
      case "construct":
        return { kind: "made", by: term.constructor, args: all(term.args) };
      case "tuple":
      case "list":
        return { kind: "made", by: term.kind, args: all(term.items) };
      case "field": {
        const whole = all([term.of])[0] ?? giveUp();
        const by = term.data.constructors[0] ?? giveUp();
        return partOf(whole, by, term.index, by.fields.length);
      }
      case "call":
        return { kind: "result", of: callees(term.ref) ?? giveUp(), args: all(term.args) };
      case "primitive":
        return { kind: "result", of: primitive(term.name), args: all(term.args) };
      default:
        return facts === null ? giveUp() : decide(term, values, callees, facts);
    }
  });
}

function giveUp(): never {
  throw stuck;
}

export function primitive(name: string): Callee {
  // `self` and the principal of `selfAuth` are the same.
  return { name: name === "selfAuth" ? "self" : name, owner: null, index: 0, open: () => null };
}

/** Forms whose value depends on the outermost form of another one. */
function decide(term: Term, values: Type[], callees: Callees, facts: Facts): Type {
  const of = (one: Term): Type => evaluate(one, values, callees, facts);
  switch (term.kind) {
    case "let":
      values[term.level] = of(term.value);
      return of(term.body);
    case "if":
      return of(isTrue(of(term.condition), facts) ? term.yes : term.no);
    case "match": {
      const on = term.on.map(of);
      const found = term.cases.find(({ patterns }) =>
        patterns.every((pattern, i) => matches(pattern, on[i] ?? giveUp(), values, facts)),
      );
      return found === undefined ? giveUp() : of(found.body);
    }
    case "for": {
      const list = normal(of(term.list), facts).value;
      if (list.kind !== "made") throw stuck;
      let sum = of(term.start);
      for (const item of list.args) {
        values[term.level] = item;
        values[term.level + 1] = sum;
        if (term.condition !== undefined && !isTrue(of(term.condition), facts)) break;
        sum = normal(of(term.body), facts).value;
      }
      return sum;
    }
    default:
      throw stuck;
  }
}

function isTrue(condition: Type, facts: Facts): boolean {
  const holds = plainOf(normal(condition, facts).value);
  if (holds === undefined) throw stuck;
  return holds === true;
}

function matches(pattern: Pattern, value: Type, values: Type[], facts: Facts): boolean {
  if (pattern.kind === "any") return true;
  if (pattern.kind === "bind") {
    values[pattern.level] = value;
    return true;
  }
  const { value: seen, isKnown } = normal(value, facts);
  const all = (patterns: readonly Pattern[], parts: readonly Type[]): boolean =>
    patterns.every((one, i) => matches(one, parts[i] ?? giveUp(), values, facts));
  if (pattern.kind === "literal") {
    if (!isKnown) throw stuck;
    return normal({ kind: "known", literal: pattern.literal }, facts).key === normal(seen, facts).key;
  }
  if (pattern.kind === "list") {
    if (seen.kind !== "made") throw stuck;
    const { items, rest } = pattern;
    if (seen.args.length < items.length || (rest === null && seen.args.length > items.length)) return false;
    step(seen.args.length);
    const left: Value = { kind: "made", by: "list", args: seen.args.slice(items.length) };
    return all(items, seen.args) && (rest === null || all([rest], [left]));
  }
  const by = pattern.kind === "tuple" ? "tuple" : pattern.constructor;
  const parts = pattern.kind === "tuple" ? pattern.items : pattern.fields;
  if (isRecord(by)) {
    const values = parts.map((_, i) => partOf(seen, by, i, parts.length));
    return all(parts, values);
  }
  if (seen.kind !== "made" || !isSameForm(seen.by, by)) return seen.kind === "made" ? false : giveUp();
  return all(parts, seen.args);
}
