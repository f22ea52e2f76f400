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

/** The rounds of a large cluster are seconds apart, which is too long to show a crashed node as healthy. */
const crashCheckMs = 250;

/** Asks every running node once in each round. The next round begins after `everyMs`, or sooner if a process ends. */
export function poll(
  watched: readonly Watched[],
  everyMs: number,
  onRound: () => void,
  answerMs: number = everyMs,
): { readonly end: () => Promise<void> } {
  let ended = false;
  let wake: () => void = () => undefined;
  const rounds = (async () => {
    while (!ended) {
      const pause = new Promise<void>((resolve) => {
        const hasEnded = endCheck(watched);
        const timer = setTimeout(() => wake(), everyMs);
        const check = setInterval(() => hasEnded() && wake(), crashCheckMs);
        wake = () => {
          clearTimeout(timer);
          clearInterval(check);
          resolve();
        };
      });
      await Promise.all(watched.map((node) => ask(node, answerMs)));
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

/** The returned function says whether any of the processes that run now has ended. */
function endCheck(watched: readonly Watched[]): () => boolean {
  const running = watched.map(({ supervisor }) => supervisor).filter(({ state }) => state().kind === "running");
  const counts = running.map(({ restarts }) => restarts());
  return () => running.some(({ state, restarts }, i) => state().kind !== "running" || restarts() !== counts[i]);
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
