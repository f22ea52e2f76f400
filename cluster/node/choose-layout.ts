/**
 * Chooses the layout of threads for a node whose configuration says `auto`.
 *
 * With four nodes on two cores, `single` answers a lone command in 0.68 times the time of `packed`, and floods 5 to 8
 * % faster. But a slow disk or a long contract would delay its votes, and only `spread` can use many cores. No actor's
 * behaviour depends on the layout, so a cluster can mix them.
 */

import type { Layout } from "../../config/layouts.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { usableBytes, usableProcessors } from "../../config/processors.ts";
import { sharedProcessors, sharingClause } from "../../config/shared-processors.ts";
import { countOnThisMachine } from "../../config/this-machine.ts";
import { hadLongCommands } from "../threads/applier/long-commands.ts";
import { measureSyncMs } from "./sync-time.ts";

/** What the choice depends on. */
export type Place = {
  readonly processors: number;
  /** The memory of the machine or container. */
  readonly memoryBytes: number;
  /** Nodes of the cluster on this machine, with this one. */
  readonly nodes: number;
  /** How long the disk takes to sync a small write. */
  readonly syncMs: () => number;
  /** Commands of this ledger took long before. */
  readonly longCommands: () => boolean;
};

/** `reason` is a clause for the user, to follow "since". */
export type LayoutChoice = { readonly layout: Layout; readonly reason: string };

/** From this number of processors for each node on, a flood gains from actors that work at the same time. */
const processorsForSpread = 2;
/** A flooded node in `spread` takes about 500 MiB, since each thread has its own code and heap. The rest is for its state. */
export const mebibytesForSpread = 768;
/** A node that lacks the memory for `spread` still gains from three threads, if it has this many processors. */
const processorsForPacked = 3;
/** A vote may wait for one sync of the disk: that is less than the clock's tick. */
const quickSyncMs = 2;

export function chooseLayout({ processors, memoryBytes, nodes, syncMs, longCommands }: Place): LayoutChoice {
  const sharing = sharingClause(nodes, processors);
  const hasProcessors = processors / nodes >= processorsForSpread;
  if (hasProcessors && memoryBytes / nodes >= mebibytesForSpread * 2 ** 20)
    return { layout: "spread", reason: sharing };
  const shortage = hasProcessors ? `a node has less than ${mebibytesForSpread} MiB of memory` : sharing;
  if (processors / nodes >= processorsForPacked) return { layout: "packed", reason: shortage };
  if (longCommands()) return { layout: "packed", reason: `${shortage} and commands took long` };
  const layout = sharedProcessors(nodes, processors)?.layout ?? (syncMs() > quickSyncMs ? "packed" : "single");
  return { layout, reason: layout === "packed" ? `${shortage} and the disk is slow` : shortage };
}

/** The data folder must exist. */
export function layoutFor(config: Pick<NodeConfig, "node" | "peers" | "threads">, processNodes = 1): LayoutChoice {
  if (processNodes > 1) return { layout: "single", reason: "nodes share a process" };
  const { layout } = config.threads;
  return layout === "auto" ? chooseLayout(placeOf(config)) : { layout, reason: "a flag or setting asks for it" };
}

/** The data folder must exist. Nodes that share a process share one thread, so each process of `processNodes` uses one processor. */
export function placeOf({ node, peers }: Pick<NodeConfig, "node" | "peers">, processNodes = 1): Place {
  const nodes = 1 + countOnThisMachine(peers);
  const processes = processNodes > 1 ? Math.ceil(nodes / processNodes) : Number.POSITIVE_INFINITY;
  return {
    processors: Math.min(usableProcessors(), processes),
    memoryBytes: usableBytes(),
    nodes,
    syncMs: () => measureSyncMs(node.data, quickSyncMs),
    longCommands: () => hadLongCommands(node.data),
  };
}
