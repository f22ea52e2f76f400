/**
 * The folder `history` of a gateway. A replica that cannot continue its `results.sqlite` moves it here, as a volume.
 *
 *   history/CLUSTER/genesis.json    of the present cluster, and of each one from which it was recovered
 *   history/CLUSTER/changes.json    the proofs of its changes of members, for receipts
 *   history/CLUSTER/N/              a volume: `results.sqlite`, the states from which it can be continued, and marks
 */
import {
  constants,
  copyFileSync,
  existsSync,
  linkSync,
  lstatSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { unlessDamaged } from "../../../cluster/replica/log-copy.ts";
import { readGenesisFile, renderGenesis } from "../../../config/files/genesis-file.ts";
import { inheritOwner, makeFolder } from "../../../ledger/inherit-owner.ts";
import { renameFileSync } from "../../../ledger/rename-file.ts";
import { snapshotFile, snapshotsIn } from "../../../ledger/snapshots/snapshot-files.ts";
import { syncFolder } from "../../../ledger/sync-folder.ts";
import { sha256 } from "../../../pools/sha256.ts";
import type { EntryReceipt } from "../../../sdk/check-receipt.ts";
import type { ChainPoint } from "../../../wire/durable.ts";
import { clusterIdOf } from "../../../wire/genesis.ts";
import { type Digest, type Genesis, type LogIndex, sameBytes } from "../../../wire/types.ts";

/**
 * A file next to `results.sqlite`, with the reason in it.
 * - damaged: its sound parts are served until they have been computed again
 * - forked: the validators have another log
 * - unused: it may be wrong, and is kept for people only
 */
export type Mark = "damaged" | "forked" | "unused";

/** One cluster in a line of recoveries. `end` is the last entry that its successor took over. */
export type Era = {
  readonly cluster: Digest;
  readonly folder: string;
  /** Undefined if this gateway has never seen it. */
  readonly genesis: Genesis | undefined;
  readonly end: ChainPoint | undefined;
};

/** They prove the configurations up to that of `index`. */
export type SavedChanges = Pick<EntryReceipt, "changes" | "proofs"> & { readonly index: number };

export const resultsName = "results.sqlite";
export const booksName = "books.sqlite";

export function eraFolder(data: string, cluster: Uint8Array): string {
  return join(data, "history", Buffer.from(cluster).toString("hex", 0, 8));
}

/** The cluster of this genesis, and then the earlier ones. Stores each genesis, which may also be one of `offered`. */
export function erasOf(data: string, present: Genesis, offered: readonly Genesis[] = []): readonly Era[] {
  const eras: Era[] = [];
  let next: Pick<Era, "cluster" | "end"> | undefined = { cluster: clusterIdOf(sha256, present), end: undefined };
  while (next !== undefined) {
    const cluster: Digest = next.cluster;
    const folder = eraFolder(data, cluster);
    const file = join(folder, "genesis.json");
    const read = readGenesisFile(file);
    const stored = read.ok ? [read.value.genesis] : [];
    const genesis = [...stored, present, ...offered].find((one) => sameBytes(clusterIdOf(sha256, one), cluster));
    if (genesis !== undefined && genesis !== stored[0]) replaceFile(file, renderGenesis(genesis));
    eras.push({ ...next, folder, genesis });
    const origin: Genesis["origin"] = genesis?.origin;
    next = origin && {
      cluster: origin.cluster as Digest,
      end: { index: origin.index as LogIndex, hash: origin.hash as Digest },
    };
  }
  return eras;
}

function replaceFile(file: string, text: string): void {
  makeFolder(dirname(file), 0o700);
  writeFileSync(`${file}.${process.pid}`, text, { flush: true });
  renameFileSync(`${file}.${process.pid}`, file);
}

export function readChanges({ folder }: Pick<Era, "folder">): SavedChanges {
  const read = unlessDamaged(() => JSON.parse(readFileSync(join(folder, "changes.json"), "utf8")));
  return read ?? { index: 0, changes: [] };
}

export function saveChanges(era: Era, more: Partial<SavedChanges> & { readonly index: number }): void {
  const saved = readChanges(era);
  if (more.index <= saved.index) return;
  replaceFile(join(era.folder, "changes.json"), JSON.stringify({ changes: saved.changes, ...more }));
}

/** The oldest first, without the unused ones. */
export function volumesIn({ folder }: Pick<Era, "folder">): readonly string[] {
  return numbersIn(folder)
    .map((number) => join(folder, String(number)))
    .filter((volume) => markOf(volume, "unused") === undefined);
}

function numbersIn(folder: string): readonly number[] {
  const names = existsSync(folder) ? readdirSync(folder) : [];
  return names.flatMap((name) => (/^\d+$/.test(name) ? Number(name) : [])).sort((a, b) => a - b);
}

/** Creates an empty folder. An import may be doing the same in another process. */
export function newVolume(era: string): string {
  for (;;) {
    const volume = join(era, String((numbersIn(era).at(-1) ?? 0) + 1));
    if (makeFolder(volume, 0o700) === undefined) continue;
    for (const parent of [era, dirname(era)]) syncFolder(parent);
    return volume;
  }
}

/** Moves a replica's closed folder into the history, and returns its new name. */
export function adoptVolume(era: string, folder: string): string {
  const volume = newVolume(era);
  rmdirSync(volume);
  renameFileSync(folder, volume);
  for (const one of [volume, era]) syncFolder(one);
  return volume;
}

export function markOf(folder: string, mark: Mark): string | undefined {
  return existsSync(join(folder, mark)) ? readFileSync(join(folder, mark), "utf8").trim() : undefined;
}

export function setMark(folder: string, mark: Mark, reason: string): void {
  writeFileSync(join(folder, mark), `${reason}\n`, { flush: true });
  inheritOwner(join(folder, mark));
}

/** For files that never change. Does nothing if the file is missing. */
export function linkFile(from: string, to: string): void {
  if (!existsSync(from)) return;
  rmSync(to, { force: true });
  try {
    linkSync(from, to);
  } catch {
    copyFileSync(from, to, constants.COPYFILE_FICLONE);
    // A symbolic link may lead to a file that the folder's owner must not read.
    if (!lstatSync(from).isSymbolicLink()) inheritOwner(to);
  }
}

/** Moves a closed SQLite file, if there is one. */
export function moveDatabase(from: string, to: string): void {
  rmSync(`${from}-shm`, { force: true });
  for (const end of ["", "-wal"]) if (existsSync(from + end)) renameFileSync(from + end, to + end);
  for (const file of [to, from]) syncFolder(dirname(file));
}

/** The names of a replica's states and marks. */
export function companionsIn(folder: string): readonly string[] {
  return readdirSync(folder).filter((name) => /^(checkpoint|snapshot-\d+(\.head)?|damaged|forked|unused)$/.test(name));
}

export type Aside = {
  /** The last entry in the file, if it is known. */
  readonly last?: number;
  readonly damage?: string;
  /** The books, states and marks go too, since they are of no use to the next replica. */
  readonly isWhole?: boolean;
};

/** Makes a volume of the closed `results.sqlite` in `data`, and returns its folder. */
export function setAside(data: string, cluster: Uint8Array, { last = 0, damage, isWhole }: Aside): string {
  const volume = newVolume(eraFolder(data, cluster));
  const companions = companionsIn(data);
  for (const name of companions) linkFile(join(data, name), join(volume, name));
  const reached = snapshotsIn(data).find((index) => index <= last);
  if (reached !== undefined) linkFile(snapshotFile(data, reached), join(volume, "checkpoint"));
  if (damage !== undefined) setMark(volume, "damaged", damage);
  if (isWhole) moveDatabase(join(data, booksName), join(volume, booksName));
  moveDatabase(join(data, resultsName), join(volume, resultsName));
  if (isWhole) for (const name of companions) rmSync(join(data, name));
  return volume;
}
