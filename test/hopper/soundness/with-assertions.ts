/**
 * Rewrites a checked module so that it carries its erased values and asserts the checker's conclusions, for the reference evaluator.
 *
 * - Each parameter in braces becomes a first parameter: a list of its value, or an empty list if no local holds that value.
 * - Wherever one type was accepted for another, the values that both name are compared. A difference fails with `Unsound`.
 */
import type { Body } from "../../../hopper/check/body.ts";
import type { CheckedModule } from "../../../hopper/check/checked-module.ts";
import { type Observer, observedBy } from "../../../hopper/check/observer.ts";
import type { Pattern, Term } from "../../../hopper/core/term.ts";
import { type Owner, partsOf, resolve, type Type, unit } from "../../../hopper/core/type.ts";
import { isValue } from "../../../hopper/core/value.ts";

/** The values of the parameters in braces (null for types), and those of the locals by level. */
type Scope = { readonly erased: readonly (Type | null)[]; readonly locals: readonly Type[] };

const conversions = new WeakMap<object, { readonly scope: Scope; readonly type: Type; readonly want: Type }[]>();
const calls = new WeakMap<object, { readonly scope: Scope; readonly args: readonly Type[] }>();
/** By module and function: the number of parameters in braces. */
const erasedCounts = new WeakMap<Owner, readonly number[]>();
const span = { start: 0, end: 0 };
const done: Term = { kind: "tuple", items: [] };
const none: Term = { kind: "list", items: [] };

/** Equalities between different expressions so far. One is skipped if it names a value that no local holds. */
export const equalities: { asserted: number; skipped: number } = { asserted: 0, skipped: 0 };

const recorder: Observer = {
  converted: (body, term, type, want) => {
    conversions.set(term, [...(conversions.get(term) ?? []), { scope: scopeOf(body), type, want }]);
  },
  inferred: (body, call, args) => void calls.set(call, { scope: scopeOf(body), args }),
};

function scopeOf({ typeParams, erased, values }: Body): Scope {
  return {
    erased: typeParams.map(({ name }) => erased.find((one) => one.name === name)?.value ?? null),
    locals: [...values],
  };
}

export function recording<T>(check: () => T): T {
  return observedBy(recorder, check);
}

/** The module has to be checked inside `recording`, and its imports have to be rewritten too. */
export function withAssertions(module: CheckedModule): CheckedModule {
  const { core } = module;
  erasedCounts.set(
    core.owner,
    core.functions.map(({ signature }) => signature.typeParams.length),
  );
  const functions = core.functions.map((one) => {
    const { signature } = one;
    const carried = signature.typeParams.map(({ name }) => ({ name, type: unit }));
    const params = [...carried, ...signature.params];
    return { ...one, signature: { ...signature, params }, body: rewritten(one.body, carried.length) };
  });
  const commands = core.commands.map((one) => ({
    ...one,
    signer: rewritten(one.signer, 0),
    body: rewritten(one.body, 0),
  }));
  const migrations = module.migrations.map((one) => ({ ...one, body: rewritten(one.body, 0) }));
  return { ...module, core: { ...core, functions, commands }, migrations };
}

const withoutTerms: ReadonlySet<string> = new Set(["constructor", "data", "literal", "params", "result", "around"]);

/** Copies a term, a pattern or a list of them, with all levels raised by `shift`. */
function rewritten<T>(node: T, shift: number): T {
  if (Array.isArray(node)) return node.map((one) => rewritten(one, shift)) as T;
  if (typeof node !== "object" || node === null) return node;
  const entries = Object.entries(node).map(([key, part]) => {
    if (key === "level") return [key, part + shift];
    return [key, withoutTerms.has(key) ? part : rewritten(part, shift)];
  });
  let term: Term = Object.fromEntries(entries);
  const call = calls.get(node);
  if (call !== undefined && term.kind === "call") {
    const carried = call.args.map(
      (arg) => withValues(call.scope, [arg], (items) => ({ kind: "list", items }), none) ?? none,
    );
    term = { ...term, args: [...carried, ...term.args] };
  }
  for (const { scope, type, want } of conversions.get(node) ?? []) {
    for (const pair of valuePairs(type, want)) term = asserting(scope, pair, term);
  }
  return term as T;
}

