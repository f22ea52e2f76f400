/** The thread that hashes the outcome tree for a busy applier (actors/applier/leaf-queue.ts). It runs until it is terminated. */
import { workerData } from "node:worker_threads";
import { hashForever, type LeafQueue } from "../../../actors/applier/leaf-queue.ts";
import { nameThread } from "../../../pools/name-thread.ts";

export type HasherBoot = { readonly name: string; readonly queue: LeafQueue };

const { name, queue }: HasherBoot = workerData;
nameThread(name);
hashForever(queue);
