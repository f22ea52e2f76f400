/** The verifier on threads: a Piscina pool of `verify-worker` threads with a queue by priority. */
import { extname } from "node:path";
import type { Piscina } from "piscina";
import type { EngineName } from "./engine.ts";
import { inLane, LaneQueue } from "./lane-queue.ts";
import { countPoolThreads, countTask } from "./pool-times.ts";
import { emptyBatch, sharedBatch } from "./shared-batch.ts";
import {
  assertBatch,
  type BatchVerdict,
  checkCount,
  leafCount,
  type SignatureBatch,
  verdictFor,
} from "./signature-batch.ts";
import { type BatchPart, splitBatch, taskLimits } from "./split-batch.ts";
import { createThreadPool } from "./thread-pool.ts";
import { type Lane, lanes, type Verifier, type VerifierStats } from "./verifier.ts";
import type { VerifyReply, VerifyTask, VerifyWorkerData } from "./verify-worker.ts";

type PiscinaVerifierConfig = {
  readonly engine: EngineName;
  /** Number of threads, at least 1. */
  readonly threads: number;
  /** Prefix of the threads' names, such as `n0/verify`. Linux shows the first 15 bytes of the name with its number. */
  readonly name: string;
};

/** Threads that several verifiers can share. Each has its own batches and counts. */
export type VerifierPool = {
  readonly config: PiscinaVerifierConfig;
  readonly queue: LaneQueue;
  readonly pool: Piscina<VerifyTask, VerifyReply>;
  /** Tasks that wait or run. */
  open: number;
  failure: Error | undefined;
};

type State = {
  readonly threads: VerifierPool;
  /** Batches whose verdict is pending. */
  readonly pending: Set<Promise<unknown>>;
  readonly count: { tasks: number; checks: number; invalid: number; leaves: number; busyMs: number };
  closing: Promise<void> | undefined;
};

/** Starts a verifier with threads of its own. Resolves when all have loaded their engine; rejects with one clear line if they cannot. */
export async function startPiscinaVerifier(config: PiscinaVerifierConfig): Promise<Verifier> {
  const threads = await startVerifierPool(config);
  return verifierOn(threads, () => threads.pool.destroy());
}

/** Like `startPiscinaVerifier`, but starts only the threads. They end with the calling one. */
export async function startVerifierPool(config: PiscinaVerifierConfig): Promise<VerifierPool> {
  const queue = new LaneQueue();
  const threads: VerifierPool = { config, queue, pool: createPool(config, queue), open: 0, failure: undefined };
  countPoolThreads(threads.pool.threads);
  // If a thread dies while it works, its task is rejected. If it dies while idle, only this event reports it.
  threads.pool.on("error", (error: Error) => {
    threads.failure = error;
  });
  await engineLoaded(threads);
  return threads;
}

/** `afterClose` is called once the verifier is closed and has finished its batches. */
export function verifierOn(threads: VerifierPool, afterClose = async (): Promise<void> => undefined): Verifier {
  const state: State = {
    threads,
    pending: new Set(),
    count: { tasks: 0, checks: 0, invalid: 0, leaves: 0, busyMs: 0 },
    closing: undefined,
  };
  return {
    verify: (batch, lane = lanes.commands) => {
      const verdict = verify(state, batch, lane);
      const done: Promise<unknown> = verdict.then(
        () => state.pending.delete(done),
        () => state.pending.delete(done),
      );
      state.pending.add(done);
      return verdict;
    },
    stats: () => statsOf(state),
    close: () => {
      state.closing ??= Promise.all(state.pending).then(afterClose);
      return state.closing;
    },
  };
}

function createPool({ engine, name, threads }: PiscinaVerifierConfig, queue: LaneQueue): VerifierPool["pool"] {
  const workerData: VerifyWorkerData = { engine, name };
  const file = new URL(`./verify-worker${extname(import.meta.filename)}`, import.meta.url);
  return createThreadPool({ file, name: "verifyTask", threadName: name, threads, workerData, queue });
}

/** An empty task, which shows whether a thread could load its engine. */
const nothing: BatchPart = { checkStart: 0, checkEnd: 0, leafStart: 0, leafEnd: 0 };

async function engineLoaded({ config, pool }: VerifierPool): Promise<void> {
  const batch = sharedBatch(emptyBatch);
  const verdict = verdictFor(batch, "shared");
  try {
    const replies = Array.from({ length: config.threads }, () =>
      pool.run(inLane({ batch, verdict, ...nothing }, lanes.votes)),
    );
    for (const reply of await Promise.all(replies)) if (!reply.ok) throw new Error(reply.reason);
  } catch (error) {
    await pool.destroy();
    throw error;
  }
}

async function verify(state: State, given: SignatureBatch, lane: Lane): Promise<BatchVerdict> {
  const { threads, count } = state;
  const { config } = threads;
  if (state.closing !== undefined) throw new Error("verifier is closed");
  if (threads.failure !== undefined) throw threads.failure;
  assertBatch(given);
  const batch = sharedBatch(given);
  const verdict = verdictFor(batch, "shared");
  // Smaller parts cost more per check, so a batch is split only if threads are idle.
  const idle = Math.max(1, config.threads - threads.open);
  const parts = splitBatch(checkCount(batch), leafCount(batch), idle, taskLimits(config.engine));
  await Promise.all(parts.map((part) => verifyPart(state, { batch, verdict, ...part }, lane)));
  if (batch.hints !== undefined && batch.hints !== given.hints) given.hints?.set(batch.hints);
  for (const valid of verdict.valid) count.invalid += 1 - valid;
  return verdict;
}

async function verifyPart(state: State, task: VerifyTask, lane: Lane): Promise<void> {
  let reached = await runTask(state, task, lane);
  // The rest of a task that took too long goes to the end of its lane, so that a batch of invalid signatures delays
  // others the least.
  while (reached < task.checkEnd) {
    reached = await runTask(state, { ...task, checkStart: reached, leafStart: task.leafEnd }, lane);
  }
}

/** Runs a task and returns the first check that it did not make. */
async function runTask({ threads, count }: State, task: VerifyTask, lane: Lane): Promise<number> {
  threads.open += 1;
  try {
    const reply = await threads.pool.run(inLane(task, lane));
    if (!reply.ok) throw new Error(reply.reason);
    count.tasks += 1;
    count.checks += reply.checkReached - task.checkStart;
    count.leaves += task.leafEnd - task.leafStart;
    count.busyMs += reply.time.busyMs;
    countTask(reply.time);
    return reply.checkReached;
  } finally {
    threads.open -= 1;
  }
}

function statsOf({ threads: { pool, queue, open }, count }: State): VerifierStats {
  return {
    threads: pool.threads.length,
    queued: queue.size,
    queuedByLane: queue.sizes,
    running: open - queue.size,
    ...count,
  };
}
