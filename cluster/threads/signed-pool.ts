/**
 * Checks end users' signatures in committed entries on other threads, while the applier runs the entries before them. The threads start
 * with the first such command. No outcome depends on them: where they have no result, the state machine checks by itself.
 */
import { extname } from "node:path";
import { Piscina } from "piscina";
import type { Io } from "../../actors/applier.ts";
import { threadMemory } from "../../pools/thread-memory.ts";
import { beginsSigned } from "../../state-machine/contract-command.ts";
import { digestAt, type Entries } from "../../wire/entries.ts";
import { because } from "../files/because.ts";
import type { NodeSetup } from "./boot.ts";
import type { SignedTask, SignedWorkerData } from "./signed-thread.ts";

export type SignedPool = {
  readonly verifyAhead: NonNullable<Io["verifyAhead"]>;
  readonly close: () => Promise<void>;
};

type Setup = Pick<NodeSetup, "engine" | "cluster" | "self" | "verifierThreads">;

type State = {
  readonly setup: Setup;
  readonly warn: (text: string) => void;
  pool: Piscina<SignedTask, void> | undefined;
  stage: "starting" | "ready" | "ended";
};

/** A thread that reports nothing for this long is not waited for, until the next entries. */
const waitMsMax = 1_000;
/** Fewer rows are not worth waking another thread. */
const rowsPerThreadMin = 8;

export function createSignedPool(setup: Setup, warn: (text: string) => void): SignedPool {
  const state: State = { setup, warn, pool: undefined, stage: "starting" };
  return {
    verifyAhead: (entries) => verifyAhead(state, entries),
    close: async () => {
      state.stage = "ended";
      await state.pool?.destroy();
    },
  };
}

function verifyAhead(state: State, entries: Entries): ReturnType<SignedPool["verifyAhead"]> {
  const { count, data, payloadStarts } = entries;
  const rows: number[] = [];
  for (let row = 0; row < count; row++) if (beginsSigned(data[payloadStarts[row] ?? 0])) rows.push(row);
  if (rows.length === 0 || state.stage === "ended") return undefined;
  try {
    state.pool ??= startPool(state, entries);
  } catch (error) {
    // The system may refuse further threads.
    fail(state, error);
  }
  const { pool, stage, setup } = state;
  if (pool === undefined || stage !== "ready") return undefined;
  // The threads take rows in turn, so that all of them work on those that the applier needs next.
  const threads = Math.min(setup.verifierThreads, Math.ceil(rows.length / rowsPerThreadMin));
  const tasks = Array.from({ length: threads }, (_, thread) =>
    taskOf(
      entries,
      rows.filter((_, i) => i % threads === thread),
    ),
  );
  for (const task of tasks) pool.run(task).catch((error: unknown) => fail(state, error));
  return readerOf(rows, tasks);
}

/** Rows have to be read in ascending order. */
function readerOf(rows: readonly number[], tasks: readonly SignedTask[]): (row: number) => Uint8Array | undefined {
  let next = 0;
  let waitMs = waitMsMax;
  return (row) => {
    while ((rows[next] ?? row) < row) next++;
    const task = tasks[next % tasks.length];
    if (rows[next] !== row || task === undefined) return undefined;
    const place = Math.floor(next / tasks.length);
    for (let done = Atomics.load(task.done, 0); done <= place; done = Atomics.load(task.done, 0)) {
      if (Atomics.wait(task.done, 0, done, waitMs) !== "timed-out") continue;
      waitMs = 0;
      return undefined;
    }
    return task.found[place] === 1 ? digestAt(task.found.subarray(task.rows.length), place) : undefined;
  };
}

function taskOf(entries: Entries, rows: readonly number[]): SignedTask {
  const memory = new SharedArrayBuffer(4 + 33 * rows.length);
  return { entries, rows, done: new Int32Array(memory, 0, 1), found: new Uint8Array(memory, 4) };
}

function startPool(state: State, entries: Entries): Piscina<SignedTask, void> {
  const { engine, cluster, self, verifierThreads: threads } = state.setup;
  const workerData: SignedWorkerData = { engine, cluster, name: `node${self}/verify` };
  const pool = new Piscina<SignedTask, void>({
    filename: new URL(`./signed-thread${extname(import.meta.filename)}`, import.meta.url).href,
    name: "verifySigned",
    resourceLimits: threadMemory,
    minThreads: threads,
    maxThreads: threads,
    idleTimeout: Number.POSITIVE_INFINITY,
    // No task may wait in Piscina's queue, which only moves while the applier does not wait.
    concurrentTasksPerWorker: Number.POSITIVE_INFINITY,
    recordTiming: false,
    trackUnmanagedFds: false,
    workerData,
  });
  pool.on("error", (error: unknown) => fail(state, error));
  Promise.all(Array.from({ length: threads }, () => pool.run(taskOf(entries, [])))).then(
    () => {
      if (state.stage === "starting") state.stage = "ready";
    },
    (error: unknown) => fail(state, error),
  );
  return pool;
}

function fail(state: State, error: unknown): void {
  if (state.stage !== "ended")
    state.warn(`the applier checks end users' signatures itself from now on: ${because(error)}`);
  state.stage = "ended";
}
