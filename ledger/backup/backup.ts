/**
 * Backups: one file with a node's committed entries, the last agreed state and the genesis. It has no vote, lock or key, so
 * it can found a new member, but not replace an old one.
 */

import { closeSync, existsSync, openSync, readFileSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Digest, LogIndex } from "../../wire/types.ts";
import { checkpointIndexIn, headBytes, readCheckpointIndex } from "../snapshots/checkpoint-file.ts";
import { readSnapshotPart, snapshotFile } from "../snapshots/snapshot-files.ts";
import { proofsName, readProofs } from "../snapshots/snapshot-proofs.ts";
import { type Database, integerOf, openDatabase } from "../sqlite.ts";
import { attachBytes, attachFile, writeAttached } from "./attachments.ts";
import { type Copy, copyLog, type Range } from "./copy-log.ts";

export type BackupOptions = {
  /** The node's store; the node may be running. */
  readonly store: string;
  /** The file of its last agreed checkpoint, which may be missing. */
  readonly checkpoint: string;
  /** Canonical bytes. */
  readonly genesis: Uint8Array;
  readonly cluster: Digest;
  readonly target: string;
  readonly onProgress?: (copied: number, total: number) => void;
};

/** `stateIndex` is the log index of the state in the backup; 0 if it has none. */
export type Backup = Copy & { readonly stateIndex: number };

/**
 * A node answers a command before it stores the commit certificate (actors/held-writes.ts), and a backup ends at a certificate. So this
 * waits up to `ms` until one covers the store's present last entry, and returns that entry's index.
 */
export async function waitForCertificate(store: string, ms: number): Promise<number> {
  using db = openDatabase(store, "read");
  const last = integerOf(db.prepare("SELECT last FROM log ORDER BY first DESC LIMIT 1").get()?.last) ?? 0;
  const covering = db.prepare("SELECT 1 FROM certificate WHERE commit_index >= ?");
  const until = performance.now() + ms;
  while (last > 0 && covering.get(last) === undefined && performance.now() < until) await sleep(20);
  return last;
}

/** Undefined if nothing is committed. Throws an error of one line. */
export function backUp(options: BackupOptions): Backup | undefined {
  for (let triesLeft = triesMax - 1; ; triesLeft--) {
    const backup = tryBackUp(options);
    if (backup === undefined || backup.stateIndex > 0 || backup.first === 1) return backup;
    rmSync(backup.file);
    if (triesLeft === 0) throw new Error("the log is pruned, and the last checkpoint that it needs is missing");
  }
}

/** A running node can replace its checkpoint and prune its log between two steps; not again and again. */
const triesMax = 3;

function tryBackUp({ store, checkpoint, genesis, cluster, target, onProgress }: BackupOptions): Backup | undefined {
  // An open file keeps its content when the node replaces it by a newer checkpoint.
  const state = existsSync(checkpoint) ? openSync(checkpoint, "r") : undefined;
  let stateIndex = 0;
  const attach = (copy: Database, { first, last }: Range): void => {
    attachBytes(copy, "genesis", genesis);
    const index = state === undefined ? 0 : checkpointIndexIn(state);
    if (state === undefined || index < first - 1 || index > last) return;
    attachFile(copy, "checkpoint", state);
    // The log may end before the reports that certify the state.
    const folder = dirname(checkpoint);
    const head = readSnapshotPart(folder, index as LogIndex, 0).content;
    if (head.length > 0) attachBytes(copy, "head", head);
    if (readProofs(folder, index) !== undefined) attachBytes(copy, "proofs", readFileSync(join(folder, proofsName)));
    stateIndex = index;
  };
  try {
    const progress = onProgress === undefined ? {} : { onProgress };
    const copy = copyLog({ source: store, cluster, kind: "backup", targetOf: () => target, attach, ...progress });
    return copy === undefined ? undefined : { ...copy, stateIndex };
  } finally {
    if (state !== undefined) closeSync(state);
  }
}

/** Writes a backup's checkpoint and its proofs into a folder, unchecked; returns the files. */
export function unpackState(backup: Database, folder: string): readonly string[] {
  const checkpoint = join(folder, "checkpoint");
  if (!writeAttached(backup, "checkpoint", checkpoint)) return [];
  const hasIndex = statSync(checkpoint).size >= headBytes + 8;
  if (!hasIndex) return [checkpoint];
  const proofs = {
    head: `${snapshotFile(folder, readCheckpointIndex(checkpoint))}.head`,
    proofs: join(folder, proofsName),
  };
  const written = [checkpoint];
  for (const [name, file] of Object.entries(proofs)) {
    rmSync(file, { force: true });
    if (writeAttached(backup, name, file)) written.push(file);
  }
  return written;
}
