/**
 * Notices soon when all nodes are ready, without slowing their start. A status costs a node processor time, so all nodes are asked
 * only every `scale` looks. Each other look asks one late node, and the other late ones only if that one has become ready.
 */
import type { NodeStatus } from "../../status/node-status.ts";
import type { readStatus } from "../../status/read-status.ts";
import { isLate } from "./cluster-readiness.ts";
import { stepsOfStart } from "./start-progress.ts";

type AskStatus = () => ReturnType<typeof readStatus>;

export type StartWatch = {
  readonly asks: readonly AskStatus[];
  readonly scale: number;
  /** Each node's last answer; undefined if it gave none. */
  readonly statuses: (NodeStatus | undefined)[];
  /** The most steps of its start that each node has done. */
  readonly steps: number[];
  looks: number;
};

/** The pause between two looks. */
export const lookMs = 200;

export function createStartWatch(asks: readonly AskStatus[], scale: number): StartWatch {
  return { asks, scale, statuses: asks.map(() => undefined), steps: asks.map(() => 0), looks: 0 };
}

export async function lookAtNodes(watch: StartWatch): Promise<void> {
  const look = watch.looks++;
  const all = [...watch.asks.keys()];
  if (look % watch.scale === 0) return askNodes(watch, all);
  const late = all.filter((at) => isLate(watch.statuses[at]));
  // They take turns, since one of them may stay down.
  const probed = late.splice(look % Math.max(1, late.length), 1);
  await askNodes(watch, probed);
  if (probed.every((at) => !isLate(watch.statuses[at]))) await askNodes(watch, late);
}

async function askNodes({ asks, statuses, steps }: StartWatch, places: readonly number[]): Promise<void> {
  const askOne = async (at: number): Promise<void> => {
    const answer = await asks[at]?.();
    if (answer === undefined) throw new Error("assert: each place has a node");
    statuses[at] = answer.ok ? answer.value : undefined;
    // A busy node may miss an answer, and has not gone back for that.
    steps[at] = Math.max(steps[at] ?? 0, stepsOfStart(answer.ok ? answer.value : answer.silent));
  };
  await Promise.all(places.map(askOne));
}
