/** Reads a node's processor time by thread, as Linux counts it. */
import { readdirSync, readFileSync } from "node:fs";
import { byThread, type ThreadName, threadNames } from "../scaling/model.ts";

export type ThreadTimes = Readonly<Record<ThreadName, number>>;

/** Linux keeps 15 bytes of a thread's name, which cuts off `node0/commit-tracker` and `node12/receiver`. */
const keptBytes = 15;

/**
 * Microseconds that each thread of a process has run since its start. Threads that are not an actor's count as `other`, ended ones are left
 * out. Throws if there is no such process, and on systems other than Linux.
 */
export function readThreadTimes(pid: number): ThreadTimes {
  const us = byThread(() => 0);
  for (const task of readdirSync(`/proc/${pid}/task`)) {
    try {
      const folder = `/proc/${pid}/task/${task}`;
      const thread = threadOf(readFileSync(`${folder}/comm`, "utf8").trim());
      // The first field is the time on a processor in nanoseconds.
      us[thread] += Number(readFileSync(`${folder}/schedstat`, "utf8").split(" ", 1)[0]) / 1000;
    } catch {
      // The thread has ended since the folder was listed.
    }
  }
  return us;
}

/** The thread with this name, which may be cut off. */
export function threadOf(comm: string): ThreadName {
  const slash = comm.indexOf("/");
  if (slash < 0) return "other";
  const known = comm.slice(slash + 1);
  // Verifying threads are numbered.
  if (known.startsWith("verify")) return "verifier";
  const cut = Buffer.byteLength(comm) === keptBytes;
  return threadNames.find((name) => name === known || (cut && name.startsWith(known))) ?? "other";
}

/** Processor time of each thread between two readings. */
export function timesBetween(before: ThreadTimes, after: ThreadTimes): ThreadTimes {
  return byThread((thread) => after[thread] - before[thread]);
}
