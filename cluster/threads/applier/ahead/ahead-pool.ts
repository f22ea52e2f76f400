/**
 * Runs the plain calls of large batches on other threads, shortly before the applier needs their results
 * (docs/decisions/0030-running-ahead.md). No outcome depends on these threads: the state machine checks each result, and runs the call
 * itself if the result is wrong, missing or late.
 */
import { extname } from "node:path";
import { Worker } from "node:worker_threads";
import { because } from "../../../../config/files/because.ts";
import { sharedMemory } from "../../../../pools/shared-memory.ts";
import { threadOptions } from "../../../../pools/thread-options.ts";
import {
  type Ahead,
  beginAhead,
  endAhead,
  nextPages,
  tablesOfModules,
} from "../../../../state-machine/ahead/begin-ahead.ts";
import type { CallRecord } from "../../../../state-machine/ahead/call-record.ts";
import { beginsCall } from "../../../../state-machine/contract-command.ts";
import type { StateMachine } from "../../../../state-machine/state-machine.ts";
import { type Entries, lastOf, type Segment } from "../../../../wire/entries.ts";
import { countHelperThread } from "../../thread-times.ts";
import type { AheadBoot, AheadMail } from "./ahead-thread.ts";
import { type Attempts, createAttempts, isAttemptDue, isWasteful, isWorthwhile } from "./attempts.ts";
import {
  chunkRows,
  createRecordRing,
  haveAllStarted,
  microsecondsAt,
  passTo,
  type RecordRing,
  startAt,
  waitForChunk,
} from "./record-ring.ts";

export type AheadPool = {
  readonly machine: StateMachine;
  /** The node's name. */
  readonly name: string;
  readonly warn: (text: string) => void;
  /** 0 after a thread has failed. */
  threads: number;
  readonly attempts: Attempts;
  running: Running | undefined;
  /** The number of calls whose results the applier has taken. */
  taken: number;
};

/** The threads of one attempt. They end with it, and so does their memory. */
type Running = {
  readonly ahead: Ahead;
  readonly ring: RecordRing;
  readonly workers: readonly Worker[];
  readonly idle: NodeJS.Timeout;
  /** The entries that the threads have got and the applier has not passed, by their indexes, with the chunk of the first one. */
  readonly sent: { readonly first: number; readonly last: number; readonly chunk: number }[];
  nextChunk: number;
  /** The chunk that the applier is in, and whether it came in time. */
  chunk: number;
  isFilled: boolean;
};

/** The applier runs fewer calls in the time that it would wait for the first results. */
const batchCallsMin = 32;
/** Long enough for a thread that still compiles its code, or that waits for a processor. */
const waitMsMax = 100;
const idleMs = 10_000;
/** The ring counts chunks in 32 bits. */
const chunksMax: number = 2 ** 30;

export function createAheadPool(given: Pick<AheadPool, "machine" | "name" | "warn" | "threads">): AheadPool {
  return { ...given, attempts: createAttempts(), running: undefined, taken: 0 };
}

/** To be called with all entries just before the applier gets them. */
export function sendAhead(pool: AheadPool, segments: readonly Segment[]): void {
  const { machine, attempts } = pool;
  const { contracts } = machine;
  if (pool.running !== undefined && !mayGoOn(pool, pool.running)) stopAhead(pool);
  pool.running?.sent.splice(0);
  const countRows = (): number => tablesOfModules(contracts).reduce((sum, { size }) => sum + size, 0);
  for (const segment of segments) {
    const calls = pool.threads === 0 ? 0 : callsIn(segment.entries);
    if (calls < batchCallsMin) continue;
    if (pool.running === undefined && isAttemptDue(attempts, calls, contracts.revision, countRows)) start(pool);
    if (pool.running !== undefined) send(pool.running, segment, calls, machine.knownTime());
  }
}

function mayGoOn({ attempts }: AheadPool, { ahead, nextChunk }: Running): boolean {
  const isUsedUp = ahead.pages.isWorn || nextChunk >= chunksMax;
  return ahead.revision === ahead.contracts.revision && !isUsedUp && isWorthwhile(attempts);
}

