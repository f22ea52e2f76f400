/** Finds the branches of a module that its tests never take. */
import type { CheckedModule } from "../check/checked-module.ts";
import { checkModule } from "../check/module.ts";
import { observingTypes } from "../check/observer.ts";
import type { Span, Term } from "../core/term.ts";
import type { LoadedModule } from "./load-modules.ts";

export type Branch = {
  readonly span: Span;
  /** Set if all that the branch does is to fault. */
  readonly fault: string | null;
  isTaken: boolean;
};

export type Coverage = {
  /** The module checked again, since only the checker knows where its terms are in the source. */
  readonly module: CheckedModule;
  readonly watch: (branch: Term) => () => void;
  readonly branches: readonly Branch[];
};

export function startCoverage({ text, module: { path, used, rules } }: LoadedModule): Coverage {
  const spans = new Map<Term, Span>();
  const checked = observingTypes(
    (_, span, { term }) => spans.set(term, span),
    () => checkModule(text, path, (name) => used.find((one) => one.path === name), rules),
  );
  if (!checked.ok) throw new Error("assert: a loaded module checks");
  const { module } = checked;
  // The default of a field is inside tuples that the source does not have.
  const spanOf = (term: Term | undefined): Span | undefined =>
    term && (spans.get(term) ?? (term.kind === "tuple" ? spanOf(term.items.at(-1)) : undefined));
  const branches: Branch[] = [];
  const byPlace = new Map<string, Branch>();
  const watch = (term: Term): (() => void) => {
    const fault = term.kind === "fail" ? term.fault : null;
    const span = term.kind === "fail" ? term.span : spanOf(term);
    // A `get` without `else` has no branch in the source.
    const isImplicit = fault === "Missing" && !text.slice(span?.start, span?.end).endsWith(fault);
    if (span === undefined || isImplicit || term === module.core.authority) return () => undefined;
    // A case has a copy of its body for each alternative.
    const place = `${span.start} ${span.end} ${fault}`;
    const branch = byPlace.get(place) ?? { span, fault, isTaken: false };
    if (!byPlace.has(place)) branches.push(branch);
    byPlace.set(place, branch);
    return () => {
      branch.isTaken = true;
    };
  };
  return { module, watch, branches };
}

/** In the order of the source, without those inside another one. */
export function untakenBranches(branches: readonly Branch[]): readonly Branch[] {
  const untaken = branches
    .filter(({ isTaken }) => !isTaken)
    .sort((a, b) => a.span.start - b.span.start || b.span.end - a.span.end);
  let end = 0;
  return untaken.filter(({ span, fault }) => {
    if (span.end <= end) return false;
    if (fault === null) end = span.end;
    return true;
  });
}
