/** A log against which states are checked: a node's store, a copy of one, or the entries that a gateway keeps. */
import { existsSync, mkdtempSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { openForAudit } from "../../ledger/audit/audit-source.ts";
import { unpackState } from "../../ledger/backup/backup.ts";
import type { Database } from "../../ledger/sqlite.ts";
import { readConfigurations } from "../../ledger/store/configuration-rows.ts";
import { logRows } from "../../ledger/store/log-rows.ts";
import { kindOf, ownerOf } from "../../ledger/store/schema.ts";
import { readState } from "../../ledger/store/state-row.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { InForce } from "../../wire/configuration.ts";
import type { Segment } from "../../wire/entries.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import type { Genesis, LogIndex, VerifySignature } from "../../wire/types.ts";

/** The root of trust: every proof leads back to the genesis. */
export type Trust = { readonly genesis: Genesis; readonly verify: VerifySignature };

export type KnownLog = Trust & {
  /** All proven configurations, the genesis first. */
  readonly configurations: readonly InForce[];
  /** The log has the committed entries above `base`, up to `last`. */
  readonly base: LogIndex;
  readonly last: LogIndex;
  readonly read: (from: LogIndex, to: LogIndex) => readonly Segment[];
};

/** A folder with a checkpoint. `backup` is the file that it was unpacked from, which messages name instead. */
export type StateFolder = { readonly path: string; readonly backup?: string };

/** Entries that are read at a time: 64 MB if all have the greatest size. */
const readEntriesMax = 1024;

/** The entries above `after`, up to `last`. */
export function* segmentsOf({ read }: KnownLog, after: number, last: number): Generator<Segment> {
  for (let from = after + 1; from <= last; from += readEntriesMax) {
    yield* read(from as LogIndex, Math.min(last, from + readEntriesMax - 1) as LogIndex);
  }
}

/** The log in an open store, archive or backup. Throws one line if the file is damaged. */
export function logIn(db: Database, file: string, { genesis, verify }: Trust): KnownLog {
  const cluster = clusterIdOf(sha256, genesis);
  const owner = ownerOf(db, cluster);
  if (!owner.ok) throw new Error(`${file} ${owner.reason}`);
  const configurations = readConfigurations(db, genesis, cluster, verify);
  if (!configurations.ok) throw new Error(`${file}: ${configurations.reason}`);
  const state = readState(db, owner.value);
  if (state === undefined) throw new Error(`${file} is damaged: run \`juno audit\` on it`);
  const { read, base } = logRows(db, file, cluster, (bytes) => new Uint8Array(bytes));
  return { genesis, verify, configurations: configurations.value, base: base().index, last: state.commitIndex, read };
}

/** The folder with the state that belongs to a ledger, if any. A backup's state is unpacked below `scratch`. */
export function stateFolderOf(db: Database, file: string, scratch: string): StateFolder | undefined {
  const kind = kindOf(db);
  if (kind === "archive") return undefined;
  if (kind === "backup") {
    const path = mkdtempSync(join(scratch, "state-"));
    unpackState(db, path);
    return { path, backup: file };
  }
  // Next to a node's own store, the checkpoint belongs to that store, not to a copy with another name.
  const isCopy = basename(file) !== "ledger.sqlite" && existsSync(join(dirname(file), "ledger.sqlite"));
  return isCopy ? undefined : { path: dirname(file) };
}

export type LedgerFile = Disposable & {
  readonly log: KnownLog;
  readonly stateFolder: (scratch: string) => StateFolder | undefined;
};

/** Opens a ledger without changing it; its node may be running. Throws one line. */
export function openLedgerFile(path: string, trust: Trust): LedgerFile {
  const file = resolve(path);
  const source = openForAudit(file);
  if (!source.ok) throw new Error(source.reason);
  const { db, close } = source.value;
  try {
    // One transaction sees one consistent log, even while its node prunes.
    db.exec("BEGIN");
    const log = logIn(db, file, trust);
    return { log, stateFolder: (scratch) => stateFolderOf(db, file, scratch), [Symbol.dispose]: close };
  } catch (error) {
    close();
    throw error;
  }
}
