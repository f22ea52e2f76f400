/** The state of checking one body: locals, uses, and types still to be inferred. */

import { extraItems, extraObjects } from "../core/budget.ts";
import { checkerRules } from "../core/checker-rules.ts";
import { anyKind, type Kind, kindFits, kindNames } from "../core/kind.ts";
import type { Form } from "../core/module.ts";
import { type Facts, noFacts } from "../core/normal.ts";
import type { Span, Term } from "../core/term.ts";
import {
  type Hole,
  holdsAnywhere,
  kindOf,
  resolve,
  showType,
  type Type,
  type TypeParam,
  unit,
  wrong,
} from "../core/type.ts";
import type { Expr } from "../syntax/tree.ts";
import { adviceOn, adviceOnNamesakes } from "./advice.ts";
import { adviceOnConversion } from "./advice-on-conversions.ts";
import { close, type Fence, type Flow, forkFlow, type Local, meet, startFlow } from "./flow.ts";
import type { Names } from "./names.ts";
import { observer } from "./observer.ts";
import type { Reporter } from "./report.ts";
import type { Bound } from "./types.ts";
import { accepts, type Known, unify } from "./unify.ts";
import { evidenceFor, unknownValue } from "./values.ts";

export type Typed = { readonly term: Term; readonly type: Type };

export type Body = {
  readonly names: Names;
  readonly report: Reporter;
  /** `look`: may read tables, as a test's `check` does. `value`: inside a function value, which has no effects. */
  form: Form | "command" | "pure" | "look" | "value";
  /** Tests know `self`, and their checks and invariants also `now` and `signer`. */
  isTest?: boolean;
  readonly typeParams: readonly TypeParam[];
  readonly locals: Local[];
  /** The values of the locals, by level. */
  readonly values: Type[];
  /** In a value of a type: what it may name. Each becomes a local when it is named. */
  offered: ReadonlyMap<string, Bound> | null;
  /** Parameters that nothing holds at run time. */
  readonly erased: Bound[];
  /** The equalities that hold here. */
  facts: Facts;
  /** Values that have to be equal once everything is inferred. */
  readonly later: { readonly a: Type; readonly b: Type; readonly facts: Facts; readonly report: () => void }[];
  flow: Flow;
  fences: readonly Fence[];
  /** The nesting depth of the core term here, which includes preceding statements. */
  depth: number;
  isTooDeep: boolean;
  readonly errorsBefore: number;
  /** A hole that nothing determines becomes `()` if `isFree`. */
  readonly holes: { readonly hole: Hole; readonly span: Span; readonly isFree?: true }[];
  /** Infers the term and the type; `want` is only a hint. */
  readonly infer: (body: Body, expr: Expr, want: Type | null) => Typed;
};

export function startBody(
  names: Names,
  report: Reporter,
  form: Body["form"],
  typeParams: readonly TypeParam[],
  infer: Body["infer"],
): Body {
  return {
    names,
    report,
    form,
    typeParams,
    infer,
    locals: [],
    values: [],
    offered: null,
    erased: [],
    facts: noFacts(),
    later: [],
    flow: startFlow(),
    fences: [],
    depth: 0,
    isTooDeep: false,
    errorsBefore: report.found.length,
    holes: [],
  };
}

/** A hint at what to do instead of an effect that is forbidden here. */
export function actElsewhere(body: Body, hint: string): string {
  return body.form === "value" ? "a function value acts on nothing: do it before, with a let" : hint;
}

/** Checks that an expression has a type, and returns its term. */
export function check(body: Body, expr: Expr, want: Type): Term {
  const { term, type } = body.infer(body, expr, want);
  const seen = body.names.dependent === null ? type : evidenceFor(body, want, term, type);
  expectType(body, expr.span, want, seen);
  observer()?.converted(body, term, seen, want);
  return term;
}

export function expectType(body: Body, span: Span, want: Type, type: Type): void {
  const { report, facts, names } = body;
  const refuse = (): void => {
    // An expected type that names a wrong argument would only repeat that error.
    const isAfterError = checkerRules() >= 3 && report.found.length > body.errorsBefore;
    if (isAfterError && holdsAnywhere(want, (part) => part.kind === "part" && resolve(part.of).kind === "wrong"))
      return;
    const details =
      adviceOnConversion(want, type) ??
      adviceOnNamesakes(want, type) ??
      (names.dependent === null ? {} : adviceOn(want, type, facts));
    report.error("wrong-type", span, `this is ${withArticle(showType(type))}`, {
      expected: showType(want),
      ...details,
    });
  };
  const later: Known["later"] = (a, b) => body.later.push({ a, b, facts, report: refuse });
  if (!accepts(want, type, names.dependent === null ? null : { facts, later })) refuse();
}

