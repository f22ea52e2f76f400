/** Checks calls, constructors and records. */

import { extraItems } from "../core/budget.ts";
import { checkerRules } from "../core/checker-rules.ts";
import type { Named, Signature } from "../core/module.ts";
import { primitive as primitiveCallee } from "../core/normal.ts";
import type { Span, Term } from "../core/term.ts";
import {
  authData,
  type Constructor,
  type Hole,
  holdsAnywhere,
  isOpen,
  mapType,
  maybeData,
  resolve,
  showType,
  substitute,
  type Type,
  wrong,
} from "../core/type.ts";
import type { Expr, FieldNode } from "../syntax/tree.ts";
import { adviceOnMissingName } from "./advice-on-conversions.ts";
import { actElsewhere, type Body, findLocal, instantiate, type Typed } from "./body.ts";
import { checkNamed, namesFrom, open } from "./named.ts";
import { type FunctionEntry, findValue, nearest, qualifier } from "./names.ts";
import { observer } from "./observer.ts";
import { inferAbs, inferExtreme } from "./operator.ts";
import { refusePrivate } from "./pattern.ts";
import { inferUpdate } from "./record-update.ts";
import type { WrittenField } from "./report.ts";
import { badMap } from "./types.ts";
import { unify } from "./unify.ts";
import { valueIn } from "./values.ts";

/** Primitives that depend on the running command. */
const asksCommand: ReadonlySet<string> = new Set(["signer", "quorum", "evidence"]);

function makesEvidence({ primitive }: FunctionEntry): boolean {
  return primitive === "quorum" || primitive === "evidence";
}

export function inferCall(body: Body, expr: Extract<Expr, { kind: "call" }>, want: Type | null): Typed {
  // Here too, a local hides a module of the same name.
  const first = expr.to.kind === "field" ? expr.to.of : expr.to;
  const isLocal = first.kind === "name" && findLocal(body, first.name) !== null;
  const value = isLocal ? null : findValue(body.names, expr.to);
  if (value?.kind === "constructor") return inferConstruct(body, value.constructor, expr.span, expr.args, want);
  if (value?.kind === "function") return callFunction(body, value, expr, want);
  if (!isLocal && refuseCallee(body, expr)) return skipArguments(body, expr.args);
  const to = body.infer(body, expr.to, null);
  const type = resolve(to.type);
  if (type.kind !== "arrow") {
    if (type.kind !== "wrong")
      body.report.error("not-a-function", expr.to.span, `this is ${showType(type)}, not a function`);
    return skipArguments(body, expr.args);
  }
  const args = checkArguments(body, expr.args, type.params, expr.span, "this function");
  return { term: { kind: "apply", to: to.term, args, span: expr.span }, type: type.result };
}

/** Reports why a name cannot be called, if it belongs to something else. */
function refuseCallee(body: Body, expr: Extract<Expr, { kind: "call" }>): boolean {
  const { to } = expr;
  const name = to.kind === "name" ? to.name : (qualifier(body.names, to)?.name ?? null);
  if (name === null || name === "auth") return false;
  if (to.kind === "name" && body.names.commands.has(name)) {
    const hint = "move what both need into a proc";
    body.report.error("calls-command", to.span, `\`${name}\` is a command, and those are called from outside only`, {
      hint,
    });
    return true;
  }
  if (to.kind === "name" && ["now", "self", "selfAuth", "true", "false"].includes(name)) return false;
  const near = nearest(name, [...body.locals.map((l) => l.name), ...body.names.values.keys()]);
  const isField = to.kind === "field";
  const message = isField
    ? `\`${to.of.kind === "name" ? to.of.name : ""}\` lets no one call \`${name}\``
    : `there is no \`${name}\` here`;
  const details = isField
    ? { hint: "a module calls only the `pub fn`s and `pub proc`s of another one, never its commands" }
    : (adviceOnMissingName(name) ?? (near === null ? {} : { hint: `did you mean ${near}?` }));
  body.report.error("unknown-name", to.span, message, details);
  return true;
}

function skipArguments(body: Body, args: readonly Expr[]): Typed {
  for (const arg of args) body.infer(body, arg, null);
  return { term: { kind: "tuple", items: [] }, type: wrong };
}

