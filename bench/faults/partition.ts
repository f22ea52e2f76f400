/** The fault of the network: the nodes are split into two halves without a quorum, while clients still reach all of them. */
import { setTimeout as sleep } from "node:timers/promises";
import { quorumOf } from "../../wire/quorum.ts";
import { countText, namesText, timeText } from "../report/story-words.ts";
import { freshStatuses } from "../testbed/fresh-statuses.ts";
import { isInFirstHalf } from "../testbed/links/delay-links.ts";
import { type FaultReport, inBackground, notHappened, type RunningFault, type Scene } from "./fault.ts";

const splitMs = 5000;

export async function partition(scene: Scene): Promise<RunningFault> {
  const { cluster, before, setSplit } = scene;
  if (setSplit === undefined) throw new Error("assert: the network splits");
  await setSplit(true);
  const beganAt = performance.now();
  return inBackground(scene, async (signal): Promise<FaultReport> => {
    // Also after a failure, or the load would report only its missing answers.
    await using split = new AsyncDisposableStack();
    split.defer(() => setSplit(false));
    // Entries up to here may have had their votes before the cut. Later ones cannot have any from the other half.
    const lastIndex = Math.max(...(await freshStatuses(cluster)).map((node) => node.lastIndex));
    await sleep(Math.max(0, beganAt + splitMs - performance.now()), undefined, { signal });
    const commitIndex = Math.max(...(await freshStatuses(cluster)).map((node) => node.commitIndex));
    const returned = performance.now() - beganAt;
    if (commitIndex > lastIndex)
      throw notHappened(`the log ended at index ${lastIndex} at the cut, but index ${commitIndex} was committed`);
    const [first, second] = [true, false].map((isFirst) =>
      namesText(before.filter(({ id }) => isInFirstHalf(id, before.length) === isFirst)),
    );
    const lines = [
      `For ${timeText(returned)}, ${first} were cut off from ${second}. A quorum needs ${quorumOf(before.length)} nodes.`,
      `The log ended at index ${countText(lastIndex)} at the cut, and no node committed a later entry until the links returned.`,
    ];
    return { beganAt, moments: { returned }, lines };
  });
}
