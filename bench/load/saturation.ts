/** Decides whether a cluster has sustained a steady rate: it must answer nearly all of it, and soon enough. */
import type { Regions } from "../data/regions.ts";
import { type Steady, settledPart, type Tally } from "./generator.ts";

/** Where rounds are short, a rate saturates the cluster when less than this part of it is answered while it is offered ... */
const answeredPartMin = 0.95;
/** ... or when one command in a hundred waits longer. */
const usualP99MsMax = 1000;

/** A command waits for the batch before it and then for its own. The bound allows twice that. */
const roundsInBound = 4;
/** Up to this slowdown, as with 16 nodes on two processors, that many rounds of a loaded cluster fit in the usual bound. */
const usualSlowdownMax = 4;

/** `slowdown` is the `timeoutScale` of nodes that share processors. A command's five hops may each take half of the longest round trip. */
export function p99MsMaxIn(regions: Regions | undefined, slowdown = 1): number {
  const networkMs = regions === undefined ? 0 : 2.5 * Math.max(...regions.roundTripMs.flat());
  return usualP99MsMax * Math.max(1, slowdown / usualSlowdownMax) + networkMs;
}

/** A round's answers arrive together, so with long rounds, more of them can just miss the counted time. */
export function answeredPartMinOf(seconds: number, p99MsMax: number): number {
  const longerRoundMs = (p99MsMax - usualP99MsMax) / roundsInBound;
  return answeredPartMin / (1 + longerRoundMs / (1000 * seconds * (1 - settledPart)));
}

/** The time for which a rate is offered. With long rounds it is more than `asked`, so that answers flow before they are counted. */
export function offeredSeconds(asked: number, p99MsMax: number): number {
  return Math.max(asked, Math.floor((p99MsMax - usualP99MsMax) / 1000 / settledPart));
}

export function isSaturated(
  { commandsPerSecond, p99Ms, unanswered }: Omit<Tally, "busy">,
  { rate, seconds }: Steady,
  p99MsMax: number = usualP99MsMax,
): boolean {
  return commandsPerSecond < answeredPartMinOf(seconds, p99MsMax) * rate || p99Ms > p99MsMax || unanswered > 0;
}
