/** How many processors a node plans its threads for. */
import { availableProcessors } from "./available-processors.ts";

/** Each thread has its own code and heap: with this much for each processor, the threads of a flooded node fit. */
const bytesPerProcessor = 128 * 1024 * 1024;

/** Verifying takes less time than the busiest actor (docs/performance.md), so further threads would only take memory. */
export const verifierThreadsMax = 4;

/** Follows a container's limits of processor time and of memory. `bytesMax` is 0 without a limit. */
export function usableProcessors(
  processors: number = availableProcessors(),
  bytesMax: number = process.constrainedMemory(),
): number {
  return bytesMax === 0 ? processors : Math.max(1, Math.min(processors, Math.floor(bytesMax / bytesPerProcessor)));
}

/** The verifying threads of each of so many nodes, which share half of the processors. */
export function verifierThreads(nodes: number, processors: number = usableProcessors()): number {
  return Math.max(1, Math.min(verifierThreadsMax, Math.floor(processors / 2 / nodes)));
}
