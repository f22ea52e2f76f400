/** Chooses the layout of threads for a node whose configuration says `auto`. */

import { hostname, networkInterfaces } from "node:os";
import { isLoopback } from "../../config/http-address.ts";
import type { Layout } from "../../config/layouts.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { usableProcessors } from "../../config/processors.ts";
import { sharedProcessors } from "../../config/shared-processors.ts";
import { parseAddress } from "../../transport/address.ts";
import { hadLongCommands } from "../threads/long-commands.ts";
import { measureSyncMs } from "./sync-time.ts";

/** What the choice depends on. */
export type Place = {
  readonly processors: number;
  /** Nodes of the cluster on this machine, with this one. */
  readonly nodes: number;
  /** How long the disk takes to sync a small write. */
  readonly syncMs: () => number;
  /** Commands of this ledger took long before. */
  readonly longCommands: () => boolean;
};

/** From this number of processors for each node on, a node's six actors and its verifiers can run at the same time. A guess. */
const processorsForSpread = 8;
/**
 * With fewer processors for each node, one thread for its actors and those of the verifier keep them busy. With more, a flood gains from
 * a processor each for the protocol and the state machine.
 */
const processorsForPacked = 3;
/** A vote may wait for one sync of the disk: that is less than the clock's tick. */
const quickSyncMs = 2;

export function chooseLayout({ processors, nodes, syncMs, longCommands }: Place): Layout {
  if (processors / nodes >= processorsForSpread) return "spread";
  if (processors / nodes >= processorsForPacked || longCommands()) return "packed";
  return sharedProcessors(nodes, processors)?.layout ?? (syncMs() > quickSyncMs ? "packed" : "single");
}

/** The data folder must exist. */
export function placeOf({ node, peers }: Pick<NodeConfig, "node" | "peers">): Place {
  return {
    processors: usableProcessors(),
    nodes: 1 + peers.filter(({ url }) => isOnThisMachine(url)).length,
    syncMs: () => measureSyncMs(node.data, quickSyncMs),
    longCommands: () => hadLongCommands(node.data),
  };
}

function isOnThisMachine(url: string): boolean {
  const parsed = parseAddress(url);
  if (!parsed.ok) return false;
  const { address } = parsed;
  return address.scheme === "ipc" || isLoopback(address.host) || ownHosts().includes(address.host);
}

function ownHosts(): string[] {
  try {
    return [hostname(), ...Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address))];
  } catch {
    // A service's sandbox may forbid listing the interfaces.
    return [hostname()];
  }
}
