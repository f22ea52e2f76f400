/**
 * Runs one node in this process, or several that share its threads. If one of them fails, all stop.
 * A node with a wrong configuration, such as a removed member, or with an old store leaves nothing on the threads: the others run without it.
 */
import { setMaxListeners } from "node:events";
import type { NodeConfig } from "../config/node-config.ts";
import { type NodeProcess, runNodeOn } from "./run-node.ts";
import { leftOutText, openTextLog } from "./text-log.ts";
import { createThreadOwner } from "./threads/thread-owner.ts";

/** `configuration` marks a reason that a change of the configuration removes. */
export type NodesFailure = { readonly reason: string; readonly configuration: boolean };

export type RunningNodes = Pick<NodeProcess, "waitsForDisk"> & {
  /** Resolves when all nodes have stopped. */
  readonly ended: Promise<void>;
  /** The first failure, as soon as it has happened. */
  readonly failure: () => NodesFailure | undefined;
};

/** The nodes run until `stop` aborts, also if that happens during their start. */
export function runNodes(configs: readonly NodeConfig[], stop: AbortSignal): RunningNodes {
  const isShared = configs.length > 1;
  const failing = new AbortController();
  const ending = AbortSignal.any([stop, failing.signal]);
  const toEnd = new Promise<void>((resolve) =>
    ending.aborted ? resolve() : ending.addEventListener("abort", () => resolve()),
  );
  let isAbandoned = false;
  const threads = createThreadOwner(
    configs.map(({ node }) => node.name),
    () => {
      isAbandoned ||= !ending.aborted;
      failing.abort();
    },
  );
  // Each node listens for SIGUSR2, and for the end during its start.
  if (isShared) setMaxListeners(0, process, ending);
  const running: NodeProcess[] = [];
  const refusals: NodesFailure[] = [];
  const run = async (config: NodeConfig): Promise<void> => {
    const started = await runNodeOn(threads, config, ending);
    if (started === "stopped") return;
    if (!started.ok) {
      const name = isShared && !started.reason.startsWith(config.node.name) ? `${config.node.name}: ` : "";
      refusals.push({ reason: `${name}${started.reason}`, configuration: started.configuration });
      if (isShared && started.configuration) openTextLog(config.node.name).fatal(`${leftOutText}: ${started.reason}`);
      else failing.abort();
      return;
    }
    running.push(started.value);
    await Promise.race([started.value.failed, toEnd]);
    failing.abort();
    await started.value.stop();
  };
  const failure = (): NodesFailure | undefined => {
    const late = isAbandoned ? "a node that had to start again did not stop in time" : undefined;
    const reason = running.map((node) => node.failure()).find((text) => text !== undefined) ?? late;
    const stopped = isShared ? "the nodes of this process have stopped" : "the node has stopped";
    const crash = reason === undefined ? undefined : { reason: `${stopped}: ${reason}`, configuration: false };
    // A process with a wrong configuration is not restarted, so any other failure comes first.
    return refusals.find(({ configuration }) => !configuration) ?? crash ?? refusals[0];
  };
  return {
    ended: Promise.all(configs.map(run)).then(() => undefined),
    failure,
    waitsForDisk: () => running.some((node) => node.waitsForDisk()),
  };
}
