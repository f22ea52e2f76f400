/** The messages and signature checks that a batch costs all nodes together, by the nodes' own counters. */

import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { at } from "../data/at.ts";
import type { Figure } from "../data/series.ts";

type Reading = { readonly status: Pick<NodeStatus, "counters"> };

/**
 * Takes the readings of all nodes around a measurement. A figure is left out if a node lacks its counter, as one of another checkout
 * may, or if the load has no batches.
 */
export function batchCosts(before: readonly Reading[], after: readonly Reading[]): Figure[] {
  const growths = (actor: string, counter: string): number[] =>
    after.map(({ status }, node) => {
      const last = status.counters[actor]?.[counter] ?? Number.NaN;
      return last - (at(before, node).status.counters[actor]?.[counter] ?? 0);
    });
  const batches = Math.max(...growths("store", "segments"));
  const perBatch = (counter: string): number =>
    growths("receiver", counter).reduce((sum, count) => sum + count, 0) / batches;
  const figures: Figure[] = [
    // Counted on arrival, since a sender counts a broadcast once.
    ["messages between nodes per batch", "messages", perBatch("peer frames")],
    // With the clients' signatures. They cannot be subtracted, since a node checks some commands more than once.
    ["signatures checked per batch", "signatures", perBatch("signatures checked")],
  ];
  return figures.filter(([, , value]) => Number.isFinite(value));
}
