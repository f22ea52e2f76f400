/** Decides which nodes share a process under `--processes`, and says so. Source: docs/internals/architecture.md, Nodes that share a process. */
import type { NodeConfig } from "../../../config/node-config.ts";
import { usableProcessors } from "../../../config/processors.ts";
import { sharedProcessors } from "../../../config/shared-processors.ts";

/** The value of the flag. */
export type Processes = number | "auto";

export function processCount(asked: Processes, nodes: number, processors: number = usableProcessors()): number {
  return Math.min(nodes, asked === "auto" ? processors : asked);
}

/** Splits the nodes in their order. The sizes of the groups differ by one at most. */
export function processGroups<Node>(nodes: readonly Node[], processes: number = nodes.length): Node[][] {
  return [...Map.groupBy(nodes, (_, place) => Math.floor((place * processes) / nodes.length)).values()];
}

/** The `timeoutScale` that these nodes need. Nodes of one process use one processor, however many the machine has. */
export function timeoutScaleIn(
  nodes: number,
  processes: number = nodes,
  processors: number = usableProcessors(),
): number {
  return sharedProcessors(nodes, Math.min(processes, processors))?.timeoutScale ?? 1;
}

/** The factor for the launcher's waits: the `timeoutScale` that the nodes have, or that they need on this machine. */
export function launchScale(nodes: readonly Pick<NodeConfig, "consensus">[], processes?: number): number {
  return Math.max(
    timeoutScaleIn(nodes.length, processes),
    ...nodes.map(({ consensus }) => consensus.timeoutScale ?? 1),
  );
}

/** Such as `node0 to node31`, for neighbours in the cluster's order. */
export function groupName(names: readonly string[]): string {
  return names.length <= 2 ? names.join(" and ") : `${names[0]} to ${names.at(-1)}`;
}

export function groupsText(groups: readonly (readonly string[])[]): string {
  if (groups.every(({ length }) => length === 1)) return "Each node has a process of its own.";
  const where = groups.length === 1 ? "1 process" : `${groups.length} processes`;
  return `The nodes run in ${where}: ${groups.map(groupName).join("; ")}. Nodes of one process fail together, so use this only for experiments.`;
}

/** Undefined unless nodes crowd the processors, or lack the memory for a process each. */
export function processesAdvice(
  nodes: number,
  lacksMemory: boolean,
  processors: number = usableProcessors(),
): string | undefined {
  if (nodes <= 1 || (!lacksMemory && sharedProcessors(nodes, processors) === undefined)) return undefined;
  const flag = nodes > processors ? "--processes auto" : "--processes 1";
  return `With ${flag}, ${nodes} nodes share their processes: they start sooner, and need far less memory.`;
}
