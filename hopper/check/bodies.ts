/** Checks the bodies of functions, commands, tests, laws and migrations. */

import { extraStep } from "../core/budget.ts";
import { dataKind, mayCopy } from "../core/kind.ts";
import type {
  CoreCommand,
  CoreFunction,
  CoreLaw,
  CoreTest,
  Migration,
  Named,
  Sample,
  Table,
  TestStep,
} from "../core/module.ts";
import type { Ref, Term } from "../core/term.ts";
import { authData, base, kindOf, resolve, showType, substitute, type Type, wrong } from "../core/type.ts";
import type { Declaration, Expr, TestStep as StepNode } from "../syntax/tree.ts";
import { type Body, bindLocal, check, closeScope, settleBody, startBody } from "./body.ts";
import { checkWire, readParams } from "./declare.ts";
import { noEffects } from "./effects.ts";
import { inferExpr } from "./expr.ts";
import { checkNamed, open } from "./named.ts";
import { type FunctionEntry, type Names, nearest, qualifier } from "./names.ts";
import type { Reporter } from "./report.ts";
import { checkEventStep, checkInvariant, checkUpgradeStep } from "./state-steps.ts";
import { columnsOf } from "./table.ts";
import { bindAt, readType, startScope } from "./types.ts";
import { evidenceOf, unknownValue, valueIn, withoutValues } from "./values.ts";

type Node<K extends Declaration["kind"]> = Extract<Declaration, { kind: K }>;

export function checkFunction(
  names: Names,
  report: Reporter,
  node: Node<"function">,
  entry: FunctionEntry,
): CoreFunction {
  const { signature } = entry;
  const body = startBody(names, report, node.form, signature.typeParams, inferExpr);
  const given = bindParams(body, node.params, signature.params, bindErased(body));
  const term = check(body, node.body, substitute(signature.result, given));
  closeScope(body, 0);
  settleBody(body);
  const { name, form } = entry;
  return { name, form, isPublic: node.isPublic, signature, effects: noEffects, body: term, span: node.span };
}

/** Parameters in braces: types stay as they are, and values are known to types alone. */
function bindErased(body: Body): readonly Type[] {
  const { dependent } = body.names;
  const given: Type[] = [];
  if (dependent === null) return given;
  for (const [index, { name, bound, of }] of body.typeParams.entries()) {
    if (of === undefined) given.push({ kind: "param", index, name, bound });
    else {
      const type = substitute(of, given);
      const value = unknownValue(dependent, name, type);
      body.erased.push({ name, type, value });
      given.push(value);
    }
  }
  return given;
}

/** Returns what types of the signature name, which are `given` and the parameters. */
function bindParams(
  body: Body,
  nodes: Node<"function">["params"],
  params: readonly Named[],
  given: readonly Type[] = [],
): readonly Type[] {
  const all = [...given];
  for (const [i, param] of params.entries()) {
    const node = nodes[i];
    const span = node?.name?.span ?? node?.span ?? { start: 0, end: 0 };
    const { value } = bindLocal(body, param.name, substitute(param.type, all), span);
    if (body.names.dependent !== null) all.push(value);
  }
  return all;
}

export function checkCommand(names: Names, report: Reporter, node: Node<"command">): CoreCommand {
  const params = readParams(startScope(names, report), node.params);
  checkWire(report, node.params, params);
  const who = startBody(names, report, "pure", [], inferExpr);
  bindParams(who, node.params, params);
  const signer = node.signer === null ? null : check(who, node.signer, base("Principal"));
  settleBody(who);
  const body = startBody(names, report, "command", [], inferExpr);
  bindParams(body, node.params, params);
  if (node.signer !== null && signer !== null) {
    const by = evidenceOf(valueIn(body, signer));
    bindLocal(body, "auth", { kind: "data", data: authData, args: [] }, node.signer.span, by);
  }
  const { term, type } = inferExpr(body, node.body, null);
  closeScope(body, 0);
  settleBody(body);
  const result = resolve(type);
  if (kindOf(result) !== dataKind) {
    const details = mayCopy(kindOf(result)) ? {} : { hint: "put it into a table" };
    report.error("asset-result", node.body.span, `a command cannot hand out ${showType(result)}`, {
      expected: "Data",
      ...details,
    });
  }
  return {
    name: node.name.name,
    params,
    result: report.found.length > body.errorsBefore ? wrong : result,
    signer,
    effects: noEffects,
    body: term,
    span: node.span,
  };
}

export function checkLaw(names: Names, report: Reporter, node: Node<"law">): CoreLaw {
  const params = readParams(startScope(names, report), node.params);
  checkWire(report, node.params, params);
  const body = startBody(names, report, "pure", [], inferExpr);
  bindParams(body, node.params, params);
  const term = check(body, node.body, base("Bool"));
  settleBody(body);
  return { name: node.name.name, params, body: term, span: node.span };
}

export function checkMigration(names: Names, report: Reporter, node: Node<"migrate">): Migration {
  const found = names.tables.get(node.name.name);
  if (found === undefined)
    report.error("unknown-table", node.name.span, `there is no table \`${node.name.name}\` in this module`);
  const scope = startScope(names, report);
  const columns = found === undefined ? [] : columnsOf(found.table);
  for (const [i, { name, type }] of columns.entries()) bindAt(scope, name, type, i);
  const from = readType(scope, node.param.type);
  const body = startBody(names, report, "pure", [], inferExpr);
  const given = found === undefined ? [] : bindKey(body, found.table);
  bindLocal(body, node.param.name?.name ?? "_", substitute(from, given), node.param.span);
  const term = check(body, node.body, found === undefined ? wrong : substitute(found.table.value, given));
  closeScope(body, 0);
  settleBody(body);
  return { name: node.name.name, table: node.name.name, from, body: term, span: node.span };
}

