/** The faults of members that flood the nodes: starts the noise, and proves by the nodes' counters that it arrived. */

import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { unlessAborted } from "../../pools/unless-aborted.ts";
import { at } from "../data/at.ts";
import { countText, timeText } from "../report/story-words.ts";
import { freshStatuses } from "../testbed/fresh-statuses.ts";
import { connectSpareClient } from "../testbed/spare-client.ts";
import { noiseBatchCount, prepareLargeResult } from "./client-faults.ts";
import { type FaultReport, notHappened, type RunningFault, type Scene, type Stage } from "./fault.ts";
import { noEvidenceLine } from "./stored-evidence.ts";

export async function noisyValidator(scene: Scene): Promise<RunningFault> {
  const { cluster, program, follower } = scene;
  await program((calls) => calls.startValidatorNoise(at(cluster.layout.nodes, follower.id).config, follower.term));
  const beganAt = performance.now();
  const end: RunningFault["end"] = async () => {
    const sent = await program((calls) => calls.sentBy("validator"));
    const time = timeText(performance.now() - beganAt);
    await program((calls) => calls.stop());
    const surplus = await growthOf(scene, ({ counters }) => counters.receiver?.["messages put off"]);
    // Honest peers exceed their ration too, but only by a few messages.
    if (surplus < noiseBatchCount) throw notHappened(`the nodes counted only ${surplus} surplus messages`);
    const served = await growthOf(scene, ({ counters }) => counters.log?.["chunks served"]);
    const lines = [
      `In ${time}, the follower ${follower.name} sent ${countText(sent)} useless messages to its peers together: signed timeouts, votes and requests for old entries.`,
      `Meanwhile the nodes set ${countText(surplus)} messages aside without checking their signatures, and answered ${countText(served)} requests for entries.`,
      noEvidenceLine(scene, "each message is valid on its own"),
    ];
    return { beganAt, moments: {}, lines };
  };
  return { end };
}

export async function prepareNoisyClients(stage: Stage): Promise<void> {
  await using client = await connectSpareClient(stage);
  await unlessAborted(prepareLargeResult(client), stage.cluster.signal);
}

export async function noisyClients(scene: Scene): Promise<RunningFault> {
  const { cluster, program, spare } = scene;
  const forger = at(cluster.layout.clients, spare + 1);
  const repeater = at(cluster.layout.clients, spare + 2);
  await program((calls) => calls.startClientNoise(forger.config, "wrongSignatures"));
  const beganAt = performance.now();
  await program((calls) => calls.startClientNoise(repeater.config, "largeRepeats"));
  const checkLog: FaultReport["checkLog"] = (spares) => {
    if (at(spares, 2).commands === 0) throw notHappened(`the command of ${repeater.name} is not in the log`);
    return [];
  };
  const end: RunningFault["end"] = async () => {
    const forged = await program((calls) => calls.sentBy("wrongSignatures"));
    const repeated = await program((calls) => calls.sentBy("largeRepeats"));
    const time = timeText(performance.now() - beganAt);
    await program((calls) => calls.stop());
    const refused = await growthOf(scene, ({ rejects }) => rejects["command with an invalid signature"]);
    if (refused === 0) throw notHappened("no node counted a wrong signature");
    const lines = [
      `In ${time}, ${forger.name} queued ${countText(forged)} commands for the nodes together, every eighth with a wrong signature.`,
      `The nodes refused ${countText(refused)} wrong signatures.`,
      `Meanwhile ${repeater.name} queued ${countText(repeated)} copies of one command with a large result.`,
      noEvidenceLine(scene, "nodes keep it only against validators"),
    ];
    return { beganAt, moments: {}, lines, checkLog };
  };
  return { end };
}

/** The growth of a counter since the fault began, on all nodes together. */
async function growthOf({ cluster, before }: Scene, read: (node: NodeStatus) => number | undefined): Promise<number> {
  const total = (nodes: readonly NodeStatus[]): number => nodes.reduce((sum, node) => sum + (read(node) ?? 0), 0);
  return total(await freshStatuses(cluster)) - total(before);
}
