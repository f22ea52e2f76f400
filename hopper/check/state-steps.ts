/** Checks the steps of tests that rules 3 add: invariants, expected events and upgrades. */
import { extraItems } from "../core/budget.ts";
import type { TestStep } from "../core/module.ts";
import type { Term } from "../core/term.ts";
import { base, substitute, wrong } from "../core/type.ts";
import type { TestStep as StepNode } from "../syntax/tree.ts";
import { type Body, bindLocal, check, closeScope } from "./body.ts";
import { checkFields } from "./call.ts";

type Node<K extends StepNode["kind"]> = Extract<StepNode, { kind: K }>;
/** Puts the test's `let`s around a term. */
type Close = (term: Term) => Term;

export function checkInvariant(body: Body, step: Node<"invariant">, close: Close): TestStep {
  const level = body.locals.length;
  body.form = "look";
  const befores = step.befores.map((expr) => ({ ...body.infer(body, expr, null), span: expr.span }));
  for (const [i, { type, span }] of befores.entries()) bindLocal(body, `before(${i + 1})`, type, span);
  const condition = close(check(body, step.condition, base("Bool")));
  closeScope(body, level);
  body.form = "pure";
  return { kind: "invariant", condition, befores: befores.map(({ term }) => close(term)), level, span: step.span };
}

export function checkEventStep(body: Body, step: Node<"event">, close: Close): readonly TestStep[] {
  const { name, span } = step;
  const home = step.module === null ? { names: body.names, hash: null } : body.names.modules.get(step.module.name);
  const found = home?.names.events.get(name.name);
  if (home === undefined || found === undefined) {
    const hint = "those of an imported module are written as money.Moved";
    body.report.error("unknown-event", name.span, `there is no event \`${name.name}\` here`, { hint });
    return [];
  }
  const all = found.event.fields;
  extraItems(2 * all.length * (step.fields.length + 1));
  const named = all.filter((field) => step.fields.some((one) => one.name.name === field.name));
  // Types may name fields that the step leaves out.
  const unknown = all.map(() => wrong);
  // With an unknown field, the message lists all that the event has.
  const declared = (named.length < step.fields.length ? all : named).map((field) => ({
    ...field,
    type: substitute(field.type, unknown),
  }));
  const terms = checkFields(body, declared, step.fields, name.name, span).map(close);
  const fields = all.map((field) => terms[named.indexOf(field)] ?? null);
  return [{ kind: "event", event: { hash: home.hash, index: found.index }, fields, span }];
}

export function checkUpgradeStep(body: Body, step: Node<"upgrade">, from: string | null, close: Close): TestStep {
  if (from === null) {
    const hint = "after the test's name, write `from` and the file of that version in quotes";
    body.report.error("no-version", step.span, "this test starts on no older version", { hint });
  }
  return { ...step, signers: step.signers.map((who) => close(check(body, who, base("Principal")))) };
}
