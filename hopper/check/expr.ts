/** Checks expressions: names, fields, branches, loops and functions. One pass finds the type, the uses and the core term. */

import { extraItems } from "../core/budget.ts";
import { checkerRules } from "../core/checker-rules.ts";
import type { Case, Span, Term } from "../core/term.ts";
import {
  authData,
  base,
  listData,
  listOf,
  maybeData,
  resolve,
  resultData,
  showType,
  type Type,
  unit,
  wrong,
} from "../core/type.ts";
import type { Binder, Expr } from "../syntax/tree.ts";
import { plainCasesOf } from "./alternatives.ts";
import {
  actElsewhere,
  type Body,
  bindLocal,
  branches,
  check,
  closeScope,
  fenced,
  findLocal,
  instantiate,
  neverType,
  type Typed,
} from "./body.ts";
import { inferCall, inferConstruct, inferRecord, nameFunction } from "./call.ts";
import { inferField, inferFind } from "./field.ts";
import { consume } from "./flow.ts";
import { readLiteral } from "./literal.ts";
import { checkLoopCondition } from "./loop-condition.ts";
import { inferOr } from "./maybe.ts";
import { findValue, nearest, qualifier } from "./names.ts";
import { observer } from "./observer.ts";
import { inferBinary, inferUnary } from "./operator.ts";
import { readPattern, refuseTwice, requireAll, takeApart } from "./pattern.ts";
import { inferScan } from "./scan.ts";
import { sharedType } from "./shared-type.ts";
import { inferBlock } from "./statement.ts";
import { inferTable } from "./table.ts";
import { unify } from "./unify.ts";
import { refuseUnreached } from "./unreached.ts";
import { assume, valueIn } from "./values.ts";

const nothing: Typed = { term: { kind: "tuple", items: [] }, type: wrong };

/**
 * Limits recursion, so that every walk over a term fits into 0.75 of Node's 984 KiB of stack, even if all code is interpreted. An
 * expression takes more than twice the stack of a statement, which is nested in the statements before it.
 */
const depthMax = 1000;
const expressionDepth = 2;

export function inferExpr(body: Body, expr: Expr, want: Type | null): Typed {
  if (body.depth >= depthMax) {
    const bounds = `${depthMax / expressionDepth} expressions or ${depthMax} statements`;
    if (!body.isTooDeep) body.report.error("too-deep", expr.span, `this lies in more than ${bounds}`);
    body.isTooDeep = true;
    return nothing;
  }
  body.depth += expressionDepth;
  const typed = inferForm(body, expr, want);
  body.depth -= expressionDepth;
  observer()?.typed?.(body, expr.span, typed);
  return typed;
}

function inferForm(body: Body, expr: Expr, want: Type | null): Typed {
  switch (expr.kind) {
    case "number":
    case "text":
    case "bytes":
    case "time": {
      const { literal, type } = readLiteral(body, expr, want);
      return { term: { kind: "literal", literal }, type };
    }
    case "name":
      return inferName(body, expr, want);
    case "field": {
      const isLocal = expr.of.kind === "name" && findLocal(body, expr.of.name) !== null;
      return isLocal || qualifier(body.names, expr) === null ? inferField(body, expr) : inferGlobal(body, expr, want);
    }
    case "call":
      return inferCall(body, expr, want);
    case "record":
      return inferRecord(body, expr, want);
    case "tuple": {
      const seen = want === null ? null : resolve(want);
      const wants = seen?.kind === "tuple" && seen.items.length === expr.items.length ? seen.items : [];
      const items = expr.items.map((item, i) => inferExact(body, item, wants[i] ?? null));
      return {
        term: { kind: "tuple", items: items.map((i) => i.term) },
        type: { kind: "tuple", items: items.map((i) => i.type) },
      };
    }
    case "list":
      return inferList(body, expr, want);
    case "binary":
      return inferBinary(body, expr, want);
    case "unary":
      return inferUnary(body, expr, want);
    case "lambda":
      return inferLambda(body, expr, want);
    case "block":
      return inferBlock(body, expr, want);
    case "match":
      return inferMatch(body, expr, want);
    case "if":
      return inferIf(body, expr, want);
    case "for":
      return inferFor(body, expr, want);
    case "take":
    case "get":
      return inferTable(body, expr);
    case "find":
      return inferFind(body, expr, []);
    case "scan":
      return inferScan(body, expr);
    case "or":
      return inferOr(body, expr, want);
    case "fail":
      body.flow.aborted = true;
      return { term: { kind: "fail", fault: expr.fault.name, span: expr.span }, type: neverType(body, expr.span) };
    case "else":
      return inferElse(body, expr, want);
    case "arrow":
      body.report.error("not-a-value", expr.span, "this is a type, not a value");
      return nothing;
    case "broken":
      return nothing;
  }
}

