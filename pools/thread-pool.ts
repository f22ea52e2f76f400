/** Creates a Piscina pool with a fixed number of threads. */
import { Piscina } from "piscina";
import type { LaneQueue } from "./lane-queue.ts";
import { threadMemory } from "./thread-memory.ts";

type ThreadPoolConfig = {
  /** The threads' module. Node strips no types below node_modules, so its extension has to be that of the caller's file. */
  readonly file: URL;
  /** The module's export that handles a task. */
  readonly name: string;
  readonly threads: number;
  readonly workerData: unknown;
  /** Default: tasks run in the order of their arrival. */
  readonly queue?: LaneQueue;
};

/** Throws if the system refuses a thread. */
export function createThreadPool<Task, Reply>(config: ThreadPoolConfig): Piscina<Task, Reply> {
  const { file, name, threads, workerData, queue } = config;
  return new Piscina<Task, Reply>({
    resourceLimits: threadMemory,
    filename: file.href,
    name,
    minThreads: threads,
    maxThreads: threads,
    idleTimeout: Number.POSITIVE_INFINITY,
    // Idle threads wait on a futex: they use no CPU and wake faster than by their event loop.
    atomics: "sync",
    ...(queue === undefined ? {} : { taskQueue: queue }),
    // Otherwise Piscina puts a task that it took too early behind all others of its lane.
    stricterFIFO: true,
    recordTiming: false,
    trackUnmanagedFds: false,
    workerData,
  });
}
