/** A histogram of durations for Prometheus, whose bounds double: cheap enough for every write of a flooded node. */
import type { Durations } from "./node-status.ts";

export type Histogram = {
  readonly bounds: readonly number[];
  readonly counts: Float64Array;
  readonly sums: Float64Array;
  sum: number;
};

/** `classes` upper bounds, from `first` seconds on; one more class counts longer durations. */
export function createHistogram(first: number, classes: number): Histogram {
  const bounds = Array.from({ length: classes }, (_, i) => first * 2 ** i);
  return { bounds, counts: new Float64Array(classes + 1), sums: new Float64Array(classes + 1), sum: 0 };
}

/** Counts a duration, `times` times. */
export function observe(histogram: Histogram, ms: number, times = 1): void {
  const seconds = ms / 1000;
  const { bounds, counts, sums } = histogram;
  let at = 0;
  while (at < bounds.length && seconds > (bounds[at] ?? 0)) at++;
  counts[at] = (counts[at] ?? 0) + times;
  sums[at] = (sums[at] ?? 0) + times * seconds;
  histogram.sum += times * seconds;
}

export function durationsOf({ bounds, counts, sums, sum }: Histogram): Durations {
  return { bounds, counts: [...counts], sums: [...sums], sum };
}
