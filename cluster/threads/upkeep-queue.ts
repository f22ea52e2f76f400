/**
 * Runs the checks and archives of all nodes of a process on one thread, one job at a time. These nodes start and prune at the same
 * moment, and a thread for each would double their memory. The thread starts with a job, and ends when none has come for a while.
 */
import { extname } from "node:path";
import { Worker } from "node:worker_threads";
import { type Remote, wrap } from "comlink";
import { endpointOf } from "../../pools/endpoint.ts";
import { threadMemory } from "../../pools/thread-memory.ts";
import type { UpkeepJobs } from "./upkeep-thread.ts";

type Thread = { readonly worker: Worker; readonly jobs: Remote<UpkeepJobs>; onEnd: (error: unknown) => void };

export type UpkeepQueue = {
  readonly name: string;
  /** Resolves when all jobs so far have ended. */
  last: Promise<unknown>;
  thread: Thread | undefined;
  idleTimer: NodeJS.Timeout | undefined;
};

type Job<Result> = (jobs: Remote<UpkeepJobs>) => Promise<Result>;

/** Longer than the time between two rounds of pruning in a flood. */
const idleMs = 5_000;

export function createUpkeepQueue(owner: string): UpkeepQueue {
  return { name: `${owner}/upkeep`, last: Promise.resolve(), thread: undefined, idleTimer: undefined };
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
  clearTimeout(queue.idleTimer);
  queue.thread ??= startThread(queue);
  const { promise: interrupted, reject } = Promise.withResolvers<never>();
  const interrupt = (): void => reject(stop.reason);
  queue.thread.onEnd = reject;
  stop.addEventListener("abort", interrupt);
  try {
    const result = await Promise.race([job(queue.thread.jobs), interrupted]);
    queue.idleTimer = setTimeout(endThread, idleMs, queue).unref();
    return result;
  } catch (error) {
    await endThread(queue);
    throw error;
  } finally {
    stop.removeEventListener("abort", interrupt);
  }
}

function startThread(queue: UpkeepQueue): Thread {
  const { name } = queue;
  const entry = new URL(`./upkeep-thread${extname(import.meta.filename)}`, import.meta.url);
  const worker = new Worker(entry, { name, workerData: { name }, resourceLimits: threadMemory });
  const thread: Thread = { worker, jobs: wrap<UpkeepJobs>(endpointOf(worker)), onEnd: () => undefined };
  worker.once("error", (error) => {
    if (queue.thread === thread) queue.thread = undefined;
    thread.onEnd(error);
  });
  return thread;
}

async function endThread(queue: UpkeepQueue): Promise<void> {
  const { thread } = queue;
  queue.thread = undefined;
  await thread?.worker.terminate();
}