function callFunction(
  body: Body,
  entry: FunctionEntry,
  expr: Extract<Expr, { kind: "call" }>,
  want: Type | null,
): Typed {
  refuseForm(body, entry, expr.span);
  const { signature, primitive, ref } = entry;
  const [left, right] = expr.args;
  if ((primitive === "min" || primitive === "max") && left && right && expr.args.length === 2)
    return inferExtreme(body, primitive, { left, right, span: expr.span }, want);
  if (primitive === "intAbs" && left && expr.args.length === 1 && checkerRules() >= 4)
    return inferAbs(body, left, expr.span);
  const types = instantiate(body, signature.typeParams, expr.span);
  const { types: params, given, holes } = open(body, signature.params, types, signature.result);
  const result = substitute(signature.result, given);
  if (want !== null && types.length > 0 && (holes.length === 0 || !isOpen(want))) unify(hinted(result, holes), want);
  const args = checkArguments(body, expr.args, params, expr.span, entry.name, holes);
  if (types.length > 0) {
    body.report.whenKnown(result, () => {
      if (holdsAnywhere(result, badMap) && !params.some((param) => holdsAnywhere(param, badMap)))
        body.report.error("bad-key", expr.span, "the keys of a map contain no functions");
    });
  }
  if (primitive === "digest") refuseFunctionsIn(body, params[0] ?? wrong, expr.span);
  const term: Term =
    primitive === null
      ? { kind: "call", ref, args, span: expr.span }
      : { kind: "primitive", name: primitive, args, span: expr.span };
  observer()?.inferred(body, term, types);
  if (makesEvidence(entry) && body.names.dependent !== null) return { term, type: evidenceType(body, entry, args) };
  return { term, type: result };
}

/** The bytes of a function change with every version of its module. One behind a type parameter is not seen, and is hashed by them. */
function refuseFunctionsIn({ report }: Body, type: Type, span: Span): void {
  report.whenKnown(type, () => {
    if (holdsAnywhere(type, (part) => part.kind === "arrow"))
      report.error("not-comparable", span, `${showType(type)} contains functions, so it has no digest`);
  });
}

/** The result without the values of arguments, which are not checked yet. No hole may get such a type, which agrees with all. */
function hinted(result: Type, holes: readonly Hole[]): Type {
  return holes.length === 0 ? result : mapType(result, (t) => (holes.some((hole) => hole === t) ? wrong : null));
}

/** `quorum(k, ps)` is evidence of `atLeast(k, ps)`, and `evidence(p)` of `p`. */
function evidenceType(body: Body, { primitive }: FunctionEntry, args: readonly Term[]): Type {
  const values = args.map((arg) => valueIn(body, arg));
  const who: Type =
    primitive === "quorum"
      ? { kind: "result", of: primitiveCallee("principalAtLeast"), args: values }
      : (values[0] ?? wrong);
  return { kind: "data", data: maybeData, args: [{ kind: "data", data: authData, args: [who] }] };
}

function refuseForm(body: Body, entry: FunctionEntry, span: Span): void {
  const mayAct = body.form === "proc" || body.form === "command";
  if (entry.form === "proc" && !mayAct && body.form !== "look") {
    const hint = actElsewhere(body, "make the caller a proc");
    body.report.error("not-pure", span, `\`${entry.name}\` is a proc, and only a proc or a command may call it`, {
      hint,
    });
  } else if (makesEvidence(entry) && body.form !== "command") {
    // If procs could create evidence, any module that a command calls could use everything that its signers own together.
    const hint = actElsewhere(body, "take it as a parameter, `by : Auth`");
    const details = body.form === "pure" || body.form === "look" ? {} : { hint };
    body.report.error("no-auth", span, `\`${entry.name}\` makes evidence, and only a command may`, details);
  } else if (
    entry.primitive !== null &&
    asksCommand.has(entry.primitive) &&
    !mayAct &&
    !(body.isTest && body.form === "look")
  ) {
    const details = body.form === "value" ? { hint: actElsewhere(body, "") } : {};
    body.report.error("not-pure", span, `\`${entry.name}\` is known only to a proc or a command`, details);
  } else if (entry.form === "rec fn" && body.form === "fn") {
    const hint = "make the caller a `rec fn` too";
    body.report.error("may-loop", span, `\`${entry.name}\` may loop, and a \`fn\` always ends`, { hint });
  }
}

/** A function's name used as a value. */
export function nameFunction(body: Body, entry: FunctionEntry, span: Span, want: Type | null): Typed {
  if (entry.form === "proc" || (entry.primitive !== null && asksCommand.has(entry.primitive))) {
    const hint = entry.form === "proc" ? "call it here, or write a function around it" : "call it before, with a let";
    body.report.error("proc-value", span, `\`${entry.name}\` acts on tables or signers, so it is no value`, { hint });
  }
  if (entry.form === "rec fn") refuseForm(body, entry, span);
  const { signature } = entry;
  const types = instantiate(body, signature.typeParams, span);
  const params = signature.params.map((p) => substitute(p.type, types));
  const result = substitute(signature.result, types);
  if (body.names.dependent !== null && isNamedIn(signature, types.length)) {
    const hint = "write a function around it: `(x) => …`";
    const message = `the types of \`${entry.name}\` name its arguments, so it is no value`;
    body.report.error("names-arguments", span, message, { hint });
    return { term: { kind: "tuple", items: [] }, type: wrong };
  }
  const type: Type = { kind: "arrow", params, result, once: false };
  if (want !== null) unify(type, want);
  const { primitive, ref } = entry;
  if (primitive === null && types.length === 0) return { term: { kind: "function", ref }, type };
  // A primitive has no code and generic code has no types, so the value is a function that calls it.
  const level = body.locals.length;
  extraItems(level + 8 * params.length);
  const around = body.locals.map((local) => local.type);
  const args = params.map((_, i): Term => ({ kind: "local", level: level + i }));
  const inner: Term =
    primitive === null ? { kind: "call", ref, args, span } : { kind: "primitive", name: primitive, args, span };
  observer()?.inferred(body, inner, types);
  return { term: { kind: "lambda", level, params, result, around, body: inner }, type };
}

