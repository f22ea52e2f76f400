/** Faults that signals cause: a leader that is killed, frozen or slow, and a follower that restarts. */
import { setTimeout as sleep } from "node:timers/promises";
import { plural } from "../../wire/plural.ts";
import { at } from "../data/at.ts";
import { countText, timeText } from "../report/story-words.ts";
import type { BenchCluster } from "../testbed/bench-cluster.ts";
import { freshStatuses } from "../testbed/fresh-statuses.ts";
import { type Machine, machineAt } from "../testbed/machine.ts";
import { inBackground, notHappened, type RunningFault, type Scene } from "./fault.ts";

/** A slow leader runs for a tenth of the time. Its pauses are shorter than an election timeout. */
const slowCycle = { pausedMs: 270, runningMs: 30 };
/** A status costs a node little, and a replacement or a start takes seconds. */
const askNodeMs = 100;
const downMs = 5000;
const catchUpMsMax = 60_000;

export async function killLeader(scene: Scene, by: "SIGKILL" | "SIGTERM" = "SIGKILL"): Promise<RunningFault> {
  const beganAt = scene.cluster.kill(scene.leader.id, by);
  return {
    end: async () => {
      await requireNewTerm(scene);
      return {
        beganAt,
        moments: {},
        lines: [`The leader ${scene.leader.name} got ${by}, which closed its connections.`],
      };
    },
  };
}

export async function freezeLeader(scene: Scene): Promise<RunningFault> {
  const stalling = scene.cleaning.use(stall(scene.cluster, scene.leader.id, "freeze"));
  const beganAt = performance.now();
  return {
    end: async () => {
      stalling.dispose();
      await requireNewTerm(scene);
      return {
        beganAt,
        moments: {},
        lines: [`The leader ${scene.leader.name} was suspended with its connections open.`],
      };
    },
  };
}

export async function slowLeader(scene: Scene): Promise<RunningFault> {
  const pausesMs: number[] = [];
  const stalling = scene.cleaning.use(stall(scene.cluster, scene.leader.id, "slow", (ms) => pausesMs.push(ms)));
  const beganAt = performance.now();
  const replacing = untilReplaced(scene);
  return {
    end: async () => {
      const replacedAt = await replacing;
      stalling.dispose();
      const paused = timeText(pausesMs.reduce((sum, ms) => sum + ms, 0));
      const time = timeText(performance.now() - beganAt);
      return {
        beganAt,
        moments: { replaced: replacedAt && replacedAt - beganAt },
        lines: [
          `The leader ${scene.leader.name} was suspended for ${paused} of ${time}, in ${plural(pausesMs.length, "pause")}.`,
        ],
      };
    },
  };
}

async function requireNewTerm({ cluster, leader }: Scene): Promise<void> {
  if ((await freshStatuses(cluster)).every(({ term }) => term <= leader.term))
    throw notHappened(`the nodes are still in the term of ${leader.name}`);
}

/** The time at which a follower first names another leader; undefined if the load ends before. */
async function untilReplaced({ cluster, leader, follower, loadEnd }: Scene): Promise<number | undefined> {
  const { status } = machineAt(cluster.layout.dir, loadEnd);
  while (!loadEnd.aborted) {
    const named = (await status(follower.name).catch(() => undefined))?.leader ?? leader.id;
    if (named !== leader.id) return performance.now();
    await sleep(askNodeMs);
  }
  return undefined;
}

/** Suspends a node, entirely or for most of the time, until the result is disposed. `onPause` gets the length of each pause. */
function stall(
  { pids, signal }: BenchCluster,
  node: number,
  fault: "freeze" | "slow",
  onPause?: (ms: number) => void,
): DisposableStack {
  let pausedAt: number | undefined;
  let timer: NodeJS.Timeout | undefined;
  const send = (name: "SIGSTOP" | "SIGCONT"): void => {
    // After an abort, the process may be gone.
    if (!signal.aborted) process.kill(at(pids, node), name);
    if (pausedAt !== undefined) onPause?.(performance.now() - pausedAt);
    pausedAt = name === "SIGSTOP" ? performance.now() : undefined;
  };
  const pause = (): void => {
    send("SIGSTOP");
    if (fault === "slow") timer = setTimeout(resume, slowCycle.pausedMs);
  };
  const resume = (): void => {
    send("SIGCONT");
    timer = setTimeout(pause, slowCycle.runningMs);
  };
  pause();
  const stalling = new DisposableStack();
  stalling.defer(() => {
    clearTimeout(timer);
    send("SIGCONT");
  });
  return stalling;
}

export async function restartFollower(scene: Scene): Promise<RunningFault> {
  const { cluster, follower, loadEnd } = scene;
  const beganAt = cluster.kill(follower.id, "SIGKILL");
  return inBackground(scene, async (signal) => {
    await sleep(downMs, undefined, { signal });
    const restarted = performance.now() - beganAt;
    await cluster.restart(follower.id);
    const { status } = machineAt(cluster.layout.dir, signal);
    const entries = (await untilCaughtUp(scene, status, signal)) - follower.commitIndex;
    const caughtUp = performance.now() - beganAt;
    const when = `${timeText(caughtUp - restarted)} later${loadEnd.aborted ? ", after the end of the load" : ""}`;
    const lines = [
      `The follower ${follower.name} was killed, and started again after ${timeText(restarted)}.`,
      `It had caught up ${when}. The log had grown by ${countText(entries)} entries since the kill.`,
    ];
    return { beganAt, moments: { restarted, caughtUp }, lines };
  });
}

/**
 * Waits until the follower has applied all that the leader had applied a moment before, and returns that index. The moment includes
 * the longest round trip, since a distant follower is always that far behind under load.
 */
export async function untilCaughtUp(
  { leader, follower, roundTripMsMax, patience }: Pick<Scene, "leader" | "follower" | "roundTripMsMax" | "patience">,
  status: Machine["status"],
  signal: AbortSignal,
): Promise<number> {
  const deadline = performance.now() + patience * catchUpMsMax;
  while (performance.now() < deadline) {
    const wanted = (await status(leader.name)).appliedIndex;
    await sleep(askNodeMs + roundTripMsMax, undefined, { signal });
    const { pid, appliedIndex } = await status(follower.name);
    if (pid === follower.pid) throw notHappened(`${follower.name} still has its first process`);
    if (appliedIndex >= wanted) return wanted;
  }
  throw new Error(`${follower.name} did not catch up within ${(patience * catchUpMsMax) / 1000} s`);
}
