/**
 * The durable store of one node: its promises and its log, in one SQLite file.
 *
 * Written data is on the disk when `write` returns. Everything that is read back is checked before it is used, from the
 * clients' signed bytes to the validators' certificates. Source: docs/internals/consensus.md, Rules; the tables are in schema.ts.
 */
import assert from "node:assert/strict";
import { existsSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { sha256 } from "../../pools/sha256.ts";
import type { InForce } from "../../wire/configuration.ts";
import type { Durable, Evidence, Write } from "../../wire/durable.ts";
import type { Allocate, Segment } from "../../wire/entries.ts";
import { clusterIdOf, originIndexOf } from "../../wire/genesis.ts";
import type { Checked, Digest, Genesis, LogIndex, NodeId, VerifySignature } from "../../wire/types.ts";
import { beginWriting, type Database, explain, openDatabase, restoreAdvice } from "../sqlite.ts";
import { syncFolder } from "../sync-folder.ts";
import { applyWrite, type Tables } from "./apply-write.ts";
import { carryOver } from "./carry-over.ts";
import type { History } from "./check-history.ts";
import { type CommittedChunk, committedChunk } from "./committed-chunk.ts";
import { configurationRows, inForceAt, readConfigurations } from "./configuration-rows.ts";
import { readEvidence } from "./evidence-rows.ts";
import { keptCertificates } from "./kept-certificates.ts";
import { loadDurable } from "./load-durable.ts";
import { type Lock, lockFile } from "./lock.ts";
import { logRows } from "./log-rows.ts";
import { createTables, isBlank, kindOf, ownerOf } from "./schema.ts";
import { type Owner, readState, type State, stateUpsert, stateValues } from "./state-row.ts";
import { checkWal, renewWal } from "./wal.ts";

export type StoreOptions = {
  readonly file: string;
  readonly genesis: Genesis;
  readonly node: NodeId;
  /** Creates a missing file. Only for a node whose key was never used, since an empty store has forgotten all votes. */
  readonly create: boolean;
  readonly verify: VerifySignature;
  readonly allocate: Allocate;
  /** Largest size of the file, without the write-ahead log; unlimited if absent. */
  readonly bytesMax?: number;
  /**
   * Called before each further attempt while another program holds the writer's lock; after the last one the store
   * fails.
   */
  readonly onWait?: (triesLeft: number) => void;
};

type StoreStats = {
  /** The log begins after this index; 0 if it is complete. */
  readonly baseIndex: number;
  readonly entries: number;
  /** Bytes of all commands. */
  readonly commandBytes: number;
  /** Size on disk, including the write-ahead log. */
  readonly bytes: number;
  /** Rows of the log, without those that `load` has left out. */
  readonly segments: number;
  readonly certificates: number;
  readonly displacedSegments: number;
  readonly evidence: number;
};

export type Store = {
  /**
   * Checks the file and returns the state that a node starts from. A refusal names the first wrong index. With `from`, the rows
   * before that entry are left out, so that the time does not depend on the length of the log.
   */
  readonly load: (from?: number) => Checked<Durable>;
  /** The entries that `load` has left out, for `checkHistory`; undefined if there are none. */
  readonly uncheckedHistory: () => History | undefined;
  /**
   * Makes all changes durable in one transaction, or none. Throws one line that names the file and the fix if the disk
   * refuses, and an assertion if a change would take back a promise. The node must then stop: every later write throws
   * too.
   */
  readonly write: (writes: readonly Write[]) => void;
  /**
   * Deletes the oldest entries up to `limit`, which must be committed, but only as many as takes a moment. Returns the
   * index after which the log then begins. Throws like `write`.
   */
  readonly prune: (limit: LogIndex) => LogIndex;
  /**
   * Entries `from` to `to`, which must be in the log. Throws if the disk returns something other than what was written.
   */
  readonly read: (from: LogIndex, to: LogIndex) => Segment[];
  /**
   * Entries from `from` to a kept commit certificate: the last one within `commandsMax` commands and `bytesMax` bytes,
   * or else the next one. If that covers more than fits into one message, only the first part of the entries. Undefined
   * if nothing from `from` on is committed, or `from` is no longer in the log.
   */
  readonly committedChunk: (from: LogIndex, commandsMax: number, bytesMax?: number) => CommittedChunk | undefined;
  /** The log begins after this index; 0 if it is complete. */
  readonly baseIndex: LogIndex;
  readonly commitIndex: LogIndex;
  readonly lastIndex: LogIndex;
  /** The chain hash after an entry, or after the base; undefined outside of the log. */
  readonly hashAt: (index: LogIndex) => Digest | undefined;
  /** The configuration that decides about the entry at an index. Throws if the proofs are damaged. */
  readonly inForceAt: (index: LogIndex) => InForce;
  /** All stored evidence, the oldest first. */
  readonly evidence: () => Checked<readonly Evidence[]>;
  readonly stats: () => StoreStats;
  /** Moves the write-ahead log into the database. `close` does so too, but only this throws if the disk fails. */
  readonly flush: () => void;
  readonly close: () => void;
};

/** Opens a node's store. Refuses a store that is in use, damaged, of another cluster or node, or of a newer format. */
export function openStore(options: StoreOptions): Checked<Store> {
  const file = resolve(options.file);
  const refuse = (reason: string): Checked<never> => ({ ok: false, reason });
  const missing =
    `${file}: this node's store is missing; restore it from a copy of its latest state or replace this validator ` +
    "(only a key that never signed may start with an empty store: such a key has a first-start marker next to it, named like the key file plus .unused)";
  let lock: Lock | undefined;
  let db: Database | undefined;
  let opened = false;
  try {
    const empty = !existsSync(file) || statSync(file).size === 0;
    if (empty && !options.create) return refuse(missing);
    const held = lockFile(`${file}-lock`);
    if (held === "held") return refuse(`${file} is in use by a running node or an audit; wait or stop that one first`);
    lock = held;
    const wal = checkWal(`${file}-wal`);
    if (!wal.ok) return refuse(`${file}: ${wal.reason}; ${restoreAdvice}`);
    renewWal(`${file}-wal`, wal.value);
    db = openDatabase(file, "write");
    const cluster = clusterIdOf(sha256, options.genesis);
    if (isBlank(db)) {
      if (!options.create) return refuse(missing);
      createTables(db, { cluster, node: options.node }, originIndexOf(options.genesis));
    }
    const owner = ownerOf(db, cluster);
    const kind = owner.ok ? kindOf(db) : undefined;
    if (kind !== undefined) return refuse(`${file} is ${kind === "archive" ? "an" : "a"} ${kind}, not a node's store`);
    if (!owner.ok) return refuse(`${file} ${owner.reason}`);
    if (owner.value.node !== options.node) {
      return refuse(`${file} belongs to node ${owner.value.node}, not to node ${options.node}: start it as that node`);
    }
    const state = readState(db, owner.value);
    if (state === undefined) return refuse(`${file}: the row with term, vote and lock is damaged; ${restoreAdvice}`);
    // This only keeps the next start short, so it may fail because of a reader.
    db.exec("PRAGMA wal_checkpoint(TRUNCATE)");
    // SQLite syncs the name of a new write-ahead log, but ignores errors.
    syncFolder(dirname(file));
    if (options.bytesMax !== undefined) db.exec(`PRAGMA max_page_count = ${pagesOf(options.bytesMax)}`);
    opened = true;
    return { ok: true, value: storeOf({ ...options, file }, owner.value, db, lock, state) };
  } catch (error) {
    return refuse(explain(error, file));
  } finally {
    if (!opened) {
      db?.close();
      lock?.release();
    }
  }
}

/** SQLite's default page size is 4 KiB. */
function pagesOf(bytes: number): number {
  return Math.max(1, Math.floor(bytes / 4096));
}

function storeOf(options: StoreOptions, owner: Owner, db: Database, lock: Lock, loaded: State): Store {
  const { file, genesis, verify, allocate } = options;
  const log = logRows(db, file, owner.cluster, allocate);
  const configurations = configurationRows(db);
  const certificates = keptCertificates(db, configurations.newest, loaded.certificates);
  const tables: Tables = { db, log, certificates, configurations, cluster: owner.cluster };
  const begin = db.prepare("BEGIN IMMEDIATE");
  const commit = db.prepare("COMMIT");
  const upsert = db.prepare(stateUpsert);
  const carry = carryOver(db);
  let state = loaded;
  let uncheckedUpTo = 0;
  let failure: string | undefined;
  let checked: readonly InForce[] | undefined;

  function write(writes: readonly Write[]): void {
    if (failure !== undefined) throw new Error(`nothing is written after a failure: ${failure}`);
    if (writes.length === 0) return;
    try {
      beginWriting(begin, options.onWait);
      let next = state;
      for (const one of writes) next = applyWrite(tables, next, one);
      upsert.run(...stateValues(owner, next));
      commit.run();
      state = next;
      carry(state.bytes);
    } catch (error) {
      // Some errors make SQLite roll back by itself.
      if (db.isTransaction) db.exec("ROLLBACK");
      failure = explain(error, file);
      throw new Error(failure, { cause: error });
    }
  }

  /** Reading them checks all their signatures again. */
  function allConfigurations(): readonly InForce[] {
    const newest = configurations.newest();
    if (checked?.at(-1)?.configuration.index === newest) return checked;
    const all = readConfigurations(db, genesis, owner.cluster, verify);
    if (!all.ok) throw new Error(`${file}: ${all.reason}; ${restoreAdvice}`);
    checked = all.value;
    return checked;
  }

  function stats(): StoreStats {
    return {
      baseIndex: log.base().index,
      entries: state.lastIndex - log.base().index,
      commandBytes: state.bytes,
      bytes: sizeOf(file) + sizeOf(`${file}-wal`),
      segments: log.countAfter(uncheckedUpTo),
      certificates: state.certificates,
      displacedSegments: state.displaced,
      evidence: state.evidence,
    };
  }

  return {
    load: (from = 0) => {
      const outcome = loadDurable({ db, genesis, owner, verify, allocate, from });
      if (!outcome.ok) return { ok: false, reason: `${file}: ${outcome.reason}; ${restoreAdvice}` };
      uncheckedUpTo = outcome.value.uncheckedUpTo;
      return { ok: true, value: outcome.value.durable };
    },
    uncheckedHistory: () => {
      if (uncheckedUpTo <= log.base().index) return undefined;
      return { owner, last: uncheckedUpTo, changes: allConfigurations().map(({ origin }) => origin) };
    },
    write,
    prune: (limit) => {
      assert(limit <= state.commitIndex, `pruning up to ${limit}, above the commit index ${state.commitIndex}`);
      const base = log.oldestUpTo(limit);
      if (base !== undefined) write([{ base }]);
      return log.base().index;
    },
    read: log.read,
    committedChunk: (from, commandsMax, bytesMax) => committedChunk(tables, from, commandsMax, bytesMax),
    get baseIndex(): LogIndex {
      return log.base().index;
    },
    get commitIndex(): LogIndex {
      return state.commitIndex;
    },
    get lastIndex(): LogIndex {
      return state.lastIndex;
    },
    hashAt: log.hashAt,
    inForceAt: (index) => inForceAt(allConfigurations(), index),
    evidence: () => readEvidence(db, state.evidence),
    stats,
    flush: () => {
      try {
        db.exec("PRAGMA wal_checkpoint(PASSIVE)");
      } catch (error) {
        throw new Error(explain(error, file), { cause: error });
      }
    },
    close: () => {
      db.close();
      lock.release();
    },
  };
}

function sizeOf(file: string): number {
  return statSync(file, { throwIfNoEntry: false })?.size ?? 0;
}
