/** The entry point of the thread that checks and archives old entries, at a low priority (upkeep-queue.ts). */
import { setTimeout } from "node:timers/promises";
import { workerData } from "node:worker_threads";
import { expose } from "comlink";
import { because } from "../../../config/files/because.ts";
import { archiveLog } from "../../../ledger/backup/archive.ts";
import type { Copy } from "../../../ledger/backup/copy-log.ts";
import { openDatabase } from "../../../ledger/sqlite.ts";
import { checkHistory, type History } from "../../../ledger/store/check-history.ts";
import type { Flaw, LogEnd } from "../../../ledger/store/check-log.ts";
import { syncFolder } from "../../../ledger/sync-folder.ts";
import { endpointOf } from "../../../pools/endpoint.ts";
import { lowerPriority } from "../../../pools/lower-priority.ts";
import { nameThread } from "../../../pools/name-thread.ts";
import type { LogIndex } from "../../../wire/types.ts";
import type { NodeSetup } from "../boot.ts";

type ArchiveJob = Pick<NodeSetup, "cluster" | "dataFolder" | "storeFile"> & {
  readonly upTo: LogIndex;
  readonly folder: string;
};

export type UpkeepJobs = { readonly check: typeof check; readonly archive: typeof archive };

/** A check rests this many times as long as it has worked: a low priority does not spare the disk. */
const restFactor = 3;

/** Checks the entries after `from` for about `checkMs`. Returns how far it came, or the first wrong index. */
async function check(
  storeFile: string,
  history: History,
  from: LogEnd | undefined,
  checkMs: number,
): Promise<LogEnd | Flaw | "done"> {
  using db = openDatabase(storeFile, "read");
  const endAt = performance.now() + checkMs;
  for (let reached = from; ;) {
    const startedAt = performance.now();
    const next = checkHistory(db, history, reached);
    if (next === "done" || "reason" in next) return next;
    reached = next;
    await setTimeout(restFactor * (performance.now() - startedAt));
    if (performance.now() >= endAt) return reached;
  }
}

/** Returns undefined if there is nothing to archive. */
function archive({ cluster, dataFolder, storeFile, upTo, folder }: ArchiveJob): Copy | undefined {
  try {
    // A start needs the checkpoint once the entries before it are gone, so its name must be on the disk.
    syncFolder(dataFolder);
    return archiveLog(storeFile, cluster, upTo, { folder });
  } catch (error) {
    // Comlink would drop the code and the path.
    throw new Error(because(error));
  }
}

nameThread(workerData.name);
lowerPriority();
expose({ check, archive } satisfies UpkeepJobs, endpointOf(workerData.port));
