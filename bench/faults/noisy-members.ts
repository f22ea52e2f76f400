/** The faults of members that flood the nodes: starts the noise, and proves by the nodes' counters that it arrived. */
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { unlessAborted } from "../harness/unless-aborted.ts";
import { at } from "../harness/workloads.ts";
import { noiseBatchCount, noiseEveryMs, prepareLargeResult } from "./client-faults.ts";
import { type FaultReport, notHappened, type RunningFault, type Scene, type Stage } from "./fault.ts";
import { freshStatuses } from "./fresh-statuses.ts";
import { connectSpareClient } from "./spare-client.ts";
import { noEvidenceLine } from "./stored-evidence.ts";
import { countText } from "./story-words.ts";

const rateText = `up to ${countText((noiseBatchCount * 1000) / noiseEveryMs)}`;

export async function noisyValidator(scene: Scene): Promise<RunningFault> {
  const { cluster, program, follower } = scene;
  await program((calls) => calls.startValidatorNoise(at(cluster.layout.nodes, follower.id).config, follower.term));
  const beganAt = performance.now();
  const end: RunningFault["end"] = async () => {
    await program((calls) => calls.stop());
    const surplus = await growthOf(scene, ({ counters }) => counters.receiver?.["messages put off"]);
    // Honest peers exceed their ration too, but only by a few messages.
    if (surplus < noiseBatchCount) throw notHappened(`the nodes counted only ${surplus} surplus messages`);
    const served = await growthOf(scene, ({ counters }) => counters.log?.["chunks served"]);
    const lines = [
      `The follower ${follower.name} sent each peer ${rateText} useless messages a second: signed timeouts, votes and requests for old entries.`,
      `The other nodes set ${countText(surplus)} of them aside without checking their signatures, and answered ${countText(served)} requests for entries.`,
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
    await program((calls) => calls.stop());
    const refused = await growthOf(scene, ({ rejects }) => rejects["command with an invalid signature"]);
    if (refused === 0) throw notHappened("no node counted a wrong signature");
    const dropped = await growthOf(scene, ({ counters }) => counters.applier?.["repeats dropped"]);
    const lines = [
      `Two clients each sent every node ${rateText} commands a second.`,
      `Every eighth signature of ${forger.name} was wrong, and ${repeater.name} repeated one command with a large result.`,
      `The nodes refused ${countText(refused)} wrong signatures, and left ${countText(dropped)} repeats unanswered.`,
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
