/** The verifier on threads: a Piscina pool of `verify-worker` threads with a queue by priority. */
import { extname } from "node:path";
import type { Piscina } from "piscina";
import type { EngineName } from "./engine.ts";
import { inLane, LaneQueue } from "./lane-queue.ts";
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

type State = {
  readonly config: PiscinaVerifierConfig;
  readonly queue: LaneQueue;
  readonly pool: Piscina<VerifyTask, VerifyReply>;
  /** Batches whose verdict is pending. */
  readonly pending: Set<Promise<unknown>>;
  readonly count: { open: number; tasks: number; checks: number; invalid: number; leaves: number; busyMs: number };
  failure: Error | undefined;
  closing: Promise<void> | undefined;
};

/** Starts the threads. Resolves when all have loaded their engine; rejects with one clear line if they cannot. */
export async function startPiscinaVerifier(config: PiscinaVerifierConfig): Promise<Verifier> {
  const queue = new LaneQueue();
  const state: State = {
    config,
    queue,
    pool: createPool(config, queue),
    pending: new Set(),
    count: { open: 0, tasks: 0, checks: 0, invalid: 0, leaves: 0, busyMs: 0 },
    failure: undefined,
    closing: undefined,
  };
  // If a thread dies while it works, its task is rejected. If it dies while idle, only this event reports it.
  state.pool.on("error", (error: Error) => {
    state.failure = error;
  });
  await engineLoaded(state);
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
      state.closing ??= Promise.all(state.pending).then(() => state.pool.destroy());
      return state.closing;
    },
  };
}

function createPool({ engine, name, threads }: PiscinaVerifierConfig, queue: LaneQueue): State["pool"] {
  const workerData: VerifyWorkerData = { engine, name };
  const file = new URL(`./verify-worker${extname(import.meta.filename)}`, import.meta.url);
  return createThreadPool({ file, name: "verifyTask", threads, workerData, queue });
}

/** An empty task, which shows whether a thread could load its engine. */
const nothing: BatchPart = { checkStart: 0, checkEnd: 0, leafStart: 0, leafEnd: 0 };

async function engineLoaded({ config, pool }: State): Promise<void> {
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
  const { config, count } = state;
  if (state.closing !== undefined) throw new Error("verifier is closed");
  if (state.failure !== undefined) throw state.failure;
  assertBatch(given);
  const batch = sharedBatch(given);
  const verdict = verdictFor(batch, "shared");
  // Smaller parts cost more per check, so a batch is split only if threads are idle.
  const idle = Math.max(1, config.threads - count.open);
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
async function runTask({ pool, count }: State, task: VerifyTask, lane: Lane): Promise<number> {
  count.open += 1;
  try {
    const reply = await pool.run(inLane(task, lane));
    if (!reply.ok) throw new Error(reply.reason);
    count.tasks += 1;
    count.checks += reply.checkReached - task.checkStart;
    count.leaves += task.leafEnd - task.leafStart;
    count.busyMs += reply.busyMs;
    return reply.checkReached;
  } finally {
    count.open -= 1;
  }
}

function statsOf({ pool, queue, count }: State): VerifierStats {
  const { open, ...done } = count;
  return {
    threads: pool.threads.length,
    queued: queue.size,
    queuedByLane: queue.sizes,
    running: open - queue.size,
    ...done,
  };
}
