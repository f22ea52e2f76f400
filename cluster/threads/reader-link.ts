/** The receiver's side of the reader: starts its thread at the first question, and passes questions and answers. */
import { extname } from "node:path";
import { Worker } from "node:worker_threads";
import { keyOf, type Mail, type Question } from "../../actors/reader.ts";
import { threadMemory } from "../../pools/thread-memory.ts";
import { stopDamaged } from "./history-check.ts";
import type { FromReader, ReaderBoot } from "./reader-thread.ts";

export type ReaderLink = {
  /** Replaces an earlier question of the same client that was not passed on. */
  readonly ask: (question: Question) => void;
  /** A client's connection has closed, and needs no more news. */
  readonly forget: (connection: number) => void;
  /** Closes the reader's connection to the store, which has to happen before the store is closed. */
  readonly close: () => Promise<void>;
};

type Config = {
  readonly setup: ReaderBoot;
  readonly reply: (connection: number, frame: Uint8Array) => void;
  readonly warn: (text: string) => void;
};

/** How long clients get no answers after the reader has failed. Unless its log is damaged, the node goes on. */
const restartMs = 10_000;

export function createReaderLink({ setup, reply, warn }: Config): ReaderLink {
  let worker: Worker | undefined;
  let failedAt = Number.NEGATIVE_INFINITY;
  let isTaking = false;
  let closing = false;
  const waiting = new Map<number, Question>();
  const closed: Mail[] = [];

  function begin(): Worker {
    const { name, self, cluster, dataFolder, storeFile, secretSeed, servedBytesMax } = setup;
    const workerData: ReaderBoot = { name, self, cluster, dataFolder, storeFile, secretSeed, servedBytesMax };
    const begun = new Worker(new URL(`./reader-thread${extname(import.meta.filename)}`, import.meta.url), {
      name: `${name}/reader`,
      workerData,
      resourceLimits: threadMemory,
    });
    begun.on("message", (message: FromReader) => {
      if (message !== "taken" && "reason" in message) return stopDamaged(setup, message);
      if (message !== "taken") return reply(message.connection, message.frame);
      isTaking = false;
      return pass();
    });
    begun.on("error", (error: Error) => {
      if (!closing) warn(`clients cannot follow the log here: ${error.message}`);
    });
    begun.on("exit", () => {
      worker = undefined;
      isTaking = false;
      failedAt = performance.now();
    });
    return begun;
  }

  /** Only one message at a time is on its way, so that questions never fill the thread's memory. */
  function pass(): void {
    if (isTaking || closing || waiting.size + closed.length === 0 || performance.now() - failedAt < restartMs) return;
    isTaking = true;
    worker ??= begin();
    const requests = waiting.values().map((question): Mail => ({ kind: "request", question }));
    worker.postMessage([...requests, ...closed.splice(0)]);
    waiting.clear();
  }

  return {
    ask: (question) => {
      waiting.set(keyOf(question), question);
      pass();
    },
    forget: (connection) => {
      if (worker !== undefined) closed.push({ kind: "closed", connection });
      pass();
    },
    close: async () => {
      closing = true;
      const running = worker;
      if (running === undefined) return;
      const ended = new Promise((resolve) => running.once("exit", resolve));
      running.postMessage("stop");
      await ended;
    },
  };
}
