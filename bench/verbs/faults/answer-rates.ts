/** Rates of answers under a fault, from running totals over time. */
import { at } from "../../data/at.ts";

export type Total = { readonly atMs: number; readonly answered: number };

export const windowMs = 5000;

/** Answers a second. `totals` ascend in time; values between two of them are interpolated. */
export function rateBetween(totals: readonly Total[], fromMs: number, toMs: number): number {
  return (1000 * (answeredAt(totals, toMs) - answeredAt(totals, fromMs))) / (toMs - fromMs);
}

/** The lowest rate in any `windowMs` of this span, or the rate of a shorter span. */
export function worstRate(totals: readonly Total[], fromMs: number, toMs: number): number {
  const lengthMs = Math.min(windowMs, toMs - fromMs);
  // The lowest window begins or ends at a total, or at an end of the span.
  const inner = totals
    .flatMap(({ atMs }) => [atMs, atMs - lengthMs])
    .filter((ms) => ms > fromMs && ms + lengthMs < toMs);
  return [fromMs, toMs - lengthMs, ...inner].reduce(
    (worst, startMs) => Math.min(worst, rateBetween(totals, startMs, startMs + lengthMs)),
    Number.POSITIVE_INFINITY,
  );
}

/**
 * The rate of a whole flood without its first and last `edgeMs`, or quarter if that is less. Over long round trips, its start and the wait
 * for its last answers would lower the rate by a fifth. Undefined if all answers came between two totals.
 */
export function steadyRate(totals: readonly Total[], edgeMs: number): number | undefined {
  const growing = totals.filter(({ answered }, place) => place > 0 && answered > at(totals, place - 1).answered);
  if (growing.length < 2) return undefined;
  const firstMs = at(growing, 0).atMs;
  const lastMs = at(growing, growing.length - 1).atMs;
  const cutMs = Math.min(edgeMs, (lastMs - firstMs) / 4);
  // Between two rare bursts, the middle may have no answer.
  return rateBetween(totals, firstMs + cutMs, lastMs - cutMs) || undefined;
}

function answeredAt(totals: readonly Total[], ms: number): number {
  const next = totals.findIndex(({ atMs }) => atMs >= ms);
  if (next <= 0) return totals.at(next)?.answered ?? 0;
  const before = at(totals, next - 1);
  const after = at(totals, next);
  return before.answered + ((after.answered - before.answered) * (ms - before.atMs)) / (after.atMs - before.atMs);
}
