/**
 * A thread of the verifier pool. It keeps no state between tasks.
 *
 * In    `VerifyTask` from the pool: a part of a batch
 * Out   `VerifyReply`; the verdicts themselves go into the task's shared memory
 * Owns  its engine
 * Rule  a task stops after `taskCpuMsMax` and one more call of its engine, so that votes never wait long
 */

import { threadId, workerData } from "node:worker_threads";
import { type EngineName, loadEngine } from "./engine.ts";
import { nameThread } from "./name-thread.ts";
import type { TaskTime } from "./pool-times.ts";
import { countSharedIn } from "./shared-memory.ts";
import type { BatchVerdict, SignatureBatch } from "./signature-batch.ts";
import { hashLeaf, verifyChecks } from "./verify-batch.ts";

export type VerifyWorkerData = { readonly engine: EngineName; readonly name: string };

export type VerifyTask = {
  readonly batch: SignatureBatch;
  /** The whole batch's verdict in shared memory; the task writes its own part. */
  readonly verdict: BatchVerdict;
  readonly checkStart: number;
  readonly checkEnd: number;
  readonly leafStart: number;
  readonly leafEnd: number;
};

/** `checkReached` is the task's `checkEnd`, or less if its time ran out. Leaves are always finished. */
export type VerifyReply =
  | { readonly ok: true; readonly checkReached: number; readonly time: TaskTime }
  | { readonly ok: false; readonly reason: string };

/**
 * After this time a task stops and returns the rest of its checks. A full task of valid signatures takes 3 to 4 ms with
 * simd and sodium and 6 to 8 ms with openssl, so only signatures that the reference must decide on, at 1 ms each,
 * exceed it. It is measured in the thread's CPU time, since a thread may have to wait for a core.
 */
const taskCpuMsMax = 10;

const { engine: engineName, name }: VerifyWorkerData = workerData;
nameThread(`${name}-${threadId}`);

/** The function that Piscina calls for each task. The thread is ready when the promise resolves. */
export const verifyTask: Promise<(task: VerifyTask) => VerifyReply> = loadEngine(engineName).then(
  (engine) => (task: VerifyTask) => {
    countSharedIn(task);
    const start = performance.now();
    const cpuStart = process.threadCpuUsage();
    for (let number = task.leafStart; number < task.leafEnd; number++) hashLeaf(task.batch, number, task.verdict);
    let reached = task.checkStart;
    // The clocks are read after each call, so that every task makes at least one check.
    while (reached < task.checkEnd) {
      reached = verifyChecks(engine, task.batch, reached, task.checkEnd, task.verdict);
      if (performance.now() - start > taskCpuMsMax && cpuMsSince(cpuStart) > taskCpuMsMax) break;
    }
    return { ok: true, checkReached: reached, time: { threadId, busyMs: performance.now() - start, cpu: cpuStart } };
  },
  // Errors are returned as values: an Error loses its name and fields between threads.
  (error: unknown) => () => ({ ok: false, reason: error instanceof Error ? error.message : String(error) }),
);

function cpuMsSince(start: NodeJS.CpuUsage): number {
  const { user, system } = process.threadCpuUsage(start);
  return (user + system) / 1000;
}
