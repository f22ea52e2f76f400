/**
 * A node that starts again by itself when it has got the state from other nodes, or a new key. When its state has differed twice, it stays
 * up without taking part.
 */
import { because } from "../../config/files/because.ts";
import { readLeft } from "../files/left-file.ts";
import { startingStatus } from "../status/idle-status.ts";
import type { Replayed } from "../status/node-status.ts";
import type { NodeSetup } from "../threads/boot.ts";
import { startLeftNode } from "./left-node.ts";
import { isAbortedStart, type NodeEvents, type RunningNode, startNode } from "./start-node.ts";

/** How long a restart waits for actors that share their thread. Ending it would stop the neighbours too. */
const sharedStopMs = 20_000;

/** Like `startNode`; the addresses stay the same unless the settings leave the choice of ports to the system. */
export async function startLastingNode(
  setup: NodeSetup,
  events: Omit<NodeEvents, "onRestart">,
  stop?: AbortSignal,
): Promise<RunningNode> {
  const failure = Promise.withResolvers<never>();
  // Callers that wait for it get the reason.
  failure.promise.catch(() => undefined);
  /** Set while the node starts again: loading a snapshot can take long, and probes need an answer meanwhile. */
  let restart: Replayed | undefined;
  const onReplay = (applied: number, total: number): void => {
    restart &&= { applied, total };
    events.onReplay?.(applied, total);
  };
  /** The node that is stopping for a restart. */
  let leaving: RunningNode | undefined;
  const startAgain = (next: NodeSetup): void => {
    restart = { applied: 0, total: 0 };
    current = current.then(async (node) => {
      leaving = node;
      await node.stop((setup.processNodes ?? 1) > 1 && !isStopping ? sharedStopMs : undefined);
      leaving = undefined;
      return isStopping ? node : start({ ...next, createStore: false });
    });
    current.catch((error: unknown) => {
      if (!isAbortedStart(error, stop)) failure.reject(error);
    });
  };
  const start = async (now: NodeSetup): Promise<RunningNode> => {
    const onRestart: NodeEvents["onRestart"] = (why, facts, change = {}) => {
      events.onNote({ level: "info", text: `starting again with ${why}`, facts });
      startAgain({ ...now, ...change });
    };
    const started = await startOrLeave(now, { ...events, onRestart, onReplay }, stop);
    restart = undefined;
    started.failed.catch((error: Error) => {
      if (readLeft(now.dataFolder) === undefined) return failure.reject(error);
      events.onNote({ level: "warn", text: error.message, facts: {} });
      startAgain(now);
    });
    return started;
  };
  let isStopping = false;
  let current = start(setup);
  const { addresses } = await current;
  return {
    addresses,
    status: async (wanted) => (restart === undefined ? (await current).status(wanted) : startingStatus(setup, restart)),
    failed: failure.promise,
    stop: async () => {
      isStopping = true;
      void leaving?.stop();
      await current.then(
        (node) => node.stop(),
        () => undefined,
      );
    },
  };
}

/** The state can also differ while the log is replayed, before the node takes part. */
async function startOrLeave(setup: NodeSetup, events: NodeEvents, stop?: AbortSignal): Promise<RunningNode> {
  const before = readLeft(setup.dataFolder);
  if (before !== undefined) return startLeftNode(setup, before, events.onNote);
  try {
    return await startNode(setup, events, stop);
  } catch (error) {
    const left = readLeft(setup.dataFolder);
    if (left === undefined) throw error;
    events.onNote({ level: "warn", text: because(error), facts: {} });
    return startLeftNode(setup, left, events.onNote);
  }
}
