/**
 * Archives: before a node deletes old entries, it copies them to `ledger-FIRST-LAST.sqlite`. It never
 * needs them again, so they can be moved to another disk. `juno audit` reads them, and so does archive-reader.ts.
 */

import { readdirSync, rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { digestAt } from "../../wire/entries.ts";
import { type Digest, type LogIndex, sameBytes } from "../../wire/types.ts";
import { makeFolder } from "../inherit-owner.ts";
import { bytesOf, type Database, integerOf, openDatabase } from "../sqlite.ts";
import { readBase } from "../store/base-row.ts";
import { kindOf, ownerOf } from "../store/schema.ts";
import { readState } from "../store/state-row.ts";
import type { Store } from "../store/store.ts";
import { syncFolder } from "../sync-folder.ts";
import { archiveBytesMax, endOfPiece, roomForArchives } from "./archive-piece.ts";
import { type Copy, copyLog, type Range } from "./copy-log.ts";

/** By default, archives lie next to the store, and have up to `archiveBytesMax` of entries. */
export type ArchiveOptions = { readonly folder?: string; readonly bytesMax?: number };

/**
 * Copies the next piece of the committed entries of a node's store up to `upTo`, unless the oldest ones are in an archive already: then the
 * node stopped before it deleted them. Returns the archive, up to whose end the store can now be pruned; undefined if
 * there is nothing to archive. Throws an error of one line.
 */
export function archiveLog(
  store: string,
  cluster: Digest,
  upTo: LogIndex,
  options: ArchiveOptions = {},
): Copy | undefined {
  const { folder = dirname(store), bytesMax = archiveBytesMax } = options;
  makeDurableFolder(folder);
  // The folder may have been chosen after the last archive was written.
  const earlier = archiveOfOldest(store, cluster, folder) ?? archiveOfOldest(store, cluster, dirname(store));
  if (earlier !== undefined) return earlier;
  // A crash leaves such a file, and the next archive may have another name.
  for (const name of readdirSync(folder)) if (/-\d+-\d+\.sqlite\.part$/.test(name)) rmSync(join(folder, name));
  using db = openDatabase(store, "read");
  const base = readBase(db, cluster)?.index ?? 0;
  const end = endOfPiece(db, { base, upTo }, { bytesMax, roomBytes: roomForArchives(folder, store) });
  if (end === "no room")
    throw new Error(
      `${folder} has no space for another archive; move archives away, or set [log] archiveFolder to another disk`,
    );
  const targetOf = (range: Range): string => join(folder, nameOf(store, range));
  return end === undefined ? undefined : copyLog({ source: store, cluster, kind: "archive", upTo: end, targetOf });
}

/** New folders must outlast a power cut, since the entries in them are deleted from the store. */
function makeDurableFolder(folder: string): void {
  const outermost = makeFolder(folder);
  if (outermost === undefined) return;
  for (let made = folder; made.length >= outermost.length; made = dirname(made)) syncFolder(dirname(made));
}

/** Archives all committed entries, before a snapshot replaces them. Pruning that was interrupted is finished first. */
export function archiveAll(store: Store, file: string, cluster: Digest, folder: string = dirname(file)): void {
  // One file: between pieces the store would be pruned beyond the checkpoint from which it can start.
  const options = { folder, bytesMax: Number.POSITIVE_INFINITY };
  for (;;) {
    const archive = archiveLog(file, cluster, store.commitIndex, options);
    if (archive === undefined || archive.last === store.commitIndex) return;
    while (store.baseIndex < archive.last) store.prune(archive.last);
  }
}

function nameOf(store: string, { first, last }: Range): string {
  return basename(store).replace(/(\.\w+)?$/, `-${first}-${last}$1`);
}

/** The entries that a file has according to its name; undefined if that is not the name of an archive of this store. */
export function rangeOfArchive(store: string, name: string): Range | undefined {
  const [first, last] = (/-(\d+)-(\d+)\.\w+$/.exec(name) ?? []).slice(1).map(Number) as LogIndex[];
  if (first === undefined || last === undefined) return undefined;
  return name === nameOf(store, { first, last }) ? { first, last } : undefined;
}

/** An archive that has the store's first entry and more. */
function archiveOfOldest(store: string, cluster: Digest, folder: string): Copy | undefined {
  const db = openDatabase(store, "read");
  try {
    const next = (readBase(db, cluster)?.index ?? 0) + 1;
    for (const name of readdirSync(folder)) {
      const range = rangeOfArchive(store, name);
      if (range === undefined || next < range.first || next > range.last) continue;
      const file = join(folder, name);
      if (endsLike(file, db, cluster, range.last)) return { ...range, file };
    }
    return undefined;
  } finally {
    db.close();
  }
}

/** Whether the archive ends with the same entry as the store's log up to there. */
function endsLike(file: string, store: Database, cluster: Digest, last: LogIndex): boolean {
  const row = store
    .prepare("SELECT first, last, hashes FROM log WHERE first <= ? ORDER BY first DESC LIMIT 1")
    .get(last);
  const [first, end, hashes] = [integerOf(row?.first), integerOf(row?.last), bytesOf(row?.hashes)];
  if (first === undefined || end === undefined || hashes === undefined || end < last) return false;
  const archive = openDatabase(file, "immutable");
  try {
    const owner = ownerOf(archive, cluster);
    const state = owner.ok && kindOf(archive) === "archive" ? readState(archive, owner.value) : undefined;
    return state?.lastIndex === last && sameBytes(state.lastHash, digestAt(hashes, last - first));
  } finally {
    archive.close();
  }
}