function callsIn({ count, data, payloadStarts }: Entries): number {
  let calls = 0;
  for (let row = 0; row < count; row++) if (beginsCall(data[payloadStarts[row] ?? 0])) calls++;
  return calls;
}

function start(pool: AheadPool): void {
  const ahead = beginAhead(pool.machine, sharedMemory);
  if (ahead === undefined) return;
  const ring = createRecordRing(pool.threads);
  const workers: Worker[] = [];
  const idle = setTimeout(() => stopAhead(pool), idleMs).unref();
  pool.running = { ahead, ring, workers, idle, sent: [], nextChunk: 0, chunk: -1, isFilled: false };
  const file = new URL(`./ahead-thread${extname(import.meta.filename)}`, import.meta.url);
  try {
    for (let position = 0; position < ring.threads; position++) {
      const workerData: AheadBoot = { name: `${pool.name}/ahead-${position}`, position, setting: ahead.setting, ring };
      const worker = new Worker(file, { name: workerData.name, workerData, ...threadOptions });
      workers.push(worker);
      countHelperThread(`ahead-${position}`, worker, "futex");
      worker.on("error", (error) => fail(pool, error)).unref();
    }
  } catch (error) {
    fail(pool, error);
  }
}

function fail(pool: AheadPool, error: unknown): void {
  if (pool.threads > 0) pool.warn(`the applier runs all calls itself until a restart: ${because(error)}`);
  pool.threads = 0;
  stopAhead(pool);
}

export function stopAhead(pool: AheadPool): void {
  if (pool.running === undefined) return;
  const { ahead, workers, idle } = pool.running;
  pool.running = undefined;
  clearTimeout(idle);
  endAhead(ahead);
  for (const worker of workers) void worker.terminate();
}

function send(running: Running, segment: Segment, calls: number, now: number): void {
  const { ahead, ring, nextChunk: chunk } = running;
  const { first, entries } = segment;
  running.idle.refresh();
  const pages = nextPages(ahead, calls);
  const isReady = ahead.pages.passes > 0 && haveAllStarted(ring);
  const mail: AheadMail = isReady ? { pages, calls: { entries, chunk, now } } : { pages };
  for (const worker of running.workers) worker.postMessage(mail);
  if (!isReady) return;
  running.sent.push({ first, last: lastOf(segment), chunk });
  running.nextChunk += Math.ceil(entries.count / chunkRows);
}

/** The state machine's `apply`, with the results of the pool. */
export function applyWith(pool: AheadPool): StateMachine["apply"] {
  const { machine, attempts } = pool;
  return (payload, client, index, verified) => {
    const { running } = pool;
    const row = running && rowOf(running, index, attempts);
    if (running === undefined || row === undefined) return machine.apply(payload, client, index, verified);
    const { ahead, ring, chunk } = running;
    const { bytes, view } = ring;
    const start = startAt(ring, chunk, row);
    const record: CallRecord = { bytes, view, start, pages: ahead.pages, revision: ahead.revision, isTaken: false };
    const outcome = machine.apply(payload, client, index, verified, start === 0 ? undefined : record);
    const us = microsecondsAt(ring, chunk, row);
    if (record.isTaken) {
      pool.taken++;
      attempts.usedUs += us;
    } else attempts.wastedUs += us;
    return outcome;
  };
}

/** Moves on to the chunk of this entry, and returns its row there; undefined if the entry was not sent, or its chunk is late. */
function rowOf(running: Running, index: number, attempts: Attempts): number | undefined {
  const { sent, ring } = running;
  while ((sent[0]?.last ?? index) < index) sent.shift();
  const [entries] = sent;
  if (entries === undefined || index < entries.first) return undefined;
  const chunk = entries.chunk + Math.floor((index - entries.first) / chunkRows);
  if (chunk !== running.chunk) {
    running.chunk = chunk;
    passTo(ring, chunk);
    // Threads that are stuck must not cost a wait for each chunk of a long batch.
    running.isFilled = waitForChunk(ring, chunk, isWasteful(attempts) ? 0 : waitMsMax);
    if (!running.isFilled) attempts.wastedUs += 1000 * waitMsMax;
  }
  return running.isFilled ? (index - entries.first) % chunkRows : undefined;
}
