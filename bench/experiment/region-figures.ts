/** Latencies by the client's region. A figure names its region in its metric, so it keeps the series and x of its measurement. */

import { type Regions, regionOf } from "../data/regions.ts";
import { createLatencyHistogram, type LatencyHistogram, mergeHistograms, percentileMs, recordMs } from "../load/hdr.ts";
import type { Answer } from "../load/open-loop.ts";
import { leastLatencyMs, type Voters } from "./least-latency.ts";

/** In the order of the regions. */
export type RegionLatencies = readonly LatencyHistogram[];
export type Figure = readonly [metric: string, unit: string, value: number];

export function regionMetrics(region: string): Readonly<Record<"p50" | "p99" | "least" | "ratio" | "leader", string>> {
  return {
    p50: `p50 from ${region}`,
    p99: `p99 from ${region}`,
    least: `least possible from ${region}`,
    ratio: `p50 over the least from ${region}`,
    leader: `leader in ${region}`,
  };
}

/** Names the regions that these figures mark as having had the leader. */
export function leaderRegionIn(figures: readonly Figure[]): string {
  const prefix = regionMetrics("").leader;
  const marks = figures.filter(([metric]) => metric.startsWith(prefix));
  return marks.map(([metric]) => metric.slice(prefix.length)).join();
}

export function createRegionLatencies({ names }: Regions): RegionLatencies {
  return names.map(createLatencyHistogram);
}

export function recordOfKey(latencies: RegionLatencies, key: number, ms: number): void {
  const histogram = latencies[key % latencies.length];
  if (histogram !== undefined) recordMs(histogram, ms);
}

export function mergeRegionLatencies(all: readonly RegionLatencies[]): RegionLatencies {
  return (all[0] ?? []).map((_, region) => mergeHistograms(all.map((latencies) => latencies[region] ?? {})));
}

/** For an open loop that sends with one key in each region, while all nodes run. */
export function openLoopFigures(
  regions: Regions,
  answers: readonly Answer[],
  { rate, nodes, leader }: Omit<Voters, "running"> & { readonly rate: number },
): Figure[] {
  const latencies = createRegionLatencies(regions);
  for (const { dueMs, answeredMs } of answers)
    recordOfKey(latencies, Math.round((dueMs * rate) / 1000), answeredMs - dueMs);
  return regionFigures(regions, latencies, { nodes, running: [...Array(nodes).keys()], leaders: [leader] });
}

/** `leaders` are those seen during the measurement. The least latency is that under the best of them, and is missing without any. */
export function regionFigures(
  regions: Regions,
  latencies: RegionLatencies,
  { leaders, ...voters }: Omit<Voters, "leader"> & { readonly leaders: readonly number[] },
): Figure[] {
  const leading = new Set(leaders.map((leader) => regionOf(regions, leader)));
  const figures = [...leading].map((region): Figure => [regionMetrics(region).leader, "0 or 1", 1]);
  for (const [key, histogram] of latencies.entries()) {
    const p50Ms = percentileMs(histogram, 50);
    // No client in this region has sent anything.
    if (p50Ms === 0) continue;
    const metrics = regionMetrics(regionOf(regions, key));
    figures.push([metrics.p50, "ms", p50Ms], [metrics.p99, "ms", percentileMs(histogram, 99)]);
    const leastMs = Math.min(...leaders.map((leader) => leastLatencyMs(regions, { ...voters, leader }, key)));
    if (Number.isFinite(leastMs) && leastMs > 0)
      figures.push([metrics.least, "ms", leastMs], [metrics.ratio, "times", p50Ms / leastMs]);
  }
  return figures;
}
