/** Decides whether this machine has the memory and the open files for a number of nodes, and how often it can afford to ask them. */
import { existsSync, readFileSync } from "node:fs";
import { totalmem } from "node:os";
import { flawOfOpenFiles, openFilesLimit } from "../../../config/open-files.ts";
import { usableProcessors } from "../../../config/processors.ts";
import { sharedProcessors } from "../../../config/shared-processors.ts";
import { showBytes } from "../../status/show-bytes.ts";

export type Capacity = { readonly memoryBytes: number; readonly openFiles: number };

/** The memory of a new node without the program's code, which all nodes share: after its start, and under a flood of the demo's transfers. */
const idleBytes = 64 * 2 ** 20;
const floodedBytes = 176 * 2 ** 20;
/** For each node, the launcher has three pipes, a log and a control socket. A node needs fewer files for each peer. */
const filesPerNode = 5;
const ownFiles = 40;

export function capacityHere(): Capacity {
  const limit = process.constrainedMemory() || Number.POSITIVE_INFINITY;
  return { memoryBytes: Math.min(limit, availableBytes()), openFiles: openFilesLimit() };
}

/** `process.availableMemory` counts cached files as used, in containers and on macOS, so it would refuse clusters that fit. */
function availableBytes(): number {
  const facts = existsSync("/proc/meminfo") ? readFileSync("/proc/meminfo", "utf8") : "";
  const bytesOf = (name: string): number => 1024 * Number(new RegExp(`^${name}: +(\\d+)`, "m").exec(facts)?.[1]);
  return bytesOf("MemAvailable") + bytesOf("SwapFree") || totalmem();
}

/** Why this many nodes cannot even start, with the fix; undefined if they can. */
export function flawOfCapacity(nodes: number, { memoryBytes, openFiles }: Capacity): string | undefined {
  const purpose = nodes === 1 ? "running a node" : `running ${nodes} nodes`;
  if (nodes * idleBytes <= memoryBytes) return flawOfOpenFiles(purpose, ownFiles + nodes * filesPerNode, openFiles);
  return `${purpose} needs at least ${showBytes(nodes * idleBytes)} of memory, but ${showBytes(memoryBytes)} is available; free some, or use fewer nodes`;
}

/** Undefined if the memory also suffices under load. */
export function memoryWarning(nodes: number, { memoryBytes }: Capacity): string | undefined {
  if (nodes * floodedBytes <= memoryBytes) return undefined;
  return `under load, this cluster needs about ${showBytes(nodes * floodedBytes)} of memory, but ${showBytes(memoryBytes)} is available`;
}

/** The factor for the launcher's waits. Many nodes take longer to start and to stop, and each status costs them processor time. */
export function waitScale(nodes: number): number {
  return sharedProcessors(nodes, usableProcessors())?.timeoutScale ?? 1;
}
