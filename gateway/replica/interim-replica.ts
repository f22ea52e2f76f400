/**
 * A gateway that starts far behind serves from an interim replica, which begins at a snapshot. Meanwhile the full replica replays the log,
 * since only that gives the outcomes of old entries. When it has caught up, it takes over, and the interim one ends.
 *
 * Rule  the interim replica is never needed: if anything goes wrong with it, the gateway waits for the full one
 */
import { existsSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { followLog } from "../../cluster/replica/follow-log.ts";
import { uncovered } from "../../cluster/replica/spans.ts";
import { because } from "../../config/files/because.ts";
import { sha256 } from "../../pools/sha256.ts";
import { inForceAtFirst } from "../../wire/configuration.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import type { Checked, LogIndex } from "../../wire/types.ts";
import { removeBooksFile } from "./books/books-file.ts";
import { openResultsCopies } from "./history/results-copy.ts";
import { adoptVolume, booksName, eraFolder } from "./history/volume-files.ts";
import type { StartedReplica } from "./start-replica.ts";

type Parts = {
  readonly full: StartedReplica;
  /** The full replica's folder. */
  readonly data: string;
  /** Starts the interim replica in a folder that has a snapshot. */
  readonly start: (folder: string) => Promise<Checked<StartedReplica>>;
  /** This replica answers from now on. */
  readonly serve: (replica: StartedReplica) => void;
  readonly onNote: (level: "info" | "warn", text: string) => void;
  /** Aborts before the full replica is closed. */
  readonly signal: AbortSignal;
};

/** A snapshot must save at least this many entries: replaying them takes about as long as getting a small one. */
export const savedEntriesMin = 4096;
/** The full replica takes over when it lacks at most this many of the interim one's entries. Reads wait for those. */
const handOverEntriesMax = 256;
/** The full replica's pause after each slice of work: while the interim one loads, and while it serves. */
const pausesMs = { loading: 50, serving: 2 } as const;
const lookMs = 20;

/** Resolves when no interim replica is left, or none was needed. Never rejects. */
export async function serveInterim(parts: Parts): Promise<void> {
  const { full, data, onNote } = parts;
  const folder = join(data, "interim");
  try {
    await using cleaning = new AsyncDisposableStack();
    // After a restart, the full replica asks no node before it has replayed its stored entries.
    const wasBehind = existsSync(folder);
    const remove = (): void => retire(parts, folder);
    remove();
    if (!wasBehind && !(await isFarBehind(parts))) return;
    mkdirSync(folder, { mode: 0o700 });
    cleaning.defer(() => {
      remove();
      if (parts.signal.aborted && !full.progress().isReady) mkdirSync(folder, { mode: 0o700 });
    });
    if (!(await fetchSnapshot(parts, folder))) return;
    const interim = await parts.start(folder);
    if (!interim.ok) throw new Error(interim.reason);
    cleaning.defer(interim.value.close);
    cleaning.defer(() => full.giveWay(0));
    await serveUntilCaughtUp(parts, interim.value);
  } catch (error) {
    onNote("warn", `reads wait for the whole log, since no snapshot can be used: ${because(error)}`);
  }
}

/** The nodes may prune before the full replica has these entries, so they stay in a volume until then. */
function retire({ full, data }: Parts, folder: string): void {
  const cluster = clusterIdOf(sha256, full.asker.genesis);
  const opened = new DisposableStack();
  const hasMore = openResultsCopies(folder, cluster, opened).some(
    ({ base, last }) => uncovered({ first: base + 1, last }, [full.results]).length > 0,
  );
  opened.dispose();
  removeBooksFile(join(folder, booksName));
  if (hasMore) adoptVolume(eraFolder(data, cluster), folder);
  else rmSync(folder, { recursive: true, force: true });
}

/** False if the gateway stops or the full replica fails first. */
async function until({ full, signal }: Parts, holds: () => boolean): Promise<boolean> {
  while (!signal.aborted && full.progress().failure === undefined) {
    if (holds()) return true;
    await sleep(lookMs);
  }
  return false;
}

/** A replica that gets no entries from the nodes fetches a snapshot for itself. */
async function isFarBehind(parts: Parts): Promise<boolean> {
  const { progress } = parts.full;
  const isDecided = (): boolean => progress().isReady || (progress().committed !== undefined && progress().applied > 0);
  if (!(await until(parts, isDecided))) return false;
  const { applied, committed = applied, stage } = progress();
  return stage === "learning" && committed - applied > savedEntriesMin;
}

/** False if the nodes have no snapshot that saves enough, or if the full replica catches up first. */
async function fetchSnapshot(parts: Parts, folder: string): Promise<boolean> {
  const { asker, progress, results } = parts.full;
  const inForce = inForceAtFirst(asker.genesis, clusterIdOf(sha256, asker.genesis));
  const need = { why: "lost", index: (results.last + savedEntriesMin) as LogIndex } as const;
  let isInstalled: boolean | undefined;
  const follower = followLog({
    ...asker,
    folder,
    position: () => ({ committed: inForce.origin, inForce, appliedIndex: inForce.origin.index, hasRoom: false, need }),
    // A young cluster has no snapshot, which is no fault. The full replica reports nodes that fail or lie.
    onNote: () => undefined,
    onTransferEnded: (installed) => {
      isInstalled ??= installed !== undefined;
    },
    onConflict: () => {
      isInstalled = false;
    },
  });
  const isOver = await until(parts, () => isInstalled !== undefined || progress().isReady);
  await follower.close();
  return isOver && isInstalled === true && !progress().isReady;
}

async function serveUntilCaughtUp(parts: Parts, interim: StartedReplica): Promise<void> {
  const { full, serve, onNote } = parts;
  let broken: string | undefined;
  void interim.restart.then((reason) => {
    broken = `it needs a new start with ${reason}`;
  });
  const isOver = (): boolean => {
    const failure = interim.progress().failure ?? broken;
    if (failure !== undefined) throw new Error(failure);
    const { isReady, applied } = full.progress();
    return isReady && applied + handOverEntriesMax >= interim.progress().applied;
  };
  full.giveWay(pausesMs.loading);
  if (!(await until(parts, () => isOver() || interim.progress().isReady)) || isOver()) return;
  full.giveWay(pausesMs.serving);
  serve(interim);
  onNote(
    "info",
    `serving the state and the entries from ${interim.results.first} on; earlier entries are fetched meanwhile`,
  );
  try {
    if (await until(parts, isOver)) onNote("info", "the earlier entries are fetched");
  } finally {
    // No read may see an older state than one before it.
    full.written.index = Math.max(full.written.index, interim.written.index, interim.progress().applied);
    serve(full);
  }
}