function withArticle(name: string): string {
  return `${/^[AEIO]/.test(name) ? "an" : "a"} ${name}`;
}

export function bindLocal(body: Body, name: string, type: Type, span: Span, known: Type | null = null): Local {
  const value = body.names.dependent === null ? wrong : (known ?? unknownValue(body.names.dependent, name, type));
  const local = { name, type, level: body.locals.length, span, value };
  body.locals.push(local);
  body.values.push(value);
  if (name !== "_") observer()?.typed?.(body, span, { term: { kind: "local", level: local.level }, type });
  return local;
}

/** Ends the scope of all locals from `level` on. */
export function closeScope(body: Body, level: number): void {
  close(body.report, body.flow, body.locals.splice(level));
  body.values.length = level;
}

export function findLocal(body: Body, name: string): Local | null {
  extraItems(body.locals.length);
  const found = body.locals.findLast((local) => local.name === name && name !== "_");
  const offered = found === undefined ? body.offered?.get(name) : undefined;
  if (offered === undefined) return found ?? null;
  return bindLocal(body, name, offered.type, { start: 0, end: 0 }, offered.value);
}

/** Checks each part as a separate branch, and joins their uses. */
export function branches<T>(
  body: Body,
  parts: readonly { readonly span: Span; readonly run: () => T }[],
): readonly T[] {
  const before = body.flow;
  const { facts } = body;
  const ends: { flow: Flow; span: Span }[] = [];
  const results = parts.map(({ span, run }) => {
    body.flow = forkFlow(before);
    const result = run();
    body.facts = facts;
    ends.push({ flow: body.flow, span });
    return result;
  });
  body.flow = before;
  meet(body.report, before, ends);
  return results;
}

/** Checks a part that runs elsewhere, any number of times. If it aborts, the code around it does not. */
export function fenced<T>(body: Body, fence: Fence | null, run: () => T): T {
  const before = { flow: body.flow, fences: body.fences };
  if (fence !== null) {
    body.fences = [...body.fences, fence];
    body.flow = forkFlow(body.flow);
  }
  const aborted = body.flow.aborted;
  const result = run();
  body.flow.aborted = aborted;
  // Uses across the fence are already reported. Count them as used, so that they are not reported again.
  for (const [local, span] of body.flow.gone) before.flow.gone.set(local, span);
  body.flow = before.flow;
  body.fences = before.fences;
  return result;
}

/** Creates holes for type parameters, to be solved by inference. */
export function instantiate(body: Body, params: readonly TypeParam[], span: Span): readonly Type[] {
  extraObjects(params.length);
  return params.map((param) => {
    const hole = startHole(body, param.name, param.bound);
    body.holes.push({ hole, span });
    return hole;
  });
}

export function startHole({ names }: Body, name: string, bound: Kind): Hole {
  return { kind: "hole", name, bound, born: names.dependent?.variables ?? 0, depth: 0, solution: null };
}

/**
 * The type of an expression that never returns: any type that is expected there, but only one. The type `wrong` would agree with two
 * types at once and so make one the other, and it means that an error was reported and the term may be left out.
 */
export function neverType(body: Body, span: Span): Type {
  const hole = startHole(body, "this", anyKind);
  body.holes.push({ hole, span, isFree: true });
  return hole;
}

/** Ends the checking of a body: every hole must have a solution of the right kind. */
export function settleBody(body: Body): void {
  for (const { hole, span, isFree } of body.holes) {
    const type = resolve(hole);
    if (type.kind === "hole" && isFree) {
      type.solution = unit;
    } else if (type.kind === "hole") {
      // An earlier error may be the reason for unknown types.
      if (body.report.found.length > body.errorsBefore) {
        type.solution = wrong;
        continue;
      }
      body.report.error("open-type", span, `cannot tell what ${hole.name} is here`, {
        hint: "write the type with a let: `let x : T = …`",
      });
      type.solution = wrong;
    } else if (!kindFits(kindOf(type), hole.bound)) {
      const message = `${hole.name} must be ${kindNames[hole.bound]} here, and ${showType(type)} is ${kindNames[kindOf(type)]}`;
      body.report.error("wrong-kind", span, message);
    }
  }
  for (const { a, b, facts, report } of body.later) {
    if (body.report.found.length === body.errorsBefore && !unify(a, b, { facts, later: null })) report();
  }
  body.report.settle();
}
