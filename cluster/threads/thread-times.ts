/** The time that an actors' thread and its helpers have worked. */
import { performance } from "node:perf_hooks";
import type { Worker } from "node:worker_threads";
import { poolTimes, type ThreadTime } from "../../pools/pool-times.ts";

/** Where a helper waits for work. Node.js counts a wait on a futex as busy, so such a helper's processor time is used instead. */
type Waiting = "event loop" | "futex";

/** The threads that this one has started for work that is done in order, by name. */
const helpers = new Map<string, { readonly worker: Worker; readonly waiting: Waiting }>();

/** For a thread that never blocks in native code. */
export function countHelperThread(name: string, worker: Worker, waiting: Waiting): void {
  worker.once("online", () => helpers.set(name, { worker, waiting }));
  worker.once("exit", () => {
    if (helpers.get(name)?.worker === worker) helpers.delete(name);
  });
}

/** By thread; `name` is that of the calling one. */
export async function readThreadTimes(name: string): Promise<Record<string, ThreadTime>> {
  const own = { busyMs: performance.eventLoopUtilization().active, cpuMs: millisecondsOf(process.threadCpuUsage()) };
  const times: Record<string, ThreadTime> = { [name]: own, ...poolTimes() };
  for (const [helper, { worker, waiting }] of helpers) {
    // The call fails while the node is stopping.
    const usage = await worker.cpuUsage().catch(() => undefined);
    if (usage === undefined) continue;
    const cpuMs = millisecondsOf(usage);
    times[helper] = { busyMs: waiting === "futex" ? cpuMs : worker.performance.eventLoopUtilization().active, cpuMs };
  }
  return times;
}

function millisecondsOf({ user, system }: NodeJS.CpuUsage): number {
  return (user + system) / 1000;
}