/** Returns the expected type if the part has it, widened if necessary, so that the parts of tuples and lists agree. */
function inferExact(body: Body, expr: Expr, want: Type | null): Typed {
  return want === null ? inferExpr(body, expr, null) : { term: check(body, expr, want), type: want };
}

function inferName(body: Body, expr: Extract<Expr, { kind: "name" }>, want: Type | null): Typed {
  const local = findLocal(body, expr.name);
  if (local !== null) {
    consume(body.report, body.flow, body.fences, local, expr.span);
    return { term: { kind: "local", level: local.level }, type: local.type };
  }
  if (body.erased.some((one) => one.name === expr.name)) {
    const hint = "take it as an argument in parentheses";
    body.report.error("erased", expr.span, `nothing holds \`${expr.name}\` at run time: only types name it`, { hint });
    return nothing;
  }
  if (expr.name === "true" || expr.name === "false") {
    return { term: { kind: "literal", literal: { type: "Bool", value: expr.name === "true" } }, type: base("Bool") };
  }
  if (expr.name === "now" || expr.name === "self" || expr.name === "selfAuth") {
    const isForTest = body.isTest === true && (expr.name === "self" || (expr.name === "now" && body.form === "look"));
    if (body.form !== "proc" && body.form !== "command" && !isForTest) {
      const details = body.form === "value" ? { hint: actElsewhere(body, "") } : {};
      body.report.error("not-pure", expr.span, `\`${expr.name}\` is known only to a proc or a command`, details);
    }
    if (expr.name === "selfAuth") return ownEvidence(expr.span);
    const type = base(expr.name === "now" ? "Time" : "Principal");
    return { term: { kind: "primitive", name: expr.name, args: [], span: expr.span }, type };
  }
  return inferGlobal(body, expr, want);
}

/** Evidence that this module acts. Only its own code can use what the module's principal owns, in any table. */
function ownEvidence(span: Span): Typed {
  const [made] = authData.constructors;
  if (made === undefined) throw new Error("assert: evidence has a constructor");
  const self: Term = { kind: "primitive", name: "selfAuth", args: [], span };
  return {
    term: { kind: "construct", constructor: made, args: [self] },
    type: { kind: "data", data: authData, args: [] },
  };
}

function inferGlobal(body: Body, expr: Extract<Expr, { kind: "name" | "field" }>, want: Type | null): Typed {
  const value = findValue(body.names, expr);
  if (value?.kind === "constructor") return inferConstruct(body, value.constructor, expr.span, [], want);
  if (value?.kind === "function") return nameFunction(body, value, expr.span, want);
  const name = expr.kind === "name" ? expr.name : expr.name.name;
  if (body.names.tables.has(name)) {
    body.report.error("table-value", expr.span, `\`${name}\` is a table`, {
      hint: `write get ${name}[…] or take ${name}[…]`,
    });
  } else if (name === "auth") {
    body.report.error("no-auth", expr.span, "`auth` is known only to a command that is `signed by` somebody");
  } else {
    const near = nearest(name, [...body.locals.map((l) => l.name), ...body.names.values.keys()]);
    body.report.error(
      "unknown-name",
      expr.span,
      `there is no \`${name}\` here`,
      near === null ? {} : { hint: `did you mean ${near}?` },
    );
  }
  return nothing;
}

