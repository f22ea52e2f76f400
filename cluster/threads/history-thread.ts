/** The entry point of a thread that checks the old entries of a node's store once, and ends. */
import { setTimeout } from "node:timers/promises";
import { parentPort, workerData } from "node:worker_threads";
import { openDatabase } from "../../ledger/sqlite.ts";
import { checkHistory, type History } from "../../ledger/store/check-history.ts";
import type { Flaw, LogEnd } from "../../ledger/store/check-log.ts";
import { lowerPriority } from "../../pools/lower-priority.ts";
import { nameThread } from "../../pools/name-thread.ts";

export type HistoryBoot = { readonly name: string; readonly storeFile: string; readonly history: History };

/** What the thread sends before it ends. */
export type FromHistory = Flaw | "done";

/** The thread rests this many times as long as it has worked: a low priority does not spare the disk. */
const restFactor = 3;

const { name, storeFile, history }: HistoryBoot = workerData;
nameThread(`${name}/history`);
lowerPriority();

async function checkAll(): Promise<FromHistory> {
  using db = openDatabase(storeFile, "read");
  for (let reached: LogEnd | undefined; ; ) {
    const startedAt = performance.now();
    const next = checkHistory(db, history, reached);
    if (next === "done" || "reason" in next) return next;
    reached = next;
    await setTimeout(restFactor * (performance.now() - startedAt));
  }
}

void checkAll().then((end) => parentPort?.postMessage(end));