/** True if types of the signature name its arguments, as those of function values cannot. */
function isNamedIn({ params, result }: Signature, from: number): boolean {
  return namesFrom(result, from) || params.some(({ type }) => namesFrom(type, from));
}

function checkArguments(
  body: Body,
  args: readonly Expr[],
  params: readonly Type[],
  span: Span,
  name: string,
  holes: readonly Hole[] = [],
): readonly Term[] {
  if (args.length !== params.length) {
    const expected = params.length === 0 ? "none" : `(${params.map(showType).join(", ")})`;
    const count = params.length === 1 ? "1 argument" : `${params.length} arguments`;
    body.report.error("wrong-count", span, `${name} takes ${count}, and here are ${args.length}`, { expected });
    for (const arg of args) body.infer(body, arg, null);
    return [];
  }
  return args.map((arg, i) => {
    return checkNamed(body, arg, params[i] ?? wrong, holes[i]);
  });
}

/** Checks the fields of a constructor by position. */
export function inferConstruct(
  body: Body,
  made: Constructor,
  span: Span,
  args: readonly Expr[],
  want: Type | null,
): Typed {
  const { fields, holes, type } = startConstruct(body, made, span, want);
  const terms = checkArguments(body, args, fields, span, made.name, holes);
  return { term: { kind: "construct", constructor: made, args: terms }, type };
}

function startConstruct(
  body: Body,
  made: Constructor,
  span: Span,
  want: Type | null,
): { readonly type: Type; readonly fields: readonly Type[]; readonly holes: readonly Hole[] } {
  refusePrivate(body, made, span, "made");
  const types = instantiate(body, made.data.params, span);
  const type: Type = { kind: "data", data: made.data, args: types };
  if (want !== null && types.length > 0) unify(type, want);
  const { types: fields, holes } = open(body, named(made), types);
  return { type, fields, holes };
}

function named({ fields }: Constructor): readonly Named[] {
  return fields.map(({ name, type }) => ({ name: name ?? "_", type }));
}

export function inferRecord(body: Body, expr: Extract<Expr, { kind: "record" }>, want: Type | null): Typed {
  const value = findValue(body.names, expr.to);
  if (value?.kind !== "constructor") {
    const name = expr.to.kind === "name" ? expr.to.name : "this";
    body.report.error("unknown-constructor", expr.to.span, `there is no constructor \`${name}\``);
    return { term: { kind: "tuple", items: [] }, type: wrong };
  }
  const made = value.constructor;
  if (expr.old !== undefined) return inferUpdate(body, made, expr, expr.old, want);
  const { fields, holes, type } = startConstruct(body, made, expr.span, want);
  const declared = made.fields.map((field, i) => ({ name: field.name ?? "", type: fields[i] ?? wrong }));
  const args = checkFields(body, declared, expr.fields, made.name, expr.span, holes);
  return { term: { kind: "construct", constructor: made, args }, type };
}

/** Checks named fields, in the order of their declaration. */
export function checkFields(
  body: Body,
  declared: readonly { readonly name: string; readonly type: Type }[],
  given: readonly FieldNode[],
  owner: string,
  span: Span,
  holes: readonly Hole[] = [],
): readonly Term[] {
  extraItems(given.length * (given.length + 2 * declared.length));
  for (const [i, { name }] of given.entries()) {
    if (!declared.some((d) => d.name === name.name)) {
      const near = nearest(
        name.name,
        declared.map((d) => d.name),
      );
      const hint = near === null ? `it has ${declared.map((d) => d.name).join(", ")}` : `did you mean ${near}?`;
      body.report.error("unknown-field", name.span, `${owner} has no field \`${name.name}\``, { hint });
    } else if (given.findIndex((g) => g.name.name === name.name) !== i) {
      body.report.error("field-twice", name.span, `the field \`${name.name}\` is given twice`);
    }
  }
  const fields: WrittenField[] = [];
  for (const [i, { name, type }] of declared.entries()) {
    const field = given.find((g) => g.name.name === name);
    if (field === undefined) {
      body.report.error("missing-field", span, `the field \`${name}\` of ${owner} is left out`, {
        expected: showType(type),
      });
      continue;
    }
    const term = checkNamed(body, field.value ?? { kind: "name", name, span: field.name.span }, type, holes[i]);
    fields.push({ name, span: field.name.span, term });
  }
  if (fields.some(({ name }, i) => name !== given[i]?.name.name)) body.report.reordered.push(fields);
  return fields.map(({ term }) => term);
}
