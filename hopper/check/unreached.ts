/** Reports cases of a match, and alternatives in them, that no value reaches. */
import type { Case, Span } from "../core/term.ts";
import type { Type } from "../core/type.ts";
import type { PlainCase } from "./alternatives.ts";
import { type Body, findLocal } from "./body.ts";
import { isReached } from "./coverage.ts";
import { namesBoundBy } from "./pattern.ts";

/** `cases` are the checked forms of `sources`. */
export function refuseUnreached(
  body: Body,
  sources: readonly PlainCase[],
  cases: readonly Case[],
  types: readonly Type[],
): void {
  // After any other error, a wrong pattern may stand for all values.
  if ((body.report.found.at(-1)?.code ?? "never-reached") !== "never-reached") return;
  const rows = cases.map(({ patterns }) => patterns);
  const reached = new Set<{ readonly span: Span }>();
  for (const [i, { node, chosen }] of sources.entries()) {
    if (isReached(rows.slice(0, i), rows[i] ?? [], types)) for (const one of [node, ...chosen]) reached.add(one);
  }
  for (const [i, { node, chosen }] of sources.entries()) {
    const unreached = [node, ...chosen].find((one) => !reached.has(one));
    if (unreached === undefined) continue;
    const message = `this ${unreached === node ? "case" : "alternative"} is never reached`;
    body.report.error("never-reached", unreached.span, message, { hint: adviceAfter(body, sources.slice(0, i)) });
    return;
  }
}

function adviceAfter(body: Body, before: readonly PlainCase[]): string {
  const names = namesBoundBy(before.flatMap(({ patterns }) => patterns)).map(({ name }) => name);
  const known = names.find((name) => findLocal(body, name) !== null);
  if (known === undefined) return "the patterns before it match all its values: remove it, or move it up";
  return `\`${known}\` in a pattern is a new variable that matches everything: compare with \`if … == ${known}\``;
}