function inferList(body: Body, expr: Extract<Expr, { kind: "list" }>, want: Type | null): Typed {
  const seen = want === null ? null : resolve(want);
  const given = seen?.kind === "data" && seen.data === listData ? seen.args[0] : undefined;
  let item = given ?? null;
  const items = expr.items.map((each) => {
    if (item !== null) return check(body, each, item);
    const first = inferExact(body, each, null);
    item = first.type;
    return first.term;
  });
  const [open = wrong] = item === null ? instantiate(body, listData.params, expr.span) : [];
  return { term: { kind: "list", items }, type: listOf(item ?? open) };
}

function inferLambda(body: Body, expr: Extract<Expr, { kind: "lambda" }>, want: Type | null): Typed {
  const seen = want === null ? null : resolve(want);
  const arrow = seen?.kind === "arrow" && seen.params.length === expr.params.length ? seen : null;
  const holes = expr.params.map((name) => ({ name: name.name, bound: 3 as const }));
  const params = arrow?.params ?? instantiate(body, holes, expr.span);
  const once = arrow?.once ?? false;
  // The result's type must not name an argument, which differs from call to call. So this hole is older than those.
  const unnamed =
    arrow !== null || body.names.dependent === null
      ? []
      : instantiate(body, [{ name: "its result", bound: 3 }], expr.span);
  const level = body.locals.length;
  extraItems(level);
  const around = body.locals.map(({ type }) => type);
  const { form } = body;
  // The caller may have other tables and other evidence, and a `fn` must not contain loops without an end.
  body.form = form === "fn" || form === "rec fn" ? form : "value";
  const typed = fenced(body, once ? null : { level, what: "closure" }, () => {
    expr.params.forEach((name, i) => {
      bindLocal(body, name.name, params[i] ?? wrong, name.span);
    });
    const wanted = arrow?.result ?? unnamed[0] ?? null;
    const inner = inferExact(body, expr.body, wanted);
    closeScope(body, level);
    return {
      term: { kind: "lambda", level, params, result: inner.type, around, body: inner.term } as const,
      type: { kind: "arrow", params, result: inner.type, once } as const,
    };
  });
  body.form = form;
  return typed;
}

function inferIf(body: Body, expr: Extract<Expr, { kind: "if" }>, want: Type | null): Typed {
  const condition = check(body, expr.condition, base("Bool"));
  const { no: otherwise } = expr;
  const type = sharedType(otherwise === null ? null : want);
  const runYes = (): Term => {
    assume(body, condition);
    return type.branch(body, expr.yes);
  };
  const [yes = nothing.term, no = nothing.term] = branches(body, [
    { span: expr.yes.span, run: runYes },
    { span: (otherwise ?? expr).span, run: () => (otherwise === null ? nothing.term : type.branch(body, otherwise)) },
  ]);
  const term: Term = { kind: "if", condition, yes, no };
  if (otherwise !== null || unify(type.found(), unit)) return { term, type: type.found() };
  const message = `an \`if\` without \`else\` has no value, and this is ${showType(type.found())}`;
  body.report.error("wrong-type", expr.yes.span, message, { expected: "()", hint: "add an `else`" });
  return { term, type: wrong };
}

function inferMatch(body: Body, expr: Extract<Expr, { kind: "match" }>, want: Type | null): Typed {
  const on = expr.on.map((each) => inferExpr(body, each, null));
  const type = sharedType(want);
  const values = on.map((each) => valueIn(body, each.term, each.type));
  const level = body.locals.length;
  const sources = expr.cases.flatMap((node) => plainCasesOf(body, node));
  const parts = sources.map(({ node, ...each }) => ({
    span: node.body.span,
    run: (): Case => {
      if (each.patterns.length !== on.length) {
        body.report.error(
          "wrong-count",
          node.span,
          `${on.length} values are matched, and here are ${each.patterns.length} patterns`,
        );
      }
      refuseTwice(body, each.patterns);
      const patterns = on.map(({ type: of }, i) => {
        const pattern = each.patterns[i];
        return pattern === undefined ? ({ kind: "any" } as const) : readPattern(body, pattern, of, values[i] ?? wrong);
      });
      const result = type.branch(body, node.body);
      closeScope(body, level);
      return { patterns, body: result };
    },
  }));
  const cases = branches(body, parts);
  const types = on.map((each) => each.type);
  requireAll(
    body,
    expr.span,
    cases.map((c) => c.patterns),
    types,
  );
  if (checkerRules() >= 4) refuseUnreached(body, sources, cases, types);
  return { term: { kind: "match", on: on.map((each) => each.term), cases, span: expr.span }, type: type.found() };
}

