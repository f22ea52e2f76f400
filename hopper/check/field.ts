/** Checks fields: reading a part that can be copied does not use up the whole. */

import { extraItems, extraStep } from "../core/budget.ts";
import { checkerRules } from "../core/checker-rules.ts";
import { mayCopy } from "../core/kind.ts";
import type { Span, Term } from "../core/term.ts";
import { kindOf, resolve, showType, substitute, type Type, wrong } from "../core/type.ts";
import { partOf } from "../core/value.ts";
import type { Access, Expr } from "../syntax/tree.ts";
import { type Body, branches, check, findLocal, type Typed } from "./body.ts";
import { type Local, look } from "./flow.ts";
import { isLiteral } from "./literal.ts";
import { justTerm, matchMaybe, maybeOf, nothingTerm } from "./maybe.ts";
import { namesFrom } from "./named.ts";
import { nearest } from "./names.ts";
import { observer } from "./observer.ts";
import { done, holdsAssets, inferTable } from "./table.ts";
import { valueIn } from "./values.ts";

/** A local, or a field of one, which can be read without using it up. */
function inferPath(body: Body, expr: Expr): { readonly typed: Typed; readonly root: Local } | null {
  if (expr.kind === "name") {
    const local = findLocal(body, expr.name);
    return local === null
      ? null
      : { typed: { term: { kind: "local", level: local.level }, type: local.type }, root: local };
  }
  if (expr.kind !== "field") return null;
  const of = inferPath(body, expr.of);
  if (of !== null) observer()?.typed?.(body, expr.of.span, of.typed);
  return of === null ? null : { typed: project(body, of.typed, expr), root: of.root };
}

export function inferField(body: Body, expr: Extract<Expr, { kind: "field" }>): Typed {
  const path = inferPath(body, expr);
  if (path !== null) {
    look(body.report, body.flow, body.fences, path.root, expr.span);
    requireCopy(body, path.typed.type, expr.span, expr.name.name);
    return path.typed;
  }
  const inRow = checkerRules() >= 3 ? inferRowField(body, expr) : null;
  if (inRow !== null) return inRow;
  // A field of an asset in a table can be read without changing the row.
  // The value after `or` is in no row, though, so the rest of it would be lost.
  const inTable = expr.of.kind === "get" && expr.of.absent?.kind !== "or";
  const of = expr.of.kind === "get" ? inferTable(body, expr.of, expr.name.name) : body.infer(body, expr.of, null);
  const found = project(body, of, expr);
  if (inTable) requireCopy(body, found.type, expr.span, expr.name.name);
  else {
    body.report.whenKnown(of.type, () => {
      if (mayCopy(kindOf(of.type))) return;
      const hint = "bind it with a let, then read its field";
      body.report.error("dropped", expr.span, `reading a field would drop the rest of this ${showType(of.type)}`, {
        hint,
      });
    });
  }
  return found;
}

/**
 * `get t[k].a.b or e`, where `e` stands for the field: no row of assets can be made up, and a literal is never a row with fields.
 * Also `find t[k].a.b`. Null for all other expressions.
 */
function inferRowField(body: Body, expr: Extract<Expr, { kind: "field" }>): Typed | null {
  const fields = [expr];
  let access = expr.of;
  for (; access.kind === "field"; access = access.of) fields.unshift(access);
  extraItems(fields.length);
  if (access.kind === "find") return inferFind(body, access, fields);
  if (access.kind !== "get") return null;
  const instead = access.absent?.kind === "or" ? access.absent.value : null;
  if (!holdsAssets(body, access) && (instead === null || !isConstant(instead))) return null;
  const row = inferTable(body, instead === null ? access : { ...access, absent: null }, fields[0]?.name.name);
  const { term, type } = fields.reduce((of, field) => project(body, of, field), row);
  requireCopy(body, type, expr.span, expr.name.name);
  if (instead === null) return { term, type };
  const [value = term] = branches(body, [
    { span: instead.span, run: () => check(body, instead, type) },
    { span: access.span, run: () => term },
  ]);
  return { term: withDefault(term, value), type };
}

/** `find t[k].a.b`: a Maybe of the field, or without fields of the row. */
export function inferFind(body: Body, access: Access, fields: readonly Extract<Expr, { kind: "field" }>[]): Typed {
  const row = inferTable(body, access, fields[0]?.name.name);
  const { term, type } = fields.reduce((of, field) => project(body, of, field), row);
  if (resolve(type).kind === "wrong") return { term, type };
  const last = fields.at(-1);
  if (last === undefined) return { term, type: maybeOf(type) };
  requireCopy(body, type, last.span, last.name.name);
  const ofValue = (path: Term, value: Term): Term =>
    path.kind === "field" ? { ...path, of: ofValue(path.of, value) } : value;
  const present = (value: Term): Term => justTerm(ofValue(term, value));
  return { term: matchMaybe(body, row.term, present, nothingTerm, last.span), type: maybeOf(type) };
}

function isConstant(expr: Expr): boolean {
  return isLiteral(expr) || (expr.kind === "name" && (expr.name === "true" || expr.name === "false"));
}

/** Tuples and records are alike at run time, so a tuple with the value in the field's place stands for the missing row. */
function withDefault(term: Term, value: Term): Term {
  if (term.kind === "get") return { ...term, absent: value };
  if (term.kind !== "field") return term;
  extraStep(term.index);
  const items = [...Array.from({ length: term.index }, () => done.term), value];
  return { ...term, of: withDefault(term.of, { kind: "tuple", items }) };
}

function requireCopy(body: Body, type: Type, span: Span, name: string): void {
  body.report.whenKnown(type, () => {
    if (mayCopy(kindOf(type))) return;
    const hint = "take the whole apart with a match or a let";
    body.report.error("field-held", span, `\`${name}\` is ${showType(type)}, which cannot be copied out`, { hint });
  });
}

function project(body: Body, of: Typed, expr: Extract<Expr, { kind: "field" }>): Typed {
  const type = resolve(of.type);
  if (type.kind === "wrong") return { term: of.term, type: wrong };
  const [only, another] = type.kind === "data" ? type.data.constructors : [];
  if (type.kind === "data" && only !== undefined && another === undefined) {
    extraItems(only.fields.length);
    const index = only.fields.findIndex((f) => f.name === expr.name.name);
    const field = only.fields[index];
    if (field !== undefined) {
      const term = { kind: "field", of: of.term, data: type.data, index } as const;
      if (body.names.dependent === null || !namesFrom(field.type, type.data.params.length))
        return { term, type: substitute(field.type, type.args) };
      const value = valueIn(body, of.term);
      const parts = only.fields.map((_, i) => partOf(value, only, i, only.fields.length));
      return { term, type: substitute(field.type, [...type.args, ...parts]) };
    }
    const near = nearest(
      expr.name.name,
      only.fields.map((f) => f.name ?? ""),
    );
    const hint = near === null ? `it has ${only.fields.map((f) => f.name).join(", ")}` : `did you mean ${near}?`;
    body.report.error("unknown-field", expr.name.span, `${type.data.name} has no field \`${expr.name.name}\``, {
      hint,
    });
  } else {
    body.report.error("no-fields", expr.name.span, `${showType(type)} has no field \`${expr.name.name}\``);
  }
  return { term: of.term, type: wrong };
}
