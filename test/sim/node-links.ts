/**
 * Each node's link, with a rate of its own in each direction. The node's connections to peers and clients share it. Their queues have
 * no limit: a real one holds 32 MiB.
 */
import type { Bulk } from "../../actors/sender/bulk.ts";
import { connectionsPerPeer } from "../../config/open-files.ts";
import { narrowLink, packetBytesMax, packetMs } from "./narrow-link.ts";
import type { Options } from "./options.ts";
import type { Random } from "./random.ts";
import type { Schedule } from "./schedule.ts";
import type { SimNode } from "./sim-node.ts";

/** Bits a second. */
export type Rates = { readonly up: number; readonly down: number };

export type NodeLinks = {
  /** By slot; infinite in a run without narrow links. */
  readonly rates: readonly Rates[];
  /** The slot of the node with one much slower direction. */
  readonly slowSlot: number | undefined;
  /** Calls `then` once a frame has passed the sender's uplink and the receiver's downlink, unless it expires or the sender crashes. */
  readonly betweenNodes: (from: number, to: number, bytes: number, then: () => void, bulk: Bulk | undefined) => void;
  /** The same for a client's connection. The client's own link has no limit. */
  readonly withClient: (slot: number, way: keyof Rates, connection: number, bytes: number, then: () => void) => void;
  /** The machine is gone, so its peers' TCP sends no more to it. */
  readonly unplug: (slot: number) => void;
  /** Ends all limits, and plugs all machines in. Returns when the packets that are under way will have passed. */
  readonly widen: () => number;
};

type Around = {
  readonly options: Options;
  readonly choose: Random;
  readonly schedule: Schedule;
  readonly nodes: readonly SimNode[];
};

/** How long so many bytes of one connection take on a link if all of the node's connections are busy. */
export function sharedMs({ nodes, clients, processes }: Options, bitsPerSecond: number, bytes: number): number {
  const connections = connectionsPerPeer * (nodes - 1) + clients * processes;
  return Math.ceil(bytes / packetBytesMax) * connections * packetMs(bitsPerSecond);
}

export function createNodeLinks({ options, choose, schedule, nodes }: Around): NodeLinks {
  const hasSlowNode = options.linkBitsPerSecond > 0 && options.slowLink !== "none";
  const slowSlot = hasSlowNode ? choose.between(0, options.nodes - 1) : undefined;
  const drawRate = (slot: number, way: keyof Rates): number => {
    if (options.linkBitsPerSecond === 0) return Number.POSITIVE_INFINITY;
    if (slot === slowSlot && way === options.slowLink) return options.linkBitsPerSecond / options.slowness;
    return options.linkBitsPerSecond * (1 + choose.next());
  };
  const rates = nodes.map(({ slot }) => ({ up: drawRate(slot, "up"), down: drawRate(slot, "down") }));
  let isNarrow = options.linkBitsPerSecond > 0;
  const links = rates.map(({ up, down }) => ({
    up: narrowLink(schedule, () => (isNarrow ? up : undefined)),
    down: narrowLink(schedule, () => (isNarrow ? down : undefined)),
  }));
  const unplugged = new Set<number>();
  return {
    rates,
    slowSlot,
    betweenNodes: (from, to, bytes, then, bulk) => {
      const life = nodes[from]?.life;
      const isWanted = (): boolean => nodes[from]?.life === life && !unplugged.has(to);
      const connectionWith = (other: number): number => 2 * other + (bulk === undefined ? 0 : 1);
      // TCP keeps the queue for a slow downlink at the sender. So frames expire there too, and are lost with their sender.
      const enter = (): void => links[to]?.down(connectionWith(from), bytes, then, bulk, isWanted);
      links[from]?.up(connectionWith(to), bytes, enter, bulk, isWanted);
    },
    withClient: (slot, way, connection, bytes, then) => {
      const life = nodes[slot]?.life;
      links[slot]?.[way](2 * nodes.length + connection, bytes, then, undefined, () => nodes[slot]?.life === life);
    },
    unplug: (slot) => void unplugged.add(slot),
    widen: () => {
      isNarrow = false;
      unplugged.clear();
      return schedule.now() + packetMs(Math.min(...rates.flatMap(({ up, down }) => [up, down])));
    },
  };
}
