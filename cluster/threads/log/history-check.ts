/**
 * A start checks the store only from the checkpoint on. A thread checks the older entries afterwards, and damage ends the node, as it
 * does at any other read. The file `damaged` then has the index, so that the next start refuses the store at once.
 */

import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { because } from "../../../config/files/because.ts";
import { restoreAdvice } from "../../../ledger/sqlite.ts";
import type { History } from "../../../ledger/store/check-history.ts";
import type { Flaw, LogEnd } from "../../../ledger/store/check-log.ts";
import type { Store } from "../../../ledger/store/store.ts";
import { keptCheckpoints } from "../../replica/checkpoint-files.ts";
import { healthReporter } from "../../status/node-parts.ts";
import type { NodeSetup, Note } from "../boot.ts";
import { runUpkeep, type UpkeepQueue } from "./upkeep-queue.ts";

type Setup = Pick<NodeSetup, "name" | "dataFolder" | "storeFile">;

/** The node first connects and catches up. */
const delayMs = 1_000;
/** After this time, the check of a long log lets other jobs pass. */
const jobMs = 500;

/**
 * Loads the store from the newest checkpoint on. The checkpoint is not proven yet, but nothing depends on that: a replay from an earlier
 * state checks each row that it reads.
 */
export function loadFromCheckpoint({ dataFolder }: Setup, store: Pick<Store, "load">): ReturnType<Store["load"]> {
  const marker = join(dataFolder, "damaged");
  const isMarked = existsSync(marker);
  const damagedAt = isMarked ? Number(readFileSync(marker, "utf8")) || 0 : Number.POSITIVE_INFINITY;
  const loaded = store.load(Math.min(checkpointIndexIn(dataFolder), damagedAt));
  if (loaded.ok && isMarked) rmSync(marker);
  return loaded;
}

function checkpointIndexIn(dataFolder: string): number {
  try {
    return keptCheckpoints(dataFolder)[0] ?? 0;
  } catch {
    // The applier reports a checkpoint that cannot be read.
    return 0;
  }
}

/** Returns a function that stops it; to be called before the store is closed. */
export function startHistoryCheck(
  setup: Setup,
  store: Pick<Store, "uncheckedHistory">,
  queue: UpkeepQueue,
  onNote: (note: Note) => void,
): () => Promise<void> {
  const history = store.uncheckedHistory();
  if (history === undefined) return async () => undefined;
  const report = healthReporter("history", onNote);
  const stopping = new AbortController();
  const checked = findFlaw(setup, history, queue, stopping.signal).then(
    (flaw) => {
      // Outside of the promise, the error ends the node.
      if (flaw !== undefined) setImmediate(stopDamaged, setup, flaw);
      else onNote({ level: "info", text: "the old entries of the log are intact", facts: { upTo: history.last } });
    },
    (error) => {
      if (stopping.signal.aborted) return;
      report(`the old entries of the log are not checked: ${because(error)}; check the disk, and restart the node`);
    },
  );
  return async () => {
    stopping.abort();
    await checked;
  };
}

export async function findFlaw(
  { storeFile }: Pick<Setup, "storeFile">,
  history: History,
  queue: UpkeepQueue,
  signal: AbortSignal,
  checkMs: number = jobMs,
): Promise<Flaw | undefined> {
  await setTimeout(delayMs, undefined, { signal });
  for (let reached: LogEnd | undefined; ;) {
    const next = await runUpkeep(queue, signal, async (jobs) => jobs.check(storeFile, history, reached, checkMs));
    if (next === "done") return undefined;
    if ("reason" in next) return next;
    reached = next;
  }
}

/** Records the index for the next start, and throws. To be called where an error ends the node. */
export function stopDamaged({ dataFolder, storeFile }: Setup, { index, reason }: Flaw): never {
  try {
    writeFileSync(join(dataFolder, "damaged"), `${index}\n`);
  } catch {
    // The next start then finds the damage in the background again.
  }
  throw new Error(`${storeFile} is damaged${index === 0 ? "" : ` at index ${index}`}: ${reason}; ${restoreAdvice}`);
}
