/** The least latency of a command that the round trips allow, if computing and syncing took no time. */
import { faultyMax, quorumOf } from "../../wire/quorum.ts";
import { delayMsBetween, type Regions } from "../data/regions.ts";

/** `nodes` is the size of the cluster, and `running` has the ids of those that vote. */
export type Voters = { readonly nodes: number; readonly running: readonly number[]; readonly leader: number };

/** From the client with this key to the leader, the batch to all nodes, two rounds of votes among a quorum, and f+1 answers. */
export function leastLatencyMs(regions: Regions, { nodes, running, leader }: Voters, key: number): number {
  const hopMs = (from: number, to: number): number => (from === to ? 0 : delayMsBetween(regions, from, to));
  const untilHeard = (count: number, arrivalMs: (from: number) => number): number =>
    running.map(arrivalMs).sort((a, b) => a - b)[count - 1] ?? Infinity;
  const batchMs = (node: number): number => delayMsBetween(regions, key, leader) + hopMs(leader, node);
  // A certificate waits until the node has the batch.
  const certifiedMs = (node: number, votedMs: (from: number) => number): number =>
    Math.max(
      batchMs(node),
      untilHeard(quorumOf(nodes), (from) => votedMs(from) + hopMs(from, node)),
    );
  const lockedMs = new Map(running.map((node) => [node, certifiedMs(node, batchMs)]));
  const committedMs = (node: number): number => certifiedMs(node, (from) => lockedMs.get(from) ?? Infinity);
  return untilHeard(faultyMax(nodes) + 1, (node) => committedMs(node) + delayMsBetween(regions, key, node));
}
