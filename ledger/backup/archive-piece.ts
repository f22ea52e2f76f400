/** Decides how many entries the next archive gets, so that archiving never fills a disk. */
import { statfsSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import type { LogIndex } from "../../wire/types.ts";
import { type Database, integerOf } from "../sqlite.ts";

const mebibyte = 1024 * 1024;
/** An archive of this size takes about a second to write. */
export const archiveBytesMax: number = 64 * mebibyte;
/** A tenth of a disk stays free, but at most this much. */
const reserveBytesMax = 1024 * mebibyte;
/** Allows for a file's half-empty pages and its certificates. */
const fileFactor = 2;
/** One may wait for agreement while a second is hashed and a third is written. */
export const checkpointsUnderWayMax = 3;

/** The bytes that archives may still take in a folder. The store's own disk also keeps room for the checkpoints under way. */
export function roomForArchives(folder: string, store: string): number {
  const { bavail, blocks, bsize } = statfsSync(folder);
  const checkpoint = statSync(join(dirname(store), "checkpoint"), { throwIfNoEntry: false });
  const forCheckpoints = checkpoint?.dev === statSync(folder).dev ? checkpointsUnderWayMax * checkpoint.size : 0;
  return bavail * bsize - Math.min(reserveBytesMax, (blocks * bsize) / 10) - forCheckpoints;
}

/**
 * The last entry of the next archive, which is that of a commit certificate; undefined if there is none in (`base`, `upTo`]. Only an
 * archive that ends at the first certificate may exceed `bytesMax`.
 */
export function endOfPiece(
  db: Database,
  { base, upTo }: { readonly base: number; readonly upTo: LogIndex },
  { bytesMax, roomBytes }: { readonly bytesMax: number; readonly roomBytes: number },
): LogIndex | "no room" | undefined {
  const next = db.prepare(
    "SELECT min(commit_index) AS last FROM certificate WHERE commit_index > ? AND commit_index <= ?",
  );
  const size = db.prepare(
    "SELECT sum(length(commands) + length(hashes)) AS bytes FROM log WHERE first > ? AND first <= ?",
  );
  let end: LogIndex | undefined;
  for (let bytes = 0; ;) {
    const last = integerOf(next.get(end ?? base, upTo)?.last);
    if (last === undefined) return end;
    bytes += integerOf(size.get(end ?? base, last)?.bytes) ?? 0;
    if (bytes * fileFactor > roomBytes) return end ?? "no room";
    if (bytes > bytesMax && end !== undefined) return end;
    end = last as LogIndex;
  }
}
