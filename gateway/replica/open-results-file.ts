/** Opens `results.sqlite`: creates or migrates its tables, and checks them. */
import { bytesOf, type Database, integerOf, openDatabase, pragma } from "../../ledger/sqlite.ts";
import type { Digest } from "../../wire/types.ts";
import { migrateResults } from "../migrations/migrate-results.ts";
import { checked, Damaged, Foreign, formatVersion, smallTables } from "./results-file.ts";

/** The tables of format 2. `beginning` has a row if the log lacks its first entries, and `cut` if outcomes are to be computed again. */
const schema = `CREATE TABLE IF NOT EXISTS chunk (
  first INTEGER PRIMARY KEY, last INTEGER NOT NULL, prev_hash BLOB NOT NULL, hash BLOB NOT NULL, certificate BLOB, body BLOB NOT NULL
) STRICT;
CREATE TABLE IF NOT EXISTS configuration (
  origin INTEGER PRIMARY KEY, term INTEGER NOT NULL, hash BLOB NOT NULL, body BLOB NOT NULL
) STRICT;
CREATE TABLE IF NOT EXISTS cluster (id BLOB NOT NULL) STRICT;
CREATE TABLE IF NOT EXISTS beginning (origin INTEGER NOT NULL, hash BLOB NOT NULL) STRICT;
CREATE TABLE IF NOT EXISTS cut (last INTEGER NOT NULL) STRICT;
CREATE TABLE IF NOT EXISTS history (row INTEGER, entry INTEGER, PRIMARY KEY (row, entry)) STRICT, WITHOUT ROWID`;

/** The tables that format 3 has added. */
const timesAndTree = `CREATE TABLE IF NOT EXISTS time (
  last INTEGER PRIMARY KEY, time INTEGER NOT NULL, covered INTEGER NOT NULL, entry INTEGER NOT NULL, sum INTEGER
) STRICT;
CREATE TABLE IF NOT EXISTS tree (
  leaves INTEGER, level INTEGER, hash BLOB NOT NULL, sum INTEGER, PRIMARY KEY (leaves, level)
) STRICT, WITHOUT ROWID`;

/** Throws SQLite's errors, `Foreign` and `Damaged`. If the file is known to be damaged, only its rows are checked, as they are read. */
export function openResultsFile(file: string, cluster: Digest, isDamaged: boolean): Database {
  const db = openDatabase(file, "write");
  try {
    prepare(db, cluster);
    if (!isDamaged) checkTables(db);
    return db;
  } catch (error) {
    db.close();
    throw error;
  }
}

function prepare(db: Database, cluster: Digest): void {
  // No sync is needed: after a crash of the machine, lost rows are read from the nodes again.
  db.exec("PRAGMA synchronous = NORMAL");
  const version = integerOf(pragma(db, "user_version"));
  if (version === undefined || version > formatVersion) throw new Foreign(cluster);
  if (version < formatVersion) db.exec(schema);
  db.exec(timesAndTree);
  if (version === 0) db.prepare("INSERT INTO cluster VALUES (?)").run(cluster);
  const owner = bytesOf(db.prepare("SELECT id FROM cluster").get()?.id);
  if (owner === undefined) throw new Damaged("in its table cluster");
  if (Buffer.compare(owner, cluster) !== 0) throw new Foreign(owner);
  if (version < formatVersion) migrateResults(db, version);
}

function checkTables(db: Database): void {
  // No checksum shows a row that a damaged page has lost. Only a lost chunk leaves a gap.
  for (const table of [...smallTables, "history", "time", "tree"])
    if (pragma(db, `quick_check(${table})`) !== "ok") throw new Damaged(`in its table ${table}`);
  for (const table of smallTables) for (const row of db.prepare(`SELECT * FROM ${table}`).all()) checked(table, row);
}
