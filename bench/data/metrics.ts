/** The names of the figures that verbs write, and that reports and the conversion of old run files read. */
import type { Via } from "./axes.ts";

export const validatorSeries = "one validator";
/** The rate that the busiest sequential thread allows, at the end of a series. */
export const ceilingMetric = "estimated ceiling";

/** The time of all of a node's threads, divided by that of the busiest sequential one. */
export const usableCoresMetric = "usable cores";

export const victimMetric = "longest wait of the censored client";

export const waitMetric = "longest wait of a command";

export const seriesName = "open loop";
export const unansweredMetric = "unanswered share";
export const titles: Readonly<Record<Via, string>> = {
  library: "library",
  gateway: "gateway",
  keyed: "gateway with keys",
};

/** In the order of a command's path. The last one is what the others leave of the latency. */
export const stageNames = [
  // From when a command was due until the generator passed it to the library.
  "sent late",
  // At the leader, before and after the check of its signature.
  "waiting for a batch",
  // One stage: a write also waits for the sync before it, and a vote for its follower's disk, and the leader counts neither apart.
  "syncs and votes",
  "applying",
  // Signing, the way to the leader and back, checking signatures, and the waits between threads.
  "not attributed",
] as const;
export type Stage = (typeof stageNames)[number];
export const stageMetric = "median by stage";

export function regionMetrics(region: string): Readonly<Record<"p50" | "p99" | "least" | "ratio" | "leader", string>> {
  return {
    p50: `p50 from ${region}`,
    p99: `p99 from ${region}`,
    least: `least possible from ${region}`,
    ratio: `p50 over the least from ${region}`,
    leader: `leader in ${region}`,
  };
}

export const lengthMetric = "length of the flood";
