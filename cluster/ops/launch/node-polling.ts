/** Polls the status of all running nodes. */
import type { NodeStatus } from "../../status/node-status.ts";
import { readStatus } from "../../status/read-status.ts";
import type { Supervisor } from "./supervisor.ts";

/** A node that the launcher runs, with its statuses of the last two rounds; undefined if it did not answer. */
export type Watched = {
  readonly name: string;
  readonly dataFolder: string;
  readonly supervisor: Supervisor;
  status: NodeStatus | undefined;
  before: NodeStatus | undefined;
  /** Set while a running node is too busy to answer: its last status, if it ever gave one. */
  busy?: { readonly last: NodeStatus | undefined } | undefined;
};

export function isStarted(status: NodeStatus | undefined): boolean {
  return status !== undefined && status.starting === undefined;
}

/** Asks every running node once in each round; a round begins when the last one is over. */
export function poll(
  watched: readonly Watched[],
  everyMs: number,
  onRound: () => void,
): { readonly end: () => Promise<void> } {
  let ended = false;
  let wake: () => void = () => undefined;
  const rounds = (async () => {
    while (!ended) {
      const pause = new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, everyMs);
        wake = () => {
          clearTimeout(timer);
          resolve();
        };
      });
      await Promise.all(watched.map((node) => ask(node, everyMs)));
      onRound();
      await pause;
    }
  })();
  return {
    end: () => {
      ended = true;
      wake();
      return rounds;
    },
  };
}

async function ask(node: Watched, timeoutMs: number): Promise<void> {
  const { supervisor, dataFolder } = node;
  const answer = supervisor.state().kind === "running" ? await readStatus(dataFolder, timeoutMs, "brief") : undefined;
  const silent = answer?.ok === false && answer.silent;
  node.busy = silent ? { last: node.status ?? node.busy?.last } : undefined;
  // Processor use is computed over one round, so an older status must not remain.
  node.before = node.status;
  node.status = answer?.ok === true ? answer.value : undefined;
}
