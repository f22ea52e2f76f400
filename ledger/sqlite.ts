/** The only access to SQLite: opens its files with the settings that durability needs, and explains its errors. */

import { closeSync, existsSync, fsyncSync, openSync, rmSync } from "node:fs";
import { DatabaseSync, type StatementSync } from "node:sqlite";
import { pathToFileURL } from "node:url";
import { inheritOwner } from "./inherit-owner.ts";

export type Database = DatabaseSync;
export type Statement = StatementSync;
/** The value of a column. */
export type Value = null | number | bigint | string | Uint8Array;
/** One row as read by SQLite; nothing in it is checked yet. */
export type Columns = Readonly<Record<string, Value>>;

/**
 * `write` keeps a write-ahead log and syncs it at every commit. `read` also sees the write-ahead log. `immutable` takes
 * no lock and creates no file next to the database, but does not see the write-ahead log. `lock` creates no file
 * either; it is for an empty file that is only locked. `build` is for a new file that counts only when it is complete and
 * synced: a crash can destroy it.
 */
type Mode = "write" | "read" | "immutable" | "lock" | "build";

/**
 * How long SQLite waits for another program's lock. Readers of a write-ahead log take the writer's lock for a moment,
 * so a writer has to wait for them. A file that is locked because it is in use is not worth waiting for.
 */
const waitMs: Readonly<Record<Mode, number>> = { write: 1_000, read: 10_000, immutable: 0, lock: 0, build: 0 };

/**
 * Opens a database. Throws SQLite's error (see `explain`), or one that names the setting that the folder does not
 * allow.
 */
export function openDatabase(file: string, mode: Mode): Database {
  const location = pathToFileURL(file);
  if (mode === "immutable") location.searchParams.set("immutable", "1");
  const isNew = !existsSync(file);
  const db = new DatabaseSync(location, {
    timeout: waitMs[mode],
    readOnly: mode === "read" || mode === "immutable",
    allowExtension: false,
    // Otherwise reading an integer that disk damage made larger than 2^53-1 would throw before any check can refuse it.
    readBigInts: true,
  });
  // SQLite gives its journals the owner of the database.
  if (isNew) inheritOwner(file);
  try {
    db.exec("PRAGMA trusted_schema = OFF; PRAGMA cell_size_check = ON");
    if (mode === "write") makeDurable(db);
    if (mode === "build") db.exec("PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF");
    if (mode === "lock") db.exec("PRAGMA journal_mode = MEMORY");
    return db;
  } catch (error) {
    db.close();
    throw error;
  }
}

function makeDurable(db: Database): void {
  // On macOS a plain fsync leaves the data in the drive's cache. Elsewhere the first two have no effect.
  db.exec("PRAGMA fullfsync = ON; PRAGMA checkpoint_fullfsync = ON; PRAGMA synchronous = FULL");
  const mode = pragma(db, "journal_mode = WAL");
  if (mode !== "wal")
    throw new Error(`no write-ahead log in this folder (journal mode ${mode}): move it to a local disk`);
  if (pragma(db, "synchronous") !== 2) throw new Error("this SQLite does not sync at every commit");
}

/** Reads several times from one state of the database, even while another process writes to it. */
export function inTransaction<T>(db: Database, read: () => T): T {
  db.exec("BEGIN");
  try {
    return read();
  } finally {
    db.exec("COMMIT");
  }
}

/** Commits all writes of `change`, or none if it throws. */
export function inWriteTransaction<T>(db: Database, change: () => T): T {
  db.exec("BEGIN IMMEDIATE");
  try {
    const result = change();
    db.exec("COMMIT");
    return result;
  } finally {
    if (db.isTransaction) db.exec("ROLLBACK");
  }
}

export type StatementCache = { readonly db: Database; readonly statements: Map<string, Statement> };

/** Prepares each statement once. */
export function statementOf({ db, statements }: StatementCache, sql: string): Statement {
  const statement = statements.get(sql) ?? db.prepare(sql);
  statements.set(sql, statement);
  return statement;
}

