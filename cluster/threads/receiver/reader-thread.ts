/** The entry point of the readers' thread. A receiver starts it when the first client asks for the log, and each node gets a reader on it. */
import { type MessagePort, parentPort, workerData } from "node:worker_threads";
import { answerBytesMax, type Mail, receive, start } from "../../../actors/reader.ts";
import { because } from "../../../config/files/because.ts";
import { junoVersion } from "../../../config/version.ts";
import { newestRules } from "../../../hopper/ir/rules.ts";
import { createArchiveReader } from "../../../ledger/backup/archive-reader.ts";
import { readSnapshotPart } from "../../../ledger/snapshots/snapshot-files.ts";
import type { Flaw } from "../../../ledger/store/check-log.ts";
import { DamagedEntry, openLogReader } from "../../../ledger/store/log-reader.ts";
import { loadEngine } from "../../../pools/engine.ts";
import { lowerPriority } from "../../../pools/lower-priority.ts";
import { nameThread } from "../../../pools/name-thread.ts";
import { sha256 } from "../../../pools/sha256.ts";
import type { NodeSetup } from "../boot.ts";
import { archiveFolderOf } from "../log/archive-folder.ts";

export type ReaderSetup = Pick<
  NodeSetup,
  "name" | "self" | "cluster" | "dataFolder" | "storeFile" | "secretSeed" | "servedBytesMax" | "archiveFolder"
>;

/** Starts a node's reader, which talks through `port` and closes it at its end. */
export type ReaderBoot = { readonly setup: ReaderSetup; readonly port: MessagePort };

/** What a reader sends: a frame for a connection, damage in the log, a warning, or that it has taken the last questions. */
export type FromReader =
  | { readonly connection: number; readonly frame: Uint8Array<ArrayBuffer> }
  | Flaw
  | { readonly warning: string }
  | "taken";

/**
 * On a saturated machine, this gives the reader a third of another thread's time. With the usual tenth, it serves entries only as fast as
 * a flood adds them: a returning node never catches up, and needs another snapshot whenever pruning passes it.
 */
const niceness = 5;

nameThread(workerData.name);
lowerPriority(niceness);
if (parentPort === null) throw new Error("the reader runs on a thread of its own");
// It signs one answer at a time, so an engine for batches would only take memory.
const engine = await loadEngine("openssl");
const version = junoVersion();
parentPort.on("message", runReader);

function runReader({ setup, port }: ReaderBoot): void {
  const { self, cluster, dataFolder, storeFile, secretSeed, servedBytesMax } = setup;
  const log = openLogReader(storeFile, cluster);
  let timer: NodeJS.Timeout | undefined;
  const post = (message: FromReader, transfer: ArrayBuffer[] = []): void => port.postMessage(message, transfer);
  const state = start(
    { self, cluster, hash: sha256, version, rules: newestRules, servedBytesMax },
    {
      commitIndex: log.commitIndex,
      configurations: (from) => log.changesAbove(from, answerBytesMax),
      read: (from, entriesMax, bytesMax) => {
        try {
          return log.read(from, entriesMax, bytesMax);
        } catch (error) {
          if (error instanceof DamagedEntry) post(error.flaw);
          throw error;
        }
      },
      readArchived: createArchiveReader({
        store: storeFile,
        cluster,
        folder: archiveFolderOf(setup),
        onUnreadable: (path, error) =>
          post({
            warning: `gateways cannot get entries from ${path}: ${because(error)}; check it with juno audit, restore it from a copy, and restart the node`,
          }),
      }),
      readSnapshot: (index, chunk) => readSnapshotPart(dataFolder, index, chunk),
      sign: (input) => engine.sign(input, secretSeed),
      reply: (connection, frame) =>
        post({ connection, frame: frame as Uint8Array<ArrayBuffer> }, [frame.buffer as ArrayBuffer]),
      now: () => performance.now(),
      later: (ms) => {
        clearTimeout(timer);
        timer = setTimeout(() => receive(state, { kind: "later" }), ms);
      },
    },
  );
  port.on("message", (message: readonly Mail[] | "stop") => {
    if (message === "stop") {
      clearTimeout(timer);
      log.close();
      port.close();
      return;
    }
    for (const mail of message) receive(state, mail);
    post("taken");
  });
}
