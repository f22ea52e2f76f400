/** The processor time of an actors' thread and of its helpers. Unlike the event loop's active time, it has no waits for a core or the disk. */
import type { Worker } from "node:worker_threads";

/** The threads that this one has started for work that is done in order, by name. */
const helpers = new Map<string, Worker>();

/** For a thread that lives as long as the node, and never blocks in native code. */
export function countHelperThread(name: string, worker: Worker): void {
  // Node.js has this method from version 24.6 on.
  if (typeof worker.cpuUsage === "function") worker.once("online", () => helpers.set(name, worker));
}

/** Milliseconds by thread; `name` is that of the calling one. */
export async function readThreadsCpuMs(name: string): Promise<Record<string, number>> {
  const cpuMs = { [name]: millisecondsOf(process.threadCpuUsage()) };
  for (const [helper, worker] of helpers) {
    // The call fails while the node is stopping.
    const usage = await worker.cpuUsage().catch(() => undefined);
    if (usage !== undefined) cpuMs[helper] = millisecondsOf(usage);
  }
  return cpuMs;
}

function millisecondsOf({ user, system }: NodeJS.CpuUsage): number {
  return (user + system) / 1000;
}
