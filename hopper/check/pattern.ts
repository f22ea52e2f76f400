/** Checks patterns: the names that they bind, and whether they fit the value. */
import { extraItems, extraStep } from "../core/budget.ts";
import { checkerRules } from "../core/checker-rules.ts";
import { anyKind, mayCopy } from "../core/kind.ts";
import type { Pattern as CorePattern, Literal, Span, Term } from "../core/term.ts";
import {
  type Constructor,
  isOpen,
  kindOf,
  listData,
  listOf,
  resolve,
  showType,
  substitute,
  type Type,
  wrong,
} from "../core/type.ts";
import type { Name, Pattern } from "../syntax/tree.ts";
import { type Body, bindLocal, expectType, instantiate, type Typed } from "./body.ts";
import { missingCase } from "./coverage.ts";
import { readLiteral } from "./literal.ts";
import { findValue } from "./names.ts";
import { unify } from "./unify.ts";
import { learnLiteral, nameable, partsBy, unknownPart } from "./values.ts";

/** Binds the names of a pattern as locals, from left to right. `value` is what types name the matched value by. */
export function readPattern(body: Body, pattern: Pattern, type: Type, value: Type): CorePattern {
  switch (pattern.kind) {
    case "any":
      return skip(body, pattern.span, type);
    case "name":
      if (/^[A-Z]/.test(pattern.name)) return construct(body, pattern, pattern.span, type, value, () => []);
      if (pattern.name === "true" || pattern.name === "false") {
        expectType(body, pattern.span, type, { kind: "base", name: "Bool" });
        return matchLiteral(body, value, { type: "Bool", value: pattern.name === "true" });
      }
      if (checkerRules() >= 4 && body.names.values.get(pattern.name)?.kind === "constructor") {
        const message = `\`${pattern.name}\` would be a new variable here, and not the constructor`;
        body.report.error("constructor-name", pattern.span, message, { hint: `write \`${pattern.name}()\`` });
      }
      return { kind: "bind", level: bindLocal(body, pattern.name, type, pattern.span, nameable(value)).level };
    case "either":
      body.report.error("wrong-pattern", pattern.span, "only the cases of a `match` have alternatives");
      return readPattern(body, pattern.alternatives[0] ?? { kind: "any", span: pattern.span }, type, value);
    case "literal": {
      const literal = readLiteral(body, pattern.value, type);
      expectType(body, pattern.span, type, literal.type);
      return matchLiteral(body, value, literal.literal);
    }
    case "tuple": {
      const open = pattern.items.map(() => ({ name: "this", bound: anyKind }) as const);
      const items = instantiate(body, open, pattern.span);
      const fits = unify(type, { kind: "tuple", items });
      if (!fits) wrongShape(body, pattern.span, type, `${items.length} parts in parentheses`);
      const parts = partsBy(body, value, "tuple", pattern.items.map(nameIn));
      return {
        kind: "tuple",
        items: pattern.items.map((item, i) => readPattern(body, item, (fits && items[i]) || wrong, parts[i] ?? wrong)),
      };
    }
    case "list": {
      const [item = wrong] = instantiate(body, listData.params, pattern.span);
      if (!unify(type, listOf(item))) wrongShape(body, pattern.span, type, "a list");
      const items = pattern.items.map((each) => readPattern(body, each, item, unknownPart(body)));
      return {
        kind: "list",
        items,
        rest: pattern.rest === null ? null : readPattern(body, pattern.rest, listOf(item), unknownPart(body)),
      };
    }
    case "construct":
      return construct(body, pattern.to, pattern.span, type, value, (made) => {
        if (made !== null && made.fields.length !== pattern.args.length) {
          const count = made.fields.length;
          body.report.error(
            "wrong-count",
            pattern.span,
            `${made.name} has ${count} fields, and here are ${pattern.args.length}`,
          );
        }
        return pattern.args;
      });
    case "record":
      return construct(body, pattern.to, pattern.span, type, value, (made) => {
        extraItems(pattern.fields.length * (pattern.fields.length + 2 * (made?.fields.length ?? 0)));
        for (const [i, { name }] of pattern.fields.entries()) {
          if (pattern.fields.findIndex((f) => f.name.name === name.name) !== i)
            body.report.error("field-twice", name.span, `the field \`${name.name}\` is matched twice`);
          if (made?.fields.some((f) => f.name === name.name) !== false) continue;
          body.report.error("unknown-field", name.span, `${made.name} has no field \`${name.name}\``);
        }
        return (made?.fields ?? []).map((field) => {
          const found = pattern.fields.find((f) => f.name.name === field.name);
          if (found !== undefined)
            return found.pattern ?? { kind: "name", name: found.name.name, span: found.name.span };
          if (!pattern.open) {
            body.report.error("missing-field", pattern.span, `the field \`${field.name}\` is left out`, {
              hint: "end with `..` to skip fields",
            });
          }
          return { kind: "any", span: pattern.span };
        });
      });
  }
}

