/** Recognizes latencies that are only lower bounds, since commands had no answer when the wait ended, and clients that sent late. */

import type { Spread, Summary } from "../../data/series.ts";
import { isLowerBound } from "../../load/lower-bound.ts";
import { shown } from "../../report/result-table.ts";

/** For the median of several runs, of which `unanswered` has the counts or shares. */
export function isMedianLowerBound({ median, max, runs }: Summary, unanswered: Spread | undefined): boolean {
  // Of an even number of runs, the median is the mean of two, and the greater one may be a bound.
  return isLowerBound(runs % 2 === 0 ? Math.min(max, 2 * median) : median, unanswered?.max ?? 0);
}

/** A latency's median, with the least and greatest run if they differ. */
export function shownLatency(latency: Summary | undefined, unanswered: Spread | undefined): string {
  if (latency === undefined) return "-";
  const { median, min, max } = latency;
  const marked = (ms: number, isBound: boolean): string => `${isBound ? "at least " : ""}${shown(ms)}`;
  const middle = marked(median, isMedianLowerBound(latency, unanswered));
  const greatest = marked(max, isLowerBound(max, unanswered?.max ?? 0));
  return min === max ? middle : `${middle} (${shown(min)} to ${greatest})`;
}

/** Timers are always a little late. That matters from half of the latency on, within these limits. */
const lateMs = { min: 10, max: 100 };

/** The reasons to doubt the figures of a rate; empty if there is none. All arguments are of the worst run. */
export function doubtsOf(unansweredPercent: number, lateP99Ms: number, p99Ms: number): string {
  const isLate = lateP99Ms >= Math.min(lateMs.max, Math.max(lateMs.min, p99Ms / 2));
  const share = unansweredPercent < 0.01 ? "under 0.01" : shown(unansweredPercent);
  return [
    ...(unansweredPercent > 0 ? [`${share} % unanswered`] : []),
    ...(isLate ? [`the client sent ${shown(lateP99Ms)} ms late`] : []),
  ].join("; ");
}
