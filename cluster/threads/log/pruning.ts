/**
 * Prunes a node's log: after each agreed checkpoint, entries before it go to archives, except for the last `keepEntries`, and
 * then leave the store a few at a time.
 */

import { setTimeout } from "node:timers/promises";
import { because } from "../../../config/files/because.ts";
import { prunePoint } from "../../../consensus/catch-up/log-base.ts";
import type { Store } from "../../../ledger/store/store.ts";
import type { LogIndex } from "../../../wire/types.ts";
import { keptCheckpoints } from "../../replica/checkpoint-files.ts";
import { healthReporter } from "../../status/node-parts.ts";
import type { NodeSetup, Note } from "../boot.ts";
import { archiveFolderOf } from "./archive-folder.ts";
import { runUpkeep, type UpkeepQueue } from "./upkeep-queue.ts";

type Setup = Pick<NodeSetup, "name" | "cluster" | "dataFolder" | "storeFile" | "keepEntries" | "archiveFolder">;

/** How often the node looks for a new checkpoint. */
const lookEveryMs = 2_000;
/** Pause between two deletions, in which the log's writes go on. */
const pauseMs = 10;
/** Pause after a failure, such as a full disk. */
const retryMs = 60_000;

/** Returns a function that stops it; to be called before the store is closed. */
export function startPruning(
  setup: Setup,
  store: Pick<Store, "prune" | "commitIndex">,
  queue: UpkeepQueue,
  onNote: (note: Note) => void,
): () => Promise<void> {
  if (setup.keepEntries === 0) return async () => undefined;
  const stopping = new AbortController();
  const report = healthReporter("archives", onNote);
  let doneFor = 0;
  let retryAt = 0;
  let round: Promise<void> | undefined;
  const prune = async (): Promise<void> => {
    const kept = keptCheckpoints(setup.dataFolder);
    const [checkpoint = 0] = kept;
    if (checkpoint <= doneFor || checkpoint > store.commitIndex || performance.now() < retryAt) return;
    const upTo = prunePoint(kept, store.commitIndex, setup.keepEntries);
    const { cluster, dataFolder, storeFile } = setup;
    const job = { cluster, dataFolder, storeFile, upTo, folder: archiveFolderOf(setup) };
    while (upTo > 0 && !stopping.signal.aborted) {
      const archive = await runUpkeep(queue, stopping.signal, (jobs) => jobs.archive(job));
      if (archive === undefined) break;
      const { last, file } = archive;
      while (!stopping.signal.aborted && pruneSome(store, last) < last) await setTimeout(pauseMs);
      onNote({
        level: "info",
        text: "old entries were moved from the log to an archive",
        facts: { file, upTo: last },
      });
    }
    doneFor = checkpoint;
    report(undefined);
  };
  const look = (): void => {
    round ??= prune()
      .catch((error) => {
        if (stopping.signal.aborted) return;
        retryAt = performance.now() + retryMs;
        report(`old entries stay in the log for now: ${because(error)}; check the disk of ${archiveFolderOf(setup)}`);
      })
      .finally(() => {
        round = undefined;
      });
  };
  const timer = setInterval(look, lookEveryMs).unref();
  return async () => {
    clearInterval(timer);
    stopping.abort();
    await round;
  };
}

function pruneSome(store: Pick<Store, "prune">, limit: LogIndex): LogIndex {
  try {
    return store.prune(limit);
  } catch (error) {
    // Outside of any promise: a store that has failed must end the node.
    setImmediate(() => {
      throw error;
    });
    throw error;
  }
}
