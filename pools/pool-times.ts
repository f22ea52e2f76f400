/** The time that each verifying thread has worked. Node.js cannot tell: these threads wait on a futex, which it counts as work. */
import type { Worker } from "node:worker_threads";

/** Of one thread since its start, in milliseconds. `busyMs` includes its waits for a core. */
export type ThreadTime = { readonly busyMs: number; readonly cpuMs: number };

/** A thread reports this with each task. */
export type TaskTime = {
  readonly threadId: number;
  /** Of this task. */
  readonly busyMs: number;
  /** Of the thread, up to the task's start. */
  readonly cpu: NodeJS.CpuUsage;
};

/** For the pools that this thread has started, by thread id. */
const times = new Map<number, ThreadTime>();

/** Lists a pool's threads, from now until they end. */
export function countPoolThreads(threads: readonly Worker[]): void {
  for (const thread of threads) {
    const { threadId } = thread;
    times.set(threadId, { busyMs: 0, cpuMs: 0 });
    thread.once("exit", () => times.delete(threadId));
  }
}

export function countTask({ threadId, busyMs, cpu }: TaskTime): void {
  const before = times.get(threadId);
  if (before === undefined) return;
  times.set(threadId, { busyMs: before.busyMs + busyMs, cpuMs: (cpu.user + cpu.system) / 1000 });
}

/** By the names that the threads have in `top -H`. */
export function poolTimes(): Record<string, ThreadTime> {
  return Object.fromEntries([...times].map(([threadId, time]) => [`verify-${threadId}`, time]));
}