/** Copies a database, in use or not, into a new private file, and runs `sql` on the copy. A failure leaves no copy. */
export function backUpDatabase(from: string, target: string, sql: string): void {
  using source = openDatabase(from, "read");
  const file = openSync(target, "wx", 0o600);
  inheritOwner(target);
  try {
    source.prepare("VACUUM INTO ?").run(target);
    using copy = openDatabase(target, "build");
    copy.exec(sql);
    fsyncSync(file);
  } catch (error) {
    rmSync(target);
    throw error;
  } finally {
    closeSync(file);
  }
}

/** Reads or sets a pragma and returns its first value. */
export function pragma(db: Database, text: string): Value | undefined {
  const row = db.prepare(`PRAGMA ${text}`).get();
  return row === undefined ? undefined : plain(Object.values(row)[0] ?? null);
}

/** An integer from 0 to 2^53-1, like all integers of the ledger; undefined for anything else. */
export function integerOf(value: Value | undefined): number | undefined {
  const number = plain(value ?? null);
  return typeof number === "number" && Number.isSafeInteger(number) && number >= 0 ? number : undefined;
}

/** The value as it was written. Integers are read as bigints, since a damaged one may have any size. */
export function plain(value: Value): Value {
  return typeof value === "bigint" && Number.isSafeInteger(Number(value)) ? Number(value) : value;
}

export function bytesOf(value: Value | undefined): Uint8Array | undefined {
  return value instanceof Uint8Array ? value : undefined;
}

export function textOf(value: Value | undefined): string | undefined {
  return typeof value === "string" ? value : undefined;
}

/** SQLite's primary result code (https://sqlite.org/rescode.html); undefined for other errors. */
export function resultCodeOf(error: unknown): number | undefined {
  if (!(error instanceof Error) || !("errcode" in error) || typeof error.errcode !== "number") return undefined;
  return error.errcode & 0xff;
}

export const busy = 5;

/**
 * Attempts to get the writer's lock, of `waitMs` each. Together they give a person time to end the program that holds
 * it.
 */
const triesMax = 30;

/**
 * Begins a transaction that writes. While another program holds the writer's lock, it tries again up to `triesMax`
 * times and reports each further attempt; then it throws SQLite's error.
 */
export function beginWriting(begin: Statement, onWait?: (triesLeft: number) => void): void {
  for (let triesLeft = triesMax - 1; ; triesLeft--) {
    try {
      begin.run();
      return;
    } catch (error) {
      if (resultCodeOf(error) !== busy || triesLeft === 0) throw error;
      onWait?.(triesLeft);
    }
  }
}

/** Advice for a store that can no longer be trusted. */
export const restoreAdvice: string =
  "run `juno audit` on it, then restore the file from a copy of its latest state or replace this validator; " +
  "if no quorum is left without it, run `juno recover NODE_FOLDER [BACKUP...] --dir NEW_FOLDER`, which takes the sound parts of each; " +
  "do not just remove it: a validator that forgot its votes counts as Byzantine";

const fixes: ReadonlyMap<number, string> = new Map([
  [busy, "is in use by another process; stop that one first"],
  [6, "is in use by another thread of this process"],
  [8, "cannot be written; give this user permission to write it and its folder, on a disk that is not read-only"],
  [
    10,
    "could not be read or written because of a disk error; check the disk and the system's log before the next start",
  ],
  [11, `is damaged; ${restoreAdvice}`],
  [13, "has no space to grow; free some disk space (or raise the store's limit) and start again; nothing is lost"],
  [14, "cannot be opened; check that its folder exists and that this user may use it"],
  [26, `is damaged or not a Juno store; if it was one, ${restoreAdvice}`],
]);

/** System errors of files next to the store, mapped to the SQLite code with the same meaning. */
const systemCodes: ReadonlyMap<string, number> = new Map([
  ["EROFS", 8],
  ["EIO", 10],
  ["ENOSPC", 13],
  ["EDQUOT", 13],
  ["EACCES", 14],
  ["EPERM", 14],
  ["ENOENT", 14],
  ["ENOTDIR", 14],
]);

/** One line that names the file, the problem and the fix. */
export function explain(error: unknown, file: string): string {
  const message = error instanceof Error ? error.message : String(error);
  const systemCode = error instanceof Error && "code" in error ? systemCodes.get(String(error.code)) : undefined;
  const fix = fixes.get(resultCodeOf(error) ?? systemCode ?? 0);
  return fix === undefined ? `${file}: ${message}` : `${file} ${fix} (${message})`;
}
