/** Sets of log indexes, as lists of spans. */

/** Empty if `first` is above `last`. */
export type Span = { readonly first: number; readonly last: number };

/** The parts of `whole` that none of the spans covers, ascending. */
export function uncovered(whole: Span, spans: readonly Span[]): Span[] {
  const gaps: Span[] = [];
  let next = whole.first;
  for (const { first, last } of spans.toSorted((a, b) => a.first - b.first)) {
    if (first > last || first > whole.last) continue;
    if (first > next) gaps.push({ first: next, last: first - 1 });
    next = Math.max(next, last + 1);
  }
  return next > whole.last ? gaps : [...gaps, { first: next, last: whole.last }];
}

/** As in "entries 1 to 5, 9". */
export function spansText(spans: readonly Span[]): string {
  const parts = spans.map(({ first, last }) => (first === last ? `${first}` : `${first} to ${last}`));
  return `${/^\d+$/.test(parts.join()) ? "entry" : "entries"} ${parts.join(", ")}`;
}