function valuePairs(a: Type, b: Type): readonly (readonly Type[])[] {
  const [x, y] = [resolve(a), resolve(b)];
  if (x === y) return [];
  if (isValue(x) || isValue(y)) return [[x, y]];
  return partsOf(x).flatMap((part, i) => valuePairs(part, partsOf(y)[i] ?? part));
}

function asserting(scope: Scope, pair: readonly Type[], rest: Term): Term {
  const compare = (args: readonly Term[]): Term => ({
    kind: "if",
    condition: { kind: "primitive", name: "equal", args, span },
    yes: done,
    no: { kind: "fail", fault: "Unsound", span },
  });
  const assertion = withValues(scope, pair, compare, done);
  equalities[assertion === null ? "skipped" : "asserted"]++;
  return assertion === null ? rest : matching([assertion], [{ kind: "any" }], rest, done);
}

class NotHeld extends Error {}

/** Code that computes values and uses them, or runs `otherwise` if a carried one is missing. Null if no code can compute them. */
function withValues(
  scope: Scope,
  values: readonly Type[],
  use: (terms: readonly Term[]) => Term,
  otherwise: Term,
): Term | null {
  const carried = new Set<number>();
  try {
    const terms = values.map((value) => termOf(scope, value, carried));
    const on = [...carried].map((level): Term => ({ kind: "local", level }));
    const patterns = [...carried].map(
      (i): Pattern => ({ kind: "list", items: [{ kind: "bind", level: freeLevel + i }], rest: null }),
    );
    return matching(on, patterns, use(terms), otherwise);
  } catch (error) {
    if (error instanceof NotHeld) return null;
    throw error;
  }
}

/** Above the levels of all test programs. */
const freeLevel = 200;

function matching(on: readonly Term[], patterns: readonly Pattern[], body: Term, otherwise: Term): Term {
  return {
    kind: "match",
    on,
    cases: [
      { patterns, body },
      { patterns: [], body: otherwise },
    ],
    span,
  };
}

/** Translates the value as it is written. It shares no code with the checker's own computation. */
function termOf(scope: Scope, value: Type, carried: Set<number>): Term {
  const seen = resolve(value);
  if (seen.kind === "known") return { kind: "literal", literal: seen.literal };
  if (scope.locals.includes(seen)) return { kind: "local", level: scope.erased.length + scope.locals.indexOf(seen) };
  if (scope.erased.includes(seen)) {
    carried.add(scope.erased.indexOf(seen));
    return { kind: "local", level: freeLevel + scope.erased.indexOf(seen) };
  }
  if (!isValue(seen) || seen.kind === "variable") throw new NotHeld();
  const args = partsOf(seen).map((part) => termOf(scope, part, carried));
  if (seen.kind === "made")
    return typeof seen.by === "string"
      ? { kind: seen.by, items: args }
      : { kind: "construct", constructor: seen.by, args };
  if (seen.kind === "part") {
    const level = freeLevel - 1;
    const before = new Array<Pattern>(seen.index).fill({ kind: "any" });
    return matching(
      args,
      [{ kind: "tuple", items: [...before, { kind: "bind", level }] }],
      { kind: "local", level },
      done,
    );
  }
  const { owner, name, index } = seen.of;
  if (owner === null) return { kind: "primitive", name, args, span };
  const erased = erasedCounts.get(owner)?.[index] ?? 0;
  return {
    kind: "call",
    ref: { hash: owner.hash, index },
    args: [...new Array<Term>(erased).fill(none), ...args],
    span,
  };
}
