/** The entry point of a thread that archives old entries once, and ends. */
import { parentPort, workerData } from "node:worker_threads";
import { archiveLog } from "../../ledger/backup/archive.ts";
import type { Copy } from "../../ledger/backup/copy-log.ts";
import { syncFolder } from "../../ledger/sync-folder.ts";
import { lowerPriority } from "../../pools/lower-priority.ts";
import { nameThread } from "../../pools/name-thread.ts";
import type { LogIndex } from "../../wire/types.ts";
import type { NodeSetup } from "./boot.ts";

export type ArchiveBoot = Pick<NodeSetup, "name" | "cluster" | "dataFolder" | "storeFile"> & {
  readonly upTo: LogIndex;
  readonly folder: string;
};

/** What the thread sends before it ends; undefined if there was nothing to archive. */
export type FromArchive = Copy | undefined;

const { name, cluster, dataFolder, storeFile, upTo, folder }: ArchiveBoot = workerData;
nameThread(`${name}/archive`);
lowerPriority();
// A start needs the checkpoint once the entries before it are gone, so its name must be on the disk.
syncFolder(dataFolder);
parentPort?.postMessage(archiveLog(storeFile, cluster, upTo, { folder }));
