/** Latencies by the client's region. A figure names its region in its metric, so it keeps the series and x of its measurement. */

import { regionMetrics } from "../data/metrics.ts";
import { type Regions, regionOf } from "../data/regions.ts";
import type { Figure } from "../data/series.ts";
import { percentileMs } from "../load/hdr.ts";
import type { Answer } from "../load/open-loop.ts";
import { createRegionLatencies, type RegionLatencies, recordOfKey } from "../load/region-latencies.ts";
import { leastLatencyMs, type Voters } from "./least-latency.ts";

/** Names the regions that these figures mark as having had the leader. */
export function leaderRegionIn(figures: readonly Figure[]): string {
  const prefix = regionMetrics("").leader;
  const marks = figures.filter(([metric]) => metric.startsWith(prefix));
  return marks.map(([metric]) => metric.slice(prefix.length)).join();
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
