/** High dynamic range histograms of latencies: three significant digits from a microsecond to ten minutes. */

/** Counts by microseconds. Plain data, so that it travels in the JSON of other machines. */
export type LatencyHistogram = Record<number, number>;

const highestUs = 600_000_000;
const significantBits = 11;

export function createLatencyHistogram(): LatencyHistogram {
  return {};
}

/** Records a latency, clamped to a microsecond and ten minutes. */
export function recordMs(histogram: LatencyHistogram, ms: number): void {
  const us = Math.min(highestUs, Math.max(1, Math.round(ms * 1000)));
  const dropped = Math.max(0, 32 - Math.clz32(us) - significantBits);
  const rounded = (us >> dropped) << dropped;
  histogram[rounded] = (histogram[rounded] ?? 0) + 1;
}

export function mergeHistograms(all: readonly LatencyHistogram[]): LatencyHistogram {
  const merged = createLatencyHistogram();
  for (const [us, count] of all.flatMap((one) => Object.entries(one)))
    merged[Number(us)] = (merged[Number(us)] ?? 0) + count;
  return merged;
}

/** In milliseconds; 100 gives the greatest, and an empty histogram gives 0. */
export function percentileMs(histogram: LatencyHistogram, percent: number): number {
  let left = (countOf(histogram) * percent) / 100;
  // Whole numbers as keys are listed in ascending order.
  for (const [us, count] of Object.entries(histogram)) {
    left -= count;
    if (left < 1e-6) return Number(us) / 1000;
  }
  return 0;
}

function countOf(histogram: LatencyHistogram): number {
  return Object.values(histogram).reduce((sum, count) => sum + count, 0);
}

/** The percentiles that benchmarks report. */
export const reportedPercentiles: readonly (readonly [name: string, percent: number])[] = [
  ["p50", 50],
  ["p90", 90],
  ["p99", 99],
  ["p99.9", 99.9],
  ["max", 100],
];

/** The whole curve of an HDR histogram: percentile and milliseconds, ascending. */
export function percentileCurve(histogram: LatencyHistogram): (readonly [percent: number, ms: number])[] {
  const halvings = Array.from({ length: Math.log2(1 + countOf(histogram)) + 1 }, (_, i) => 100 - 100 / 2 ** i);
  return [...halvings, 100].map((percent) => [percent, percentileMs(histogram, percent)] as const);
}
