/**
 * Decides which gaps the nodes are expected to fill. Readers wait for those, and only the others are reported to the operator.
 *
 * Rule  a gap is expected until the nodes have shown otherwise, since a reader that gets 410 skips those entries forever
 */
import type { Span } from "../../../cluster/replica/spans.ts";

export type Delivery = {
  /** The gaps that no node offered when it was last asked; undefined before the first round. */
  refused: readonly Span[] | undefined;
  /** The gap that is being filled. That goes on past its end, up to the reports that its receipts need. */
  current: Span | undefined;
  advancedAt: number;
  readonly timeoutScale: number;
};

/** The gateway has the entries from `first` on, and those up to `fetched`. It waits for `missing` entries in between. */
export type Fetching = { readonly first: number; readonly fetched: number; readonly missing: number };

/** A node may offer entries and never send them. */
export const patienceMs = 60_000;

export function createDelivery(now: number, timeoutScale = 1): Delivery {
  return { refused: undefined, current: undefined, advancedAt: now, timeoutScale };
}

export function isRefused({ refused = [] }: Delivery, gap: Span): boolean {
  return refused.some(({ first, last }) => first <= gap.last && gap.first <= last);
}

/** Returns the gaps that need the operator, and the progress of the others. No node has the entries up to `origin`. */
export function splitGaps(
  delivery: Delivery,
  all: readonly Span[],
  origin: number,
  now: number,
): { readonly gaps: readonly Span[]; readonly history?: Fetching } {
  if (now - delivery.advancedAt > patienceMs * delivery.timeoutScale) return { gaps: all };
  const expected = all.filter((gap) => gap.last > origin && !isRefused(delivery, gap));
  const gaps = all.filter((gap) => !expected.includes(gap));
  const newest = expected.at(-1) ?? delivery.current;
  if (newest === undefined) return { gaps };
  const first = newest.last + 1;
  const missing = expected.reduce((sum, gap) => sum + gap.last - gap.first + 1, 0);
  return { gaps, history: { first, fetched: (expected[0]?.first ?? first) - 1, missing } };
}
