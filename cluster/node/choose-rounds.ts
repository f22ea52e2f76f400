/**
 * Chooses how a node votes and batches. A round of distant nodes mostly waits for the network, so they save hops and overlap rounds.
 * A round of many nodes on one machine mostly waits for processors, so they save messages and rounds.
 * Source: docs/internals/replication.md, Votes through the leader; docs/internals/batching.md.
 */
import { isBatchDelayOpen, type NodeConfig } from "../../config/node-config.ts";
import { sharedProcessors } from "../../config/shared-processors.ts";
import type { Place } from "./choose-layout.ts";

type Machine = Pick<Place, "nodes" | "processors">;

/** With fewer validators, the two further hops cost as much as the saved messages. */
const validatorsMin = 7;

/** How many times longer a round takes because nodes share processors; 1 if they have enough. */
function slowdownOf({ nodes, processors }: Machine): number {
  return sharedProcessors(nodes, processors)?.timeoutScale ?? 1;
}

/** The number of validators from which on a node votes through the leader; 0 for never. */
export function chooseVoting(setting: NodeConfig["consensus"]["votesThroughLeader"], machine: Machine): number {
  if (setting === "always") return 1;
  return setting === "never" || slowdownOf(machine) === 1 ? 0 : validatorsMin;
}

/** The default grows with a round, but never by more than the timeouts, by which followers judge the leader. */
export function chooseBatchDelayMs(consensus: NodeConfig["consensus"], machine: Machine): number {
  const { batchDelayMs, timeoutScale = 1 } = consensus;
  return isBatchDelayOpen(consensus) ? batchDelayMs * Math.min(slowdownOf(machine), timeoutScale) : batchDelayMs;
}
