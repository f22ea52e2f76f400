/** The receiver's side of the reader: starts it at the first question, and passes questions and answers. */

import { extname } from "node:path";
import { MessageChannel, type MessagePort, Worker } from "node:worker_threads";
import { keyOf, type Mail, type Question } from "../../../actors/reader.ts";
import { threadOptions } from "../../../pools/thread-options.ts";
import { stuckMs } from "../../http/limits.ts";
import type { ReportHealth } from "../../status/node-parts.ts";
import { stopDamaged } from "../log/history-check.ts";
import type { SharedParts } from "../shared-parts.ts";
import type { FromReader, ReaderBoot, ReaderSetup } from "./reader-thread.ts";

/** The thread of all readers of a process, and the functions that report its failure. */
export type ReaderThread = { readonly worker: Worker; readonly onError: Set<(error: Error) => void> };

export type ReaderLink = {
  /** Replaces an earlier question of the same client that was not passed on. */
  readonly ask: (question: Question) => void;
  /** A client's connection has closed, and needs no more news. */
  readonly forget: (connection: number) => void;
  /** Closes the reader's connection to the store, which has to happen before the store is closed. */
  readonly close: () => Promise<void>;
};

type Config = {
  readonly setup: ReaderSetup;
  readonly shared: Pick<SharedParts, "owner" | "reader">;
  readonly reply: (connection: number, frame: Uint8Array) => void;
  readonly warn: ReportHealth;
  /** The reader works, but cannot use an archive. */
  readonly warnOfArchive: (text: string) => void;
};

/** How long clients get no answers after the reader has failed. Unless its log is damaged, the node goes on. */
const restartMs = 10_000;
/** The reader has a low priority, so it gets longer than an actor before it counts as stuck. */
const readerStuckMs = 3 * stuckMs;
const stuckWarning = `clients cannot follow the log here: a read has lasted ${readerStuckMs / 1000} s; check the disks of the store and the archives`;

function startReaderThread(shared: Config["shared"]): ReaderThread {
  const name = `${shared.owner}/reader`;
  const file = new URL(`./reader-thread${extname(import.meta.filename)}`, import.meta.url);
  const worker = new Worker(file, { name, workerData: { name }, ...threadOptions });
  const thread: ReaderThread = { worker, onError: new Set() };
  worker.on("error", (error: Error) => {
    for (const report of thread.onError) report(error);
  });
  worker.on("exit", () => {
    shared.reader = undefined;
  });
  shared.reader = thread;
  return thread;
}

export function createReaderLink({ setup, shared, reply, warn, warnOfArchive }: Config): ReaderLink {
  let thread: ReaderThread | undefined;
  let port: MessagePort | undefined;
  let failedAt = Number.NEGATIVE_INFINITY;
  /** Runs from a message to the reader until it has taken that. */
  let taking: NodeJS.Timeout | undefined;
  let closing = false;
  const waiting = new Map<number, Question>();
  const closed: Mail[] = [];
  const onError = (error: Error): void =>
    warn(`clients cannot follow the log here: ${error.message}; if this lasts, restart the node`);
  const endTaking = (): void => {
    clearTimeout(taking);
    taking = undefined;
  };

  function begin(): MessagePort {
    const { name, self, cluster, dataFolder, storeFile, secretSeed, servedBytesMax, archiveFolder } = setup;
    const { port1: begun, port2 } = new MessageChannel();
    const boot: ReaderBoot = {
      setup: { name, self, cluster, dataFolder, storeFile, secretSeed, servedBytesMax, archiveFolder },
      port: port2,
    };
    thread = shared.reader ?? startReaderThread(shared);
    thread.onError.add(onError);
    thread.worker.postMessage(boot, [port2]);
    begun.on("message", (message: FromReader) => {
      if (message !== "taken" && "reason" in message) return stopDamaged(setup, message);
      if (message !== "taken" && "warning" in message) return warnOfArchive(message.warning);
      if (message !== "taken") return reply(message.connection, message.frame);
      warn(undefined);
      endTaking();
      return pass();
    });
    // The end of the thread closes it too.
    begun.on("close", () => {
      port = undefined;
      endTaking();
      failedAt = performance.now();
    });
    return begun;
  }

  /** Only one message at a time is on its way, so that questions never fill the thread's memory. */
  function pass(): void {
    if (taking || closing || waiting.size + closed.length === 0 || performance.now() - failedAt < restartMs) return;
    taking = setTimeout(warn, readerStuckMs, stuckWarning).unref();
    port ??= begin();
    const requests = waiting.values().map((question): Mail => ({ kind: "request", question }));
    port.postMessage([...requests, ...closed.splice(0)]);
    waiting.clear();
  }

  return {
    ask: (question) => {
      waiting.set(keyOf(question), question);
      pass();
    },
    forget: (connection) => {
      if (port !== undefined) closed.push({ kind: "closed", connection });
      pass();
    },
    close: async () => {
      closing = true;
      thread?.onError.delete(onError);
      const running = port;
      if (running === undefined) return;
      const ended = new Promise((resolve) => running.once("close", resolve));
      running.postMessage("stop");
      await ended;
    },
  };
}
