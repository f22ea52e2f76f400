/** How many processors and how much memory a node, a client or an audit plans its threads for. */

import { totalmem } from "node:os";
import { availableProcessors } from "./available-processors.ts";
import { groupFolders, type ReadText, readText } from "./control-groups.ts";

/** Each thread has its own code and heap: with this much for each processor, the threads of a flooded node fit. */
const bytesPerProcessor = 128 * 1024 * 1024;

/** Verifying takes less than twice the busiest actor's time (docs/performance.md), so further threads would only take memory. */
export const verifierThreadsMax = 4;

/** The least limit of this process's control group and of those around it, which Node.js misses. Infinity without one. */
export function memoryLimit(read: ReadText = readText): number {
  const files = [
    ...groupFolders(1, "memory", read).map((folder) => `${folder}/memory.limit_in_bytes`),
    ...groupFolders(2, "memory", read).map((folder) => `${folder}/memory.max`),
  ];
  return Math.min(
    ...[process.constrainedMemory(), ...files.map((file) => Number(read(file)))].filter((bytes) => bytes > 0),
  );
}

/** Follows a container's limits of processor time and of memory. */
export function usableProcessors(processors: number = availableProcessors(), bytesMax: number = memoryLimit()): number {
  return Math.max(1, Math.min(processors, Math.floor(bytesMax / bytesPerProcessor)));
}

/** The memory of this machine, or its container's limit. */
export function usableBytes(): number {
  return Math.min(totalmem(), memoryLimit());
}

/** Signing is two thirds of a client's work, so its own thread cannot keep more threads busy. */
const signingThreadsMax = 3;

/** The threads on which a client signs large jobs: half of the processors that the nodes of its machine leave free. */
export function signingThreads(nodesHere: number, processors: number = usableProcessors()): number {
  return Math.max(0, Math.min(signingThreadsMax, Math.floor((processors - nodesHere) / 2)));
}

/** The verifying threads of each of so many nodes, which share half of the processors. */
export function verifierThreads(nodes: number, processors: number = usableProcessors()): number {
  return Math.max(1, Math.min(verifierThreadsMax, Math.floor(processors / 2 / nodes)));
}

/** With fewer processors, a node's other threads keep them all busy before the applier limits it. */
const processorsForAhead = 4;
/** Running a call takes about three times as long as checking its result, so further threads would wait for the applier. */
const aheadThreadsMax = 4;

/** The threads on which each of so many nodes runs calls ahead. */
export function aheadThreads(nodes: number, processors: number = usableProcessors()): number {
  const own = processors / nodes;
  return own < processorsForAhead ? 0 : Math.min(aheadThreadsMax, Math.floor(own / 2));
}

/** One thread reads and hashes the log for all of them, and each further one costs about 12 MiB and 9 GiB of address space. */
const auditThreadsMax = 8;

/** The threads on which an audit checks signatures. */
export function auditThreads(processors: number = usableProcessors()): number {
  return Math.min(auditThreadsMax, processors);
}
