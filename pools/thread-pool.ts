/** Creates a Piscina pool with a fixed number of threads. */
import workerThreads, { type WorkerOptions } from "node:worker_threads";
import { Piscina } from "piscina";
import type { LaneQueue } from "./lane-queue.ts";
import { threadOptions } from "./thread-options.ts";

type ThreadPoolConfig = {
  /** The threads' module. Node strips no types below node_modules, so its extension has to be that of the caller's file. */
  readonly file: URL;
  /** The module's export that handles a task. */
  readonly name: string;
  /** The name of all threads in Node's inspector and trace events. */
  readonly threadName: string;
  readonly threads: number;
  readonly workerData: unknown;
  /** Default: tasks run in the order of their arrival. */
  readonly queue?: LaneQueue;
};

/** Throws if the system refuses a thread. */
export function createThreadPool<Task, Reply>(config: ThreadPoolConfig): Piscina<Task, Reply> {
  // Node.js names a thread only in its constructor, and Piscina has no option for that. It starts all threads in this call.
  const { Worker } = workerThreads;
  workerThreads.Worker = class extends Worker {
    constructor(file: string | URL, options?: WorkerOptions) {
      super(file, { ...options, name: config.threadName });
    }
  };
  try {
    return startPiscina(config);
  } finally {
    workerThreads.Worker = Worker;
  }
}

function startPiscina<Task, Reply>({ file, name, threads, workerData, queue }: ThreadPoolConfig): Piscina<Task, Reply> {
  return new Piscina<Task, Reply>({
    ...threadOptions,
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
