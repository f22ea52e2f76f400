/** How much `juno bench cores` measures on a machine, and where a series ends. These rules measure nothing themselves. */

import { fullShare } from "../../report/findings.ts";
import { coreCounts } from "../../testbed/cpu-mask.ts";

/** The numbers of cores or of verifying threads, and the length of each measurement. */
export type Sizes = { readonly counts: readonly number[]; readonly seconds: number };

/** With more processors, one is kept for the validator's load generator. */
const sharedProcessorsMax = 4;
/** A count that is closer than this factor to the last one shows nothing new, and their labels would overlap. */
const lastStepMin = 1.25;
/** A node has fewer busy threads than this. */
const nodeCoresMax = 16;
/** Each needs a node of its own. With the demo's load, three verifying threads keep up with the busiest actor. */
const nodeThreadCounts = [1, 2, 4];
/** Anything shorter is announced as five minutes at most. */
const budgetSeconds = 330;
/** The shortest is one slice. */
const secondsChoices = [10, 6, 5, 4, 3, 2.5, 2, 1.5];
const countsMin = 5;

export function defaultCounts(cores: number): number[] {
  const last = cores > sharedProcessorsMax ? cores - 1 : cores;
  return coreCounts(last).filter((count) => count <= 4 || count === last || last / count >= lastStepMin);
}

/** Those of the ascending default counts that a single node can use. Without masks, they are verifying threads. */
export function nodeCounts(counts: readonly number[], hasMasks: boolean): number[] {
  if (!hasMasks) return nodeThreadCounts.filter((count) => count <= Math.max(...counts));
  const last = counts.find((count) => count >= nodeCoresMax) ?? Infinity;
  return counts.filter((count) => count <= last);
}

/** The longest measurements that fit in five minutes. If even the shortest do not, it leaves out counts, unless the user has named them. */
export function fittedSizes(counts: readonly number[], areGiven: boolean, estimate: (sizes: Sizes) => number): Sizes {
  const seconds = secondsChoices.find((choice) => estimate({ counts, seconds: choice }) < budgetSeconds);
  if (seconds !== undefined) return { counts, seconds };
  if (areGiven || counts.length <= countsMin) return { counts, seconds: Math.min(...secondsChoices) };
  return fittedSizes(thinned(counts), areGiven, estimate);
}

/** Leaves out the inner count whose neighbours are closest on a logarithmic axis; of several, the greatest. */
function thinned(counts: readonly number[]): number[] {
  const gaps = counts.map((_, i) => (counts[i + 1] ?? Infinity) / (counts[i - 1] ?? 0));
  return counts.toSpliced(gaps.lastIndexOf(Math.min(...gaps)), 1);
}

/** `ceiling` is the rate that a node's busiest sequential thread allows, and `busy` the share of a core that a generator's thread used. */
type Flooded = { readonly commandsPerSecond: number; readonly ceiling: number; readonly busy: number };

/**
 * The thread that ends a series at this count, because more cores cannot make it faster. The first count ends none: a speed-up needs two,
 * and a thread that fills the only core may hand work to others once there are more.
 */
export function endingThread(
  count: number,
  counts: readonly number[],
  { commandsPerSecond, ceiling, busy }: Flooded,
): "node" | "generator" | undefined {
  if (count === Math.min(...counts)) return undefined;
  if (commandsPerSecond >= fullShare * ceiling) return "node";
  return busy >= fullShare ? "generator" : undefined;
}
