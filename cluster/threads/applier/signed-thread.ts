/**
 * A thread of the pool for end users' signatures (signed-pool.ts).
 *
 * In    committed entries, and the rows of them to check
 * Out   the result of `verifyCommand` for each of these rows, and the processor time that it took
 */

import { threadId, workerData } from "node:worker_threads";
import { type EngineName, loadEngine } from "../../../pools/engine.ts";
import { nameThread } from "../../../pools/name-thread.ts";
import type { TaskTime } from "../../../pools/pool-times.ts";
import { verifyUnderAnyKey } from "../../../pools/public-key.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { countSharedIn } from "../../../pools/shared-memory.ts";
import { type Verified, verifyCommand } from "../../../state-machine/signed-command.ts";
import { payloadAt, type Segment } from "../../../wire/entries.ts";

export type SignedWorkerData = { readonly engine: EngineName; readonly cluster: Uint8Array; readonly name: string };

export type SignedTask = Pick<Segment, "first" | "entries"> & { readonly rows: readonly number[] };

export type SignedReply = {
  readonly found: readonly (Verified | undefined)[];
  readonly ms: Float32Array;
  readonly time: TaskTime;
};

const { engine, cluster, name }: SignedWorkerData = workerData;
nameThread(`${name}-${threadId}`);

export const verifySigned: Promise<(task: SignedTask) => SignedReply> = loadEngine(engine).then((loaded) => {
  const signatures = { cluster, verify: verifyUnderAnyKey(loaded) };
  return ({ first, entries, rows }) => {
    countSharedIn(entries);
    const ms = new Float32Array(rows.length);
    const [began, cpuBefore] = [performance.now(), process.threadCpuUsage()];
    const found = rows.map((row, i) => {
      const start = performance.now();
      const verified = verifyCommand(signatures, sha256, payloadAt(entries, row), first + row);
      ms[i] = performance.now() - start;
      return verified;
    });
    // Waiting for a processor must not count, or leaders on a busy machine cut tiny batches. Processor time is too coarse for one row.
    const { user, system } = process.threadCpuUsage(cpuBefore);
    const busyMs = performance.now() - began;
    const running = Math.min(1, (user + system) / 1000 / busyMs);
    return { found, ms: ms.map((one) => one * running), time: { threadId, busyMs, cpu: cpuBefore } };
  };
});
