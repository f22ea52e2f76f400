/** `juno bench against CHECKOUT`: the floods of `throughput --against CHECKOUT --other-client` on one size of cluster. */

import type { CommonFlags } from "../experiment/session.ts";
import type { ExtentFlags, WorkloadFlags } from "../load/load-flags.ts";
import type { Benchmark } from "./run-benchmark.ts";
import { type ThroughputFlags, throughputBenchmark } from "./throughput.ts";

export type AgainstFlags = CommonFlags & WorkloadFlags & ExtentFlags & { readonly nodes: number };

/** Its only picture is that of the ratios, which every comparison gets. */
export const againstBenchmark: Benchmark<ThroughputFlags> = {
  name: "against",
  headline: /^(throughput|CPU per command)/,
  measure: throughputBenchmark.measure,
  pictures: () => [],
};

export function comparisonFlags({ nodes, ...flags }: AgainstFlags, checkout: string): ThroughputFlags {
  return { ...flags, nodes: [nodes], against: checkout, otherClient: true };
}