function inferFor(body: Body, expr: Extract<Expr, { kind: "for" }>, want: Type | null): Typed {
  const list = inferExpr(body, expr.list, null);
  const [item = wrong] = instantiate(body, listData.params, expr.list.span);
  if (!unify(list.type, listOf(item))) {
    body.report.error("wrong-type", expr.list.span, `a loop cannot visit ${showType(list.type)}`, {
      expected: "a list",
    });
  }
  const accumulator = expr.accumulator;
  const start = accumulator === null ? { term: nothing.term, type: unit } : inferExact(body, accumulator.start, want);
  const level = body.locals.length;
  return fenced(body, { level, what: "loop" }, () => {
    const { facts } = body;
    const binders = [expr.item, accumulator?.binder ?? { name: "_", span: expr.item.span }];
    const wraps = bindAll(body, binders, [item, start.type]);
    const stops = expr.condition && { condition: checkLoopCondition(body, expr.condition, item, wraps) };
    const inner = wraps.reduceRight((rest, wrap) => wrap(rest), check(body, expr.body, start.type));
    if (wraps.length > 0) body.facts = facts;
    closeScope(body, level);
    return {
      term: { kind: "for", level, list: list.term, start: start.term, ...stops, body: inner },
      type: start.type,
    };
  });
}

/** Each binder gets the next level. Patterns then take their values apart, which the returned functions put in front of a term. */
function bindAll(body: Body, binders: readonly Binder[], types: readonly Type[]): readonly ((rest: Term) => Term)[] {
  const locals = binders.map((one, i) => bindLocal(body, "kind" in one ? "_" : one.name, types[i] ?? wrong, one.span));
  return locals.flatMap((local, i) => {
    const pattern = binders[i];
    if (pattern === undefined || !("kind" in pattern)) return [];
    consume(body.report, body.flow, body.fences, local, pattern.span);
    const whole: Typed = { term: { kind: "local", level: local.level }, type: local.type };
    return takeApart(body, pattern, whole, local.value, pattern.span);
  });
}

/** `e else Fault`: the value inside Just or Ok. */
function inferElse(body: Body, expr: Extract<Expr, { kind: "else" }>, want: Type | null): Typed {
  const of = inferExpr(body, expr.of, want === null ? null : { kind: "data", data: maybeData, args: [want] });
  const type = resolve(of.type);
  const data = type.kind === "data" && (type.data === maybeData || type.data === resultData) ? type.data : null;
  if (type.kind !== "data" || data === null) {
    if (type.kind !== "wrong") {
      body.report.error(
        "wrong-type",
        expr.of.span,
        `\`else\` needs something that may be missing, and this is ${showType(type)}`,
        {
          expected: "a Maybe or a Result",
        },
      );
    }
    return nothing;
  }
  const good = data === maybeData ? data.constructors[1] : data.constructors[0];
  const bad = data === maybeData ? data.constructors[0] : data.constructors[1];
  if (good === undefined || bad === undefined) throw new Error("assert: Maybe and Result have two constructors");
  const level = body.locals.length;
  const cases: Case[] = [
    {
      patterns: [{ kind: "construct", constructor: good, fields: [{ kind: "bind", level }] }],
      body: { kind: "local", level },
    },
    { patterns: [{ kind: "any" }], body: { kind: "fail", fault: expr.fault.name, span: expr.span } },
  ];
  return { term: { kind: "match", on: [of.term], cases, span: expr.span }, type: type.args[0] ?? wrong };
}
