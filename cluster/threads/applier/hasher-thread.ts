/** The thread that hashes the outcome tree and writes kept results for a busy applier (actors/applier/leaf-queue.ts), until it is terminated. */
import { workerData } from "node:worker_threads";
import { hashForever, type LeafQueue } from "../../../actors/applier/leaf-queue.ts";
import { writeWhole } from "../../../ledger/scratch-file.ts";
import { nameThread } from "../../../pools/name-thread.ts";

export type HasherBoot = { readonly name: string; readonly queue: LeafQueue };

const { name, queue }: HasherBoot = workerData;
nameThread(name);
hashForever(queue, (file, at, bytes) => {
  try {
    writeWhole(file, at, bytes);
    return 0;
  } catch (error) {
    if (error instanceof Error && "errno" in error && typeof error.errno === "number") return error.errno;
    throw error;
  }
});
