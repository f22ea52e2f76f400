/** Counts latencies by the client's region. */
import type { Regions } from "../data/regions.ts";
import { createLatencyHistogram, type LatencyHistogram, mergeHistograms, recordMs } from "./hdr.ts";

/** In the order of the regions. */
export type RegionLatencies = readonly LatencyHistogram[];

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