/** The types of a row may name its key. */
function bindKey(body: Body, table: Table): readonly Type[] {
  const { dependent } = body.names;
  if (dependent === null) return [];
  const given: Type[] = [];
  for (const { name, type } of columnsOf(table)) {
    const value = unknownValue(dependent, name, type);
    body.erased.push({ name, type: substitute(type, given), value });
    given.push(value);
  }
  return given;
}

/** Checks the principal that may upgrade the module. It is known without arguments. */
export function checkAuthority(names: Names, report: Reporter, expr: Expr): Term {
  const body = startBody(names, report, "pure", [], inferExpr);
  const term = check(body, expr, base("Principal"));
  settleBody(body);
  return term;
}

/** Each step becomes a term of its own, with the preceding `let`s around it, so that it can run alone. */
export function checkTest(
  names: Names,
  report: Reporter,
  node: Node<"test">,
  commands: readonly CommandSignature[],
  isTest = false,
): CoreTest {
  const body: Body = { ...startBody(names, report, "pure", [], inferExpr), isTest };
  const samples: Sample[] = [];
  const hasInvariants = node.steps.some(({ kind }) => kind === "invariant");
  const lets: { readonly level: number; readonly value: Term }[] = [];
  const close = (term: Term): Term => {
    extraStep(2 * lets.length);
    return lets.reduceRight<Term>((inner, { level, value }) => ({ kind: "let", level, value, body: inner }), term);
  };
  const steps = node.steps.flatMap((step): readonly TestStep[] => {
    if (step.kind === "let") {
      const { term, type } = inferExpr(body, step.value, null);
      if (hasInvariants) samples.push({ term: close(term), type, span: step.name.span });
      lets.push({ level: bindLocal(body, step.name.name, type, step.name.span).level, value: term });
      return [];
    }
    if (step.kind === "check") {
      // Only a `check` may read tables: a `let` is evaluated again for each step that uses it.
      body.form = "look";
      const condition = close(check(body, step.condition, base("Bool")));
      body.form = "pure";
      return [{ kind: "check", condition, span: step.span }];
    }
    if (step.kind === "invariant") return [checkInvariant(body, step, close)];
    if (step.kind === "event") return checkEventStep(body, step, close);
    if (step.kind === "upgrade") return [checkUpgradeStep(body, step, node.from, close)];
    return checkCall(body, step, commands, close, hasInvariants ? samples : []);
  });
  closeScope(body, 0);
  settleBody(body);
  return { name: node.name.name, from: node.from, steps, samples, span: node.span };
}

function checkCall(
  body: Body,
  step: Extract<StepNode, { kind: "call" }>,
  commands: readonly CommandSignature[],
  close: (term: Term) => Term,
  samples: Sample[],
): readonly TestStep[] {
  const { call, expect, span } = step;
  const found = call.kind === "call" ? findCommand(body.names, call.to, commands) : undefined;
  if (call.kind !== "call" || found === undefined) {
    const known = [...body.names.commands.keys()];
    const near = call.kind === "call" && call.to.kind === "name" ? nearest(call.to.name, known) : null;
    const hint = near === null ? "those of an imported module are called as coin.issue(…)" : `did you mean ${near}?`;
    const message = "a call names a command of its module, or of one that it imports";
    body.report.error("unknown-command", call.span, message, { hint });
    return [];
  }
  const { command, ref } = found;
  if (call.args.length !== command.params.length) {
    const message = `${command.name} takes ${command.params.length} arguments, and here are ${call.args.length}`;
    body.report.error("wrong-count", call.span, message);
    return [];
  }
  const { types, holes } = open(body, command.params, []);
  const sample = (expr: Expr, type: Type, checked: Term = check(body, expr, type)): Term => {
    const term = close(checked);
    samples.push({ term, type, span: expr.span });
    return term;
  };
  const args = call.args.map((arg, i) => {
    const type = types[i] ?? wrong;
    return sample(arg, type, checkNamed(body, arg, type, holes[i]));
  });
  const signers = step.signers.map((who) => sample(who, base("Principal")));
  const time = step.time === null ? null : sample(step.time, base("Time"));
  // The values that the result's type names were known to the command alone.
  const result = body.names.dependent === null ? command.result : withoutValues(command.result);
  const value = expect.kind === "ok" && expect.value !== null ? close(check(body, expect.value, result)) : null;
  return [
    {
      kind: "call",
      command: ref,
      args,
      signers,
      time,
      expect: expect.kind === "ok" ? { kind: "ok", value } : { kind: "fault", name: expect.name.name },
      span,
    },
  ];
}

export type CommandSignature = Pick<CoreCommand, "name" | "params" | "result">;
type FoundCommand = { readonly command: CommandSignature; readonly ref: Ref };

function findCommand(names: Names, to: Expr, own: readonly CommandSignature[]): FoundCommand | undefined {
  if (to.kind === "name") {
    const index = names.commands.get(to.name)?.index ?? -1;
    const command = own[index];
    return command === undefined ? undefined : { command, ref: { hash: null, index } };
  }
  const from = qualifier(names, to);
  if (from === null) return undefined;
  const { hash, core } = from.module;
  const index = core.commands.findIndex(({ name }) => name === from.name);
  const command = core.commands[index];
  return command === undefined ? undefined : { command, ref: { hash, index } };
}
