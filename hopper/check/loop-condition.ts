/** Checks the `while` of a loop. When it is false, the loop returns its accumulator as it is, and drops the remaining items. */
import { assetsIn } from "../core/assets-in.ts";
import { mayCopy } from "../core/kind.ts";
import type { Term } from "../core/term.ts";
import { base, kindOf, showType, type Type } from "../core/type.ts";
import type { Expr } from "../syntax/tree.ts";
import { type Body, check, fenced } from "./body.ts";

/** `wraps` put the loop's patterns in front of a term. They run for the condition, and again for the body. */
export function checkLoopCondition(body: Body, expr: Expr, item: Type, wraps: readonly ((rest: Term) => Term)[]): Term {
  const { report, facts } = body;
  report.whenKnown(item, () => {
    if (mayCopy(kindOf(item))) return;
    const hint = `a ${showType(item)} cannot be dropped: visit all items, without \`while\``;
    report.error("never-used", expr.span, "a loop that stops early would drop the remaining items", { hint });
  });
  let term = fenced(body, { level: body.locals.length, what: "condition" }, () => check(body, expr, base("Bool")));
  body.facts = facts;
  for (const wrap of wraps.toReversed()) {
    term = wrap(term);
    const [asset] = term.kind === "match" ? term.cases.flatMap(({ patterns }) => patterns.flatMap(assetsIn)) : [];
    if (asset === undefined) continue;
    const hint = "give the asset a name, and read its fields";
    report.error("used-in-loop", expr.span, `the pattern of a loop with \`while\` may not take a ${asset.name} apart`, {
      hint,
    });
  }
  return term;
}