function construct(
  body: Body,
  to: Parameters<typeof findValue>[1],
  span: Span,
  type: Type,
  value: Type,
  fieldsOf: (made: Constructor | null) => readonly Pattern[],
): CorePattern {
  const found = findValue(body.names, to);
  if (found?.kind !== "constructor") {
    const name = to.kind === "name" ? to.name : "this";
    body.report.error("unknown-constructor", to.span, `there is no constructor \`${name}\``);
    for (const field of fieldsOf(null)) readPattern(body, field, wrong, wrong);
    return { kind: "any" };
  }
  const made = found.constructor;
  refusePrivate(body, made, span, "taken apart");
  const args = instantiate(body, made.data.params, span);
  const whole: Type = { kind: "data", data: made.data, args };
  if (!unify(type, whole)) wrongShape(body, span, type, `a ${made.data.name}`);
  extraStep(4 * made.fields.length);
  const patterns = fieldsOf(made);
  const names = made.fields.map((field, i) => nameIn(patterns[i], field.name));
  const parts = partsBy(body, value, made, names);
  const given = body.names.dependent === null ? args : [...args, ...parts];
  const fields = made.fields.map((field, i) => {
    const pattern = patterns[i];
    if (patterns.length === 0 && checkerRules() >= 3) refuseDropped(body, made, span, substitute(field.type, given));
    return pattern === undefined
      ? ({ kind: "any" } as const)
      : readPattern(body, pattern, substitute(field.type, given), parts[i] ?? wrong);
  });
  return { kind: "construct", constructor: made, fields };
}

/** A constructor without parentheses skips its fields. */
function refuseDropped({ report }: Body, made: Constructor, span: Span, field: Type): void {
  report.whenKnown(field, () => {
    if (mayCopy(kindOf(field))) return;
    const hint = `name its fields, and use them up: ${made.name}(…)`;
    report.error("dropped", span, `this pattern would drop the ${showType(field)} in ${made.name}`, { hint });
  });
}

/** What a part is called where types name it. */
function nameIn(pattern: Pattern | undefined, field: string | null | number = null): string {
  return pattern?.kind === "name" ? pattern.name : typeof field === "string" ? field : "_";
}

function matchLiteral(body: Body, value: Type, literal: Literal): CorePattern {
  learnLiteral(body, value, literal);
  return { kind: "literal", literal };
}

/**
 * Only the module that declares an asset or a private constructor may create and take apart its values. Later versions of the module may
 * take them apart too: otherwise values that others hold would be lost once an old version's tables are closed.
 */
export function refusePrivate(body: Body, made: Constructor, span: Span, what: "made" | "taken apart"): void {
  const { owner } = made.data;
  if (!made.isPrivate || owner === body.names.owner) return;
  // Types of the language itself have an empty hash.
  const isEarlier = owner.path === body.names.owner.path && owner.hash !== "";
  if (isEarlier && what === "taken apart") return;
  const where = isEarlier ? "the version that declares it" : owner.path;
  const hint = `use a function of ${owner.path}`;
  body.report.error("private", span, `${made.name} can be ${what} only in ${where}`, { hint });
}

function skip(body: Body, span: Span, type: Type): CorePattern {
  if (!isOpen(type) && mayCopy(kindOf(type))) return { kind: "any" };
  return { kind: "bind", level: bindLocal(body, "_", type, span).level };
}

function wrongShape(body: Body, span: Span, type: Type, found: string): void {
  const details = { expected: `a pattern for ${showType(type)}` };
  body.report.error("wrong-pattern", span, `this pattern matches ${found}`, details);
}

/** The names that patterns bind, from left to right. */
export function namesBoundBy(patterns: readonly Pattern[]): readonly Name[] {
  const names: Name[] = [];
  const visit = (pattern: Pattern): void => {
    if (pattern.kind === "name" && isVariable(pattern.name)) names.push(pattern);
    else if (pattern.kind === "record") {
      for (const { name, pattern: part } of pattern.fields) part === null ? names.push(name) : visit(part);
    } else if (pattern.kind === "construct") pattern.args.forEach(visit);
    else if (pattern.kind === "tuple") pattern.items.forEach(visit);
    else if (pattern.kind === "list")
      [...pattern.items, ...(pattern.rest === null ? [] : [pattern.rest])].forEach(visit);
  };
  patterns.forEach(visit);
  return names;
}

/** Names that start with `_` may be bound twice. */
function isVariable(name: string): boolean {
  return /^[a-z]/.test(name) && name !== "true" && name !== "false";
}

/** Reports a name that is bound twice within a list of patterns. */
export function refuseTwice(body: Body, patterns: readonly Pattern[]): void {
  const seen = new Map<string, Span>();
  for (const { name, span } of namesBoundBy(patterns)) {
    const before = seen.get(name);
    const related = before === undefined ? [] : [{ span: before, message: "bound here before" }];
    if (before !== undefined) body.report.error("bound-twice", span, `\`${name}\` is bound twice`, { related });
    seen.set(name, span);
  }
}

/** Checks a pattern that has to match every value, as in a `let`. Returns what puts the code after it into its scope. */
export function takeApart(body: Body, pattern: Pattern, of: Typed, value: Type, span: Span): (rest: Term) => Term {
  refuseTwice(body, [pattern]);
  const read = readPattern(body, pattern, of.type, value);
  requireAll(body, pattern.span, [[read]], [of.type]);
  return (rest) => ({ kind: "match", on: [of.term], cases: [{ patterns: [read], body: rest }], span });
}

/** Reports values that no case matches. */
export function requireAll(
  body: Body,
  span: Span,
  cases: readonly (readonly CorePattern[])[],
  types: readonly Type[],
): void {
  if (types.some((t) => resolve(t).kind === "wrong")) return;
  const missing = missingCase(cases, types);
  if (missing === null) return;
  body.report.error("missing-case", span, "not every value is matched", { hint: `left out: ${missing.join(", ")}` });
}
