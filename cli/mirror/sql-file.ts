/** Opens a mirror's file, and keeps its position in the log. */
import { closeSync, existsSync, openSync, statSync } from "node:fs";
import { DatabaseSync, type StatementSync } from "node:sqlite";
import { type Database, openDatabase, pragma, resultCodeOf } from "../../ledger/sqlite.ts";

export type SqlFile = {
  readonly db: DatabaseSync;
  /** By table and columns. */
  readonly statements: Map<string, StatementSync>;
};

export type Standing = {
  readonly cluster: string;
  readonly position: number;
  /** Version 0.3 wrote the file: fractions are only text, and a late gateway may have left it with the columns of an old module. */
  readonly isOld: boolean;
};

/**
 * SQL ignores the case of names and Hopper does not, so `juno_names` has the name that each table and column got.
 * `juno_untimed` lists the events that were written before their entries had a time.
 */
const schema = `CREATE TABLE IF NOT EXISTS juno_mirror (cluster TEXT NOT NULL, position INTEGER NOT NULL) STRICT;
CREATE TABLE IF NOT EXISTS juno_names (
  scope TEXT, name TEXT, sql_name TEXT COLLATE NOCASE, PRIMARY KEY (scope, name), UNIQUE (scope, sql_name)
) STRICT;
CREATE TABLE IF NOT EXISTS juno_untimed (entry INTEGER, event TEXT, PRIMARY KEY (entry, event)) STRICT, WITHOUT ROWID`;

const formatVersion = 2;
const toPresentFormat = `CREATE TABLE juno_format (version INTEGER NOT NULL) STRICT;
INSERT INTO juno_format VALUES (${formatVersion})`;

const busyMs = 30_000;
const notADatabase = 26;

/** Throws SQLite's errors, or one line if the file is not a mirror. It is not changed then. */
export function openSqlFile(file: string): SqlFile {
  if (!isMirrorOrEmpty(file)) throw new Error("it is not a mirror, and was left as it is; choose a new file");
  // A new file is private, like a backup. SQLite gives its write-ahead log the same mode.
  if (!existsSync(file)) closeSync(openSync(file, "a", 0o600));
  const db = new DatabaseSync(file, { timeout: busyMs });
  db.exec("PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL");
  db.exec(schema);
  return { db, statements: new Map() };
}

function isMirrorOrEmpty(file: string): boolean {
  const size = statSync(file, { throwIfNoEntry: false })?.size ?? 0;
  // SQLite takes a file of one byte for an empty one.
  if (size <= 1) return size === 0;
  try {
    // A plain reader would leave a write-ahead log next to the file.
    using db = openDatabase(file, existsSync(`${file}-wal`) ? "read" : "immutable");
    // Ledgers, backups and archives have an id, also those into which version 0.3 has written a mirror.
    if (pragma(db, "application_id") !== 0) return false;
    return hasTable(db, "juno_mirror") || !hasTable(db, "*");
  } catch (error) {
    if (resultCodeOf(error) === notADatabase) return false;
    throw error;
  }
}

function hasTable(db: Database, pattern: string): boolean {
  return db.prepare("SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name GLOB ?").get(pattern) !== undefined;
}

/** Undefined for a new file. Throws if a later version wrote it. */
export function readStanding({ db }: SqlFile): Standing | undefined {
  const isOld = !hasTable(db, "juno_format");
  if (!isOld && db.prepare("SELECT version FROM juno_format").get()?.version !== formatVersion)
    throw new Error("a later version of Juno wrote this file; use that version, or choose a new file");
  const row = db.prepare("SELECT cluster, position FROM juno_mirror").get();
  return row && { cluster: String(row.cluster), position: Number(row.position), isOld };
}

/** The first entry with an event that still waits for its time. */
export function firstUntimed({ db }: SqlFile): number | undefined {
  const entry = db.prepare("SELECT min(entry) AS entry FROM juno_untimed").get()?.entry;
  return typeof entry === "number" ? entry : undefined;
}

export function writeStanding(
  { db }: SqlFile,
  before: Standing | undefined,
  { cluster, position }: Pick<Standing, "cluster" | "position">,
): void {
  if (before !== undefined) db.prepare("UPDATE juno_mirror SET position = ?").run(position);
  else {
    // Someone may have deleted the position, to have everything read again.
    // Files of versions 0.4 to 0.13 have a trigger that refuses the insertion.
    db.exec("DROP TRIGGER IF EXISTS juno_format; DROP TABLE IF EXISTS juno_format");
    db.prepare("INSERT INTO juno_mirror VALUES (?, ?)").run(cluster, position);
  }
  if (before?.isOld !== false) db.exec(toPresentFormat);
}
