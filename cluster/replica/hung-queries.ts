/**
 * Remembers across a restart which query never returned. No time limit ends native code such as SQLite, and the hung thread cannot
 * write a file, so a second thread watches it. A quick query writes nothing, and is not blamed for a crash.
 */
import { existsSync, readFileSync } from "node:fs";
import { Worker } from "node:worker_threads";
import { bytesToHex } from "@noble/hashes/utils.js";

export type HungQueries = {
  /** True if an earlier process ended while this version was stuck in this question. */
  readonly has: (version: string, question: Uint8Array) => boolean;
  readonly begin: (version: string, question: Uint8Array) => void;
  /** Does nothing if no query has begun. */
  readonly end: () => void;
};

/** `cells[0]` is odd while a query runs, and `cells[1]` is the length of its version and question in `bytes`. */
type Shared = { readonly cells: Int32Array; readonly bytes: Buffer };

/** A query is noted once it has run for one to two such periods. */
const periodMs = 1000;
const versionBytes = 64;
/** More than any question has. */
const questionBytesMax = 64 * 1024;

/** Appends a line while one query keeps running, and removes it if that query ends after all. */
const watcher = `
  const { appendFileSync, statSync, truncateSync } = process.getBuiltinModule("node:fs");
  const { file, cells, bytes } = process.getBuiltinModule("node:worker_threads").workerData;
  for (const pause = new Int32Array(new SharedArrayBuffer(4)); ; ) {
    const turn = Atomics.load(cells, 0);
    Atomics.wait(pause, 0, 0, ${periodMs});
    const running = Buffer.from(bytes.subarray(0, Atomics.load(cells, 1)));
    if ((turn & 1) === 0 || Atomics.load(cells, 0) !== turn) continue;
    const size = statSync(file, { throwIfNoEntry: false })?.size ?? 0;
    appendFileSync(file, running.toString("latin1", 0, ${versionBytes}) + " " + running.toString("hex", ${versionBytes}) + "\\n");
    while (Atomics.load(cells, 0) === turn) Atomics.wait(cells, 0, turn);
    truncateSync(file, size);
  }`;

/** By file, since a gateway may open its state many times. */
const watched = new Map<string, Shared>();

/** The first query starts the thread. */
export function openHungQueries(file: string, warn: (text: string) => void): HungQueries {
  const lines = new Set(existsSync(file) ? readFileSync(file, "utf8").split("\n").filter(Boolean) : []);
  return {
    has: (version, question) => lines.size > 0 && lines.has(`${version} ${bytesToHex(question)}`),
    begin: (version, question) => {
      const { cells, bytes } = watched.get(file) ?? startWatcher(file, warn);
      const kept = question.subarray(0, questionBytesMax);
      bytes.write(version, "latin1");
      bytes.set(kept, versionBytes);
      Atomics.store(cells, 1, versionBytes + kept.length);
      Atomics.add(cells, 0, 1);
    },
    end: () => {
      const cells = watched.get(file)?.cells;
      if (cells === undefined) return;
      Atomics.add(cells, 0, Atomics.load(cells, 0) & 1);
      Atomics.notify(cells, 0);
    },
  };
}

function startWatcher(file: string, warn: (text: string) => void): Shared {
  const cells = new Int32Array(new SharedArrayBuffer(8));
  const bytes = Buffer.from(new SharedArrayBuffer(versionBytes + questionBytesMax));
  const worker = new Worker(watcher, {
    name: "juno/query-watch",
    eval: true,
    execArgv: [],
    workerData: { file, cells, bytes },
  });
  worker.on("error", (error) => {
    watched.delete(file);
    warn(`a slow query could not be noted in ${file}: ${error}`);
  });
  worker.unref();
  watched.set(file, { cells, bytes });
  return { cells, bytes };
}
