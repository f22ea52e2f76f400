/** Starts the thread of hasher-thread.ts. */
import { extname } from "node:path";
import { Worker } from "node:worker_threads";
import type { LeafQueue } from "../../actors/applier/leaf-queue.ts";
import { threadMemory } from "../../pools/thread-memory.ts";
import type { HasherBoot } from "./hasher-thread.ts";
import { countHelperThread } from "./thread-cpu.ts";

/** It ends with the calling thread. Its error is left unhandled, and so ends that thread too. */
export function startHasher(node: string, queue: LeafQueue): Worker {
  const workerData: HasherBoot = { name: `${node}/hasher`, queue };
  const file = new URL(`./hasher-thread${extname(import.meta.filename)}`, import.meta.url);
  const worker = new Worker(file, { name: workerData.name, workerData, resourceLimits: threadMemory });
  countHelperThread("hasher", worker);
  worker.unref();
  return worker;
}
