/** Starts the thread of hasher-thread.ts. */

import { extname } from "node:path";
import { Worker } from "node:worker_threads";
import { isRunning, type LeafQueue } from "../../../actors/applier/leaf-queue.ts";
import { because } from "../../../config/files/because.ts";
import { threadOptions } from "../../../pools/thread-options.ts";
import { countHelperThread } from "../thread-times.ts";
import type { HasherBoot } from "./hasher-thread.ts";

/** It ends with the calling thread. If it cannot start, the applier goes on hashing alone; a later error ends that thread too. */
export function startHasher(node: string, queue: LeafQueue, warn: (text: string) => void): Worker {
  const workerData: HasherBoot = { name: `${node}/hasher`, queue };
  const file = new URL(`./hasher-thread${extname(import.meta.filename)}`, import.meta.url);
  const worker = new Worker(file, { name: workerData.name, workerData, ...threadOptions });
  countHelperThread("hasher", worker, "futex");
  worker.on("error", (error) => {
    if (isRunning(queue)) throw error;
    warn(`the applier hashes outcomes itself until a restart: ${because(error)}`);
  });
  worker.unref();
  return worker;
}
