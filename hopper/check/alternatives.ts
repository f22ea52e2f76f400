/** Turns a case with `A | B` into one case for each combination, so that each is checked like any other. */
import { extraStep } from "../core/budget.ts";
import type { CaseNode, Pattern } from "../syntax/tree.ts";
import type { Body } from "./body.ts";
import { namesBoundBy } from "./pattern.ts";

/** `chosen` are the alternatives that it was made of. */
type Choice<T> = { readonly made: T; readonly chosen: readonly Pattern[] };
export type PlainCase = {
  readonly node: CaseNode;
  readonly patterns: readonly Pattern[];
  readonly chosen: readonly Pattern[];
};

/** Checking a token once more takes about as long as this many steps. Nested alternatives multiply the work. */
const tokenSteps = 20;

export function plainCasesOf(body: Body, node: CaseNode): readonly PlainCase[] {
  if (!node.patterns.some(hasAlternatives)) return [{ node, patterns: node.patterns, chosen: [] }];
  const cases = combinations(node.patterns).map(({ made, chosen }) => ({ node, patterns: made, chosen }));
  extraStep(tokenSteps * node.tokens * cases.length);
  // Otherwise a name would mean a variable from outside in some alternatives.
  const names = cases.map(({ patterns }) =>
    namesBoundBy(patterns)
      .map(({ name }) => name)
      .sort((a, b) => (a < b ? -1 : 1))
      .join(),
  );
  if (new Set(names).size > 1) {
    const hint = "write `_` for the parts that the case does not use";
    body.report.error("other-names", node.span, "all alternatives of a case have to bind the same names", { hint });
  }
  return cases;
}

function hasAlternatives(pattern: Pattern): boolean {
  return pattern.kind === "either" || partsOf(pattern).some(hasAlternatives);
}

function choicesOf(pattern: Pattern): readonly Choice<Pattern>[] {
  if (pattern.kind !== "either")
    return combinations(partsOf(pattern)).map(({ made, chosen }) => ({ made: withParts(pattern, made), chosen }));
  return pattern.alternatives.flatMap((one) =>
    choicesOf(one).map(({ made, chosen }) => ({ made, chosen: [one, ...chosen] })),
  );
}

function combinations(patterns: readonly Pattern[]): readonly Choice<readonly Pattern[]>[] {
  let all: readonly Choice<readonly Pattern[]>[] = [{ made: [], chosen: [] }];
  for (const choices of patterns.map(choicesOf)) {
    all = all.flatMap((before) =>
      choices.map(({ made, chosen }) => {
        extraStep(tokenSteps + before.made.length + before.chosen.length + chosen.length);
        return { made: [...before.made, made], chosen: [...before.chosen, ...chosen] };
      }),
    );
  }
  return all;
}

function partsOf(pattern: Pattern): readonly Pattern[] {
  if (pattern.kind === "construct") return pattern.args;
  if (pattern.kind === "tuple") return pattern.items;
  if (pattern.kind === "list") return pattern.rest === null ? pattern.items : [...pattern.items, pattern.rest];
  if (pattern.kind !== "record") return [];
  return pattern.fields.map(({ name, pattern: part }) => part ?? { kind: "name", ...name });
}

function withParts(pattern: Pattern, parts: readonly Pattern[]): Pattern {
  if (pattern.kind === "construct") return { ...pattern, args: parts };
  if (pattern.kind === "tuple") return { ...pattern, items: parts };
  if (pattern.kind === "list")
    return { ...pattern, items: parts.slice(0, pattern.items.length), rest: parts[pattern.items.length] ?? null };
  if (pattern.kind !== "record") return pattern;
  return { ...pattern, fields: pattern.fields.map(({ name }, i) => ({ name, pattern: parts[i] ?? null })) };
}
