/** Reads a node's processor time by thread, as Linux counts it. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import type { ActorName } from "../../actors/mailbox.ts";

/** Threads of a node in the layout `spread`; `other` is garbage collection, the main thread and the system's threads. */
export type ThreadName = ActorName | "clients" | "verifier" | "ahead" | "hasher" | "other";

/** In the order of the reports. It is a record so that the compiler reports a missing actor. */
const worksInOrder: { readonly [Name in ThreadName]: boolean } = {
  clients: true,
  receiver: true,
  verifier: false,
  consensus: true,
  log: true,
  "commit-tracker": true,
  applier: true,
  ahead: false,
  hasher: true,
  sender: true,
  other: false,
};

// The type of `worksInOrder` allows no other keys.
export const threadNames = Object.keys(worksInOrder) as readonly ThreadName[];

export function byThread<Value>(of: (thread: ThreadName) => Value): Record<ThreadName, Value> {
  // Every name gets an entry.
  return Object.fromEntries(threadNames.map((name) => [name, of(name)])) as Record<ThreadName, Value>;
}

export type ThreadTimes = Readonly<Record<ThreadName, number>>;

/** Linux keeps 15 bytes of a thread's name, which cuts off `node0/commit-tracker` and `node12/receiver`. */
const keptBytes = 15;

/** By process and thread id: the last reading of each thread that runs calls ahead. These end while their node goes on. */
const aheadUs = new Map<number, Map<string, number>>();

/**
 * Microseconds that each thread of a process has run since its start. Threads that are not an actor's count as `other`. Ended ones are
 * left out, except that those of `ahead` keep their last reading. Throws if there is no such process, and on systems other than Linux.
 */
export function readThreadTimes(pid: number): ThreadTimes {
  const us = byThread(() => 0);
  const ahead = aheadUs.getOrInsertComputed(pid, () => new Map());
  for (const task of readTasks(pid)) {
    const name = threadOf(task.comm);
    if (name === "ahead") ahead.set(task.id, task.us);
    else us[name] += task.us;
  }
  us.ahead = ahead.values().reduce((sum, own) => sum + own, 0);
  return us;
}

/** Milliseconds of each thread that a node has named, in any layout. Verifying threads are listed one by one. */
export function namedThreadsMs(pid: number): Record<string, number> {
  const ms: Record<string, number> = {};
  for (const { comm, us } of readTasks(pid)) {
    const name = serialThreads.includes(threadOf(comm)) ? threadOf(comm) : comm.split("/")[1];
    // A thread inherits the name of the one that started it.
    if (name !== undefined) ms[name] = Math.max(ms[name] ?? 0, us / 1000);
  }
  return ms;
}

type Task = { readonly id: string; readonly comm: string; readonly us: number };

function readTasks(pid: number): Task[] {
  const tasks: Task[] = [];
  for (const task of readdirSync(`/proc/${pid}/task`)) {
    try {
      const folder = `/proc/${pid}/task/${task}`;
      const comm = readFileSync(`${folder}/comm`, "utf8").trim();
      // The first field is the time on a processor in nanoseconds.
      tasks.push({ id: task, comm, us: Number(readFileSync(`${folder}/schedstat`, "utf8").split(" ", 1)[0]) / 1000 });
    } catch {
      // The thread has ended since the folder was listed.
    }
  }
  return tasks;
}

/** Microseconds of all threads of a process. */
export function processUs(pid: number): number {
  return Object.values(readThreadTimes(pid)).reduce((sum, us) => sum + us, 0);
}

/** Why the times of threads cannot be read here, if they cannot. */
export function threadsObstacle(): string | undefined {
  const isCounted = process.platform === "linux" && existsSync("/proc/self/schedstat");
  return isCounted ? undefined : "the processor time of threads needs Linux";
}

/** Threads that do their work in order, so that more cores do not help them. */
export const serialThreads: readonly ThreadName[] = threadNames.filter((name) => worksInOrder[name]);

/** Microseconds that each thread runs during `work`, on the node where that thread is busiest. */
export async function busiestDuring<Result>(
  pids: readonly number[],
  work: () => Promise<Result>,
): Promise<{ readonly result: Result; readonly us: ThreadTimes }> {
  const before = pids.map((pid) => ({ pid, us: readThreadTimes(pid) }));
  const result = await work();
  const spans = before.map(({ pid, us }) => timesBetween(us, readThreadTimes(pid)));
  return { result, us: byThread((thread) => Math.max(...spans.map((span) => span[thread]))) };
}

/** The thread with this name, which may be cut off. */
export function threadOf(comm: string): ThreadName {
  const slash = comm.indexOf("/");
  if (slash < 0) return "other";
  const known = comm.slice(slash + 1);
  // The threads of pools are numbered.
  if (known.startsWith("verify")) return "verifier";
  if (known.startsWith("ahead")) return "ahead";
  const cut = Buffer.byteLength(comm) === keptBytes;
  return threadNames.find((name) => name === known || (cut && name.startsWith(known))) ?? "other";
}

/** Processor time of each thread between two readings. */
export function timesBetween(before: ThreadTimes, after: ThreadTimes): ThreadTimes {
  return byThread((thread) => after[thread] - before[thread]);
}
