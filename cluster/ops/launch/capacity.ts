/** Decides whether this machine has the memory and the open files for a number of nodes, and how often it can afford to ask them. */

import { existsSync, readFileSync } from "node:fs";
import { totalmem } from "node:os";
import { connectionsPerPeer, flawOfOpenFiles, flawOfServiceFiles, openFilesLimit } from "../../../config/open-files.ts";
import { memoryLimit } from "../../../config/processors.ts";
import { showBytes } from "../../status/show-bytes.ts";

export type Capacity = { readonly memoryBytes: number; readonly openFiles: number };

/** The memory of a new node without the program's code, which all nodes share: after its start, and under a flood of the demo's transfers. */
const idleBytes = 64 * 2 ** 20;
const floodedBytes = 176 * 2 ** 20;
/** The same for each further node of a process. The first ones also enlarge the room for young objects. */
const sharingBytes = { idle: 4 * 2 ** 20, flooded: 24 * 2 ** 20 } as const;
/** For each node, the launcher has three pipes, a log and a control socket. A node needs fewer files for each peer. */
const filesPerNode = 5;
const ownFiles = 40;
/** A node in a shared process has connections to and from each peer, and these files: its store, its lock and its listeners. */
const filesOfNode = 16;
/** A gateway and a few programs. */
const usualClients = 4;

export function capacityHere(): Capacity {
  return { memoryBytes: Math.min(memoryLimit(), availableBytes()), openFiles: openFilesLimit() };
}

/** `process.availableMemory` counts cached files as used, in containers and on macOS, so it would refuse clusters that fit. */
function availableBytes(): number {
  const facts = existsSync("/proc/meminfo") ? readFileSync("/proc/meminfo", "utf8") : "";
  const bytesOf = (name: string): number => 1024 * Number(new RegExp(`^${name}: +(\\d+)`, "m").exec(facts)?.[1]);
  return bytesOf("MemAvailable") + bytesOf("SwapFree") || totalmem();
}

/** Why this many nodes cannot even start, with the fix; undefined if they can. */
export function flawOfCapacity(
  nodes: number,
  { memoryBytes, openFiles }: Capacity,
  processes: number = nodes,
): string | undefined {
  const purpose = nodes === 1 ? "running a node" : `running ${nodes} nodes`;
  const needed = processes * idleBytes + (nodes - processes) * sharingBytes.idle;
  if (needed > memoryBytes)
    return `${purpose} needs at least ${showBytes(needed)} of memory, but ${showBytes(memoryBytes)} is available; free some, or use fewer nodes`;
  return (
    flawOfServiceFiles(openFiles) ??
    flawOfOpenFiles(purpose, ownFiles + nodes * filesPerNode, "use fewer nodes", openFiles) ??
    flawOfSharedFiles(nodes, processes, usualClients, openFiles)
  );
}

/** The limit of open files applies to each process, so to all its nodes together. */
export function flawOfSharedFiles(
  nodes: number,
  processes: number,
  clients: number,
  openFiles: number = openFilesLimit(),
): string | undefined {
  if (processes >= nodes) return undefined;
  const sharing = Math.ceil(nodes / processes);
  const ofNode = 2 * connectionsPerPeer * (nodes - 1) + clients + filesOfNode;
  const fitting = Math.floor((openFiles - ownFiles) / ofNode);
  const remedy = fitting > 0 ? `use more --processes (at least ${Math.ceil(nodes / fitting)})` : "use fewer nodes";
  return flawOfOpenFiles(
    `running ${sharing} of ${nodes} nodes in one process`,
    ownFiles + sharing * ofNode,
    remedy,
    openFiles,
  );
}

/** Undefined if the memory also suffices under load. */
export function memoryWarning(nodes: number, { memoryBytes }: Capacity, processes: number = nodes): string | undefined {
  const needed = processes * floodedBytes + (nodes - processes) * sharingBytes.flooded;
  if (needed <= memoryBytes) return undefined;
  return `under load, this cluster needs about ${showBytes(needed)} of memory, but ${showBytes(memoryBytes)} is available`;
}
