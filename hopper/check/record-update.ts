/** `Invoice { ..old, state = Paid }`: takes `old` apart and builds a new record, so the rules for assets and privacy apply as usual. */
import { step } from "../core/budget.ts";
import { type Constructor, type Type, wrong } from "../core/type.ts";
import type { Expr, Pattern } from "../syntax/tree.ts";
import type { Body, Typed } from "./body.ts";

type RecordNode = Extract<Expr, { kind: "record" }>;

export function inferUpdate(body: Body, made: Constructor, record: RecordNode, old: Expr, want: Type | null): Typed {
  const { to, fields, span } = record;
  const labels = made.fields.flatMap(({ name }) => name ?? []);
  if (made.data.constructors.length > 1 || labels.length < made.fields.length) {
    const message = `\`..\` needs a type with one constructor and named fields, and ${made.data.name} is not one`;
    body.report.error("not-a-record", old.span, message, { hint: "take it apart with a match" });
    return { term: { kind: "tuple", items: [] }, type: wrong };
  }
  // A short text stands for all fields, and each is looked up among the others.
  step(labels.length * labels.length);
  const kept = labels
    .filter((label) => !fields.some(({ name }) => name.name === label))
    .map((label) => {
      // No program can write this name, so it hides no local.
      const local = { kind: "name", name: `..${label}`, span: old.span } as const;
      return { name: { name: label, span: old.span }, pattern: local, value: local, span: old.span };
    });
  const pattern: Pattern = { kind: "record", to, fields: kept, open: true, span: old.span };
  const statements = [{ kind: "let", pattern, type: null, value: old, span } as const];
  const result: Expr = { kind: "record", to, fields: [...kept, ...fields], span };
  return body.infer(body, { kind: "block", statements, result, span }, want);
}
