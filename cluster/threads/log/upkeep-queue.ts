/**
 * Runs the checks and archives of all nodes of a process on one thread, one job at a time. These nodes start and prune at the same
 * moment, and a thread for each would double their memory. The thread starts with a job, and ends when none has come for a while.
 */
import { extname } from "node:path";
import type { Remote } from "comlink";
import { startCalledThread } from "../../../pools/called-thread.ts";
import { callOnDemand, endThread, type OnDemandThread } from "../../../pools/on-demand-thread.ts";
import { unlessAborted } from "../../../pools/unless-aborted.ts";
import type { UpkeepJobs } from "./upkeep-thread.ts";

export type UpkeepQueue = OnDemandThread<UpkeepJobs> & {
  /** Resolves when all jobs so far have ended. */
  last: Promise<unknown>;
};

type Job<Result> = (jobs: Remote<UpkeepJobs>) => Promise<Result>;

/** Longer than the time between two rounds of pruning in a flood. */
const idleMs = 5_000;

export function createUpkeepQueue(owner: string): UpkeepQueue {
  const name = `${owner}/upkeep`;
  const file = new URL(`./upkeep-thread${extname(import.meta.filename)}`, import.meta.url);
  return { start: () => startCalledThread(file, name, { name }), idleMs, last: Promise.resolve() };
}

/** Runs the job after all earlier ones. After `stop`, it rejects as soon as the job has no file open. */
export function runUpkeep<Result>(queue: UpkeepQueue, stop: AbortSignal, job: Job<Result>): Promise<Result> {
  return new Promise((resolve, reject) => {
    stop.throwIfAborted();
    const leave = (): void => reject(stop.reason);
    stop.addEventListener("abort", leave);
    queue.last = queue.last.then(async () => {
      stop.removeEventListener("abort", leave);
      if (!stop.aborted) await runNow(queue, stop, job).then(resolve, reject);
    });
  });
}

async function runNow<Result>(queue: UpkeepQueue, stop: AbortSignal, job: Job<Result>): Promise<Result> {
  try {
    return await callOnDemand(queue, (jobs) => unlessAborted(job(jobs), stop));
  } catch (error) {
    await endThread(queue);
    throw error;
  }
}
