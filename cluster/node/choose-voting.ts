/** Chooses whether a node votes through the leader. Source: docs/internals/replication.md, Votes through the leader. */
import type { NodeConfig } from "../../config/node-config.ts";
import { sharedProcessors } from "../../config/shared-processors.ts";
import type { Place } from "./choose-layout.ts";

/** With fewer validators, the two further hops cost as much as the saved messages. */
const validatorsMin = 7;

/**
 * The number of validators from which on it does; 0 for never. The leader saves no work, so only nodes that share processors gain.
 */
export function chooseVoting(
  setting: NodeConfig["consensus"]["votesThroughLeader"],
  { nodes, processors }: Pick<Place, "nodes" | "processors">,
): number {
  if (setting === "always") return 1;
  return setting === "never" || sharedProcessors(nodes, processors) === undefined ? 0 : validatorsMin;
}
