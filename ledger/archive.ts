/**
 * Archives: before a node deletes old entries, it copies them to `ledger-FIRST-LAST.sqlite` in its data folder. It never
 * needs them again, so they can be moved to another disk. `juno audit` reads them.
 */

import { readdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { digestAt } from "../wire/entries.ts";
import { type Digest, type LogIndex, sameBytes } from "../wire/types.ts";
import { readBase } from "./base-row.ts";
import { type Copy, copyLog, type Range } from "./copy-log.ts";
import { kindOf, ownerOf } from "./schema.ts";
import { bytesOf, type Database, integerOf, openDatabase } from "./sqlite.ts";
import { readState } from "./state-row.ts";
import type { Store } from "./store.ts";

/**
 * Copies the committed entries of a node's store up to `upTo`, unless the oldest ones are in an archive already: then the
 * node stopped before it deleted them. Returns the archive, up to whose end the store can now be pruned; undefined if
 * there is nothing to archive. Throws an error of one line.
 */
export function archiveLog(store: string, cluster: Digest, upTo: LogIndex): Copy | undefined {
  const targetOf = (range: Range): string => join(dirname(store), nameOf(store, range));
  return archiveOfOldest(store, cluster) ?? copyLog({ source: store, cluster, kind: "archive", upTo, targetOf });
}

/** Archives all committed entries, before a snapshot replaces them. Pruning that was interrupted is finished first. */
export function archiveAll(store: Store, file: string, cluster: Digest): void {
  for (;;) {
    const archive = archiveLog(file, cluster, store.commitIndex);
    if (archive === undefined || archive.last === store.commitIndex) return;
    while (store.baseIndex < archive.last) store.prune(archive.last);
  }
}

function nameOf(store: string, { first, last }: Range): string {
  return basename(store).replace(/(\.\w+)?$/, `-${first}-${last}$1`);
}

/** An archive that has the store's first entry and more. */
function archiveOfOldest(store: string, cluster: Digest): Copy | undefined {
  const db = openDatabase(store, "read");
  try {
    const next = (readBase(db, cluster)?.index ?? 0) + 1;
    for (const name of readdirSync(dirname(store))) {
      const [first, last] = (/-(\d+)-(\d+)\.\w+$/.exec(name) ?? []).slice(1).map(Number) as LogIndex[];
      if (first === undefined || last === undefined || next < first || next > last) continue;
      const range = { first, last };
      const file = join(dirname(store), name);
      if (name === nameOf(store, range) && endsLike(file, db, cluster, last)) return { ...range, file };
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
