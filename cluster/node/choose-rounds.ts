/**
 * Chooses how a node votes and batches. A round of distant nodes mostly waits for the network, so they save hops and overlap rounds.
 * A round of many nodes on one machine mostly waits for processors, so they save messages and rounds.
 * Source: docs/internals/consensus.md, Votes through the leader; docs/internals/batching.md.
 *
 * Gain: votes through the leader halve the simulated latency of 16 nodes on two processors. The longer delay gives 64
 * nodes 0.56 times the median latency at 50 commands a second. Test: test/cluster/node/choose-rounds.test.ts
 */
import { isBatchDelayOpen, type NodeConfig } from "../../config/node-config.ts";
import { sharedProcessors } from "../../config/shared-processors.ts";
import type { Place } from "./choose-layout.ts";

type Machine = Pick<Place, "nodes" | "processors">;

/** With fewer validators, the two further hops cost as much as the saved messages. */
const validatorsMin = 7;

function isCrowded({ nodes, processors }: Machine): boolean {
  return sharedProcessors(nodes, processors) !== undefined;
}

/** The number of validators from which on a node votes through the leader; 0 for never. */
export function chooseVoting(setting: NodeConfig["consensus"]["votesThroughLeader"], machine: Machine): number {
  if (setting === "always") return 1;
  return setting === "never" || !isCrowded(machine) ? 0 : validatorsMin;
}

/** A round's processor time grows with the square of the nodes, since each checks a quorum's signatures. Measured on a Xeon at 2 GHz. */
const roundMsPerPair = 0.25;

/**
 * Unless the user has set it, the next batch waits for as long as a round keeps the processors busy. A round that takes longer waits for
 * disks or links, which batches can share. The delay grows no more than the timeouts, by which followers judge the leader.
 */
export function chooseBatchDelayMs(consensus: NodeConfig["consensus"], machine: Machine): number {
  const { batchDelayMs, timeoutScale = 1 } = consensus;
  if (!isBatchDelayOpen(consensus) || !isCrowded(machine)) return batchDelayMs;
  const roundMs = Math.round((roundMsPerPair * machine.nodes ** 2) / machine.processors);
  return Math.min(Math.max(batchDelayMs, roundMs), batchDelayMs * timeoutScale);
}
