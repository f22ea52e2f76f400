/** Finds the leader's bound on work that has limited a load, and says what helps. Source: docs/internals/batching.md, Long rounds. */
import { type WorkBound, workBounds } from "../../consensus/pacing/batching.ts";
import type { Observation } from "../data/journal.ts";
import { spreadOf } from "../data/series.ts";

const advice: Readonly<Record<WorkBound, string>> = {
  prices: "Followers count the gas that calls offer, not what they use. Offer less gas.",
  applier:
    "The leader expects its applier to be busy. Cheaper calls help, as do less gas on offer and free processors.",
  window: "Raise consensus.windowBatches, as with --set consensus.windowBatches=16.",
};

/** The bounds limit a load if they keep commands waiting for this part of the time. */
const heldShareMin = 0.5;

/** The bound that has held commands back longest, and the part of the time in which any has. */
export function findWorkBound(
  runs: readonly Observation[],
): { resource: WorkBound; share: number; advice: string } | undefined {
  const shareOf = (bound: WorkBound): number => spreadOf(runs.map(({ held }) => held[bound] ?? 0)).median;
  const share = workBounds.reduce((sum, bound) => sum + shareOf(bound), 0);
  if (share < heldShareMin) return undefined;
  const resource = workBounds.reduce((most, bound) => (shareOf(bound) > shareOf(most) ? bound : most));
  return { resource, share, advice: advice[resource] };
}
