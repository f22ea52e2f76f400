/**
 * The tables of `results.sqlite`, their checksums, and the migration of older files.
 *
 * Rule  each row ends in `sum`, a checksum of its other columns, and nothing is read from a row before that is checked
 */
import { because } from "../../config/files/because.ts";
import {
  bytesOf,
  type Columns,
  type Database,
  integerOf,
  openDatabase,
  pragma,
  resultCodeOf,
  type Value,
} from "../../ledger/sqlite.ts";
import type { Digest } from "../../wire/types.ts";
import { rowChecksum } from "../row-checksum.ts";

/** The file has changed on the disk. */
export class Damaged extends Error {
  constructor(where: string) {
    super(`results.sqlite is damaged (${where})`);
  }
}

/** The file belongs to another cluster, or to a later version. */
export class Foreign extends Error {
  readonly owner: Uint8Array;

  constructor(owner: Uint8Array) {
    super("results.sqlite belongs to another cluster, or to a later version of Juno");
    this.owner = owner;
  }
}

/** Increase it when the form of the rows changes: a file of an unknown version is set aside. */
const formatVersion = 3;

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

const summed = {
  chunk: ["first", "last", "prev_hash", "hash", "certificate", "body"],
  configuration: ["origin", "term", "hash", "body"],
  beginning: ["origin", "hash"],
  cut: ["last"],
  history: ["row", "entry"],
  time: ["last", "time", "covered", "entry"],
  tree: ["leaves", "level", "hash"],
} as const;

type TableName = keyof typeof summed;

const smallTables = ["configuration", "beginning", "cut"] as const;

/** SQLite's ERROR (of a changed schema), CORRUPT, TOOBIG, CONSTRAINT, MISMATCH and NOTADB. */
const codesOfDamage: readonly (number | undefined)[] = [1, 11, 18, 19, 20, 26];

/** The migration commits after this many entries, so that the write-ahead log stays small. */
const sealedEntries = 65_536;

/** Returns a function that writes a row with its checksum. */
export function rowWriter(db: Database, table: TableName): (...values: readonly Value[]) => void {
  const columns = [...summed[table], "sum"];
  const insert = db.prepare(`INSERT OR REPLACE INTO ${table} (${columns}) VALUES (${columns.map(() => "?")})`);
  return (...values) => void insert.run(...values, rowChecksum(...values));
}

export function isIntact(table: TableName, row: Columns): boolean {
  return integerOf(row.sum) === rowChecksum(...summed[table].map((column) => row[column] ?? null));
}

/** Throws `Damaged` if the row is. */
export function checked(table: TableName, row: Columns | undefined): Columns | undefined {
  if (row === undefined || isIntact(table, row)) return row;
  throw new Damaged(`in its table ${table}`);
}

/** Undefined if the error has another cause, such as a full disk. */
export function damageIn(error: unknown): Damaged | undefined {
  if (error instanceof Damaged) return error;
  return codesOfDamage.includes(resultCodeOf(error)) ? new Damaged(because(error)) : undefined;
}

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
  if (version < formatVersion) migrate(db, version);
}

function checkTables(db: Database): void {
  // No checksum shows a row that a damaged page has lost. Only a lost chunk leaves a gap.
  for (const table of [...smallTables, "history", "time", "tree"])
    if (pragma(db, `quick_check(${table})`) !== "ok") throw new Damaged(`in its table ${table}`);
  for (const table of smallTables) for (const row of db.prepare(`SELECT * FROM ${table}`).all()) checked(table, row);
}

/**
 * Format 1 may have shortened its outcomes, and format 2 cannot show that they are intact. So they are computed again if the log is
 * there from its first entry on. An interrupted migration starts over.
 */
function migrate(db: Database, version: number): void {
  db.function("sum_of", { varargs: true, useBigIntArguments: true }, (...values) =>
    BigInt(rowChecksum(...values.map(own))),
  );
  const seal = (table: TableName): string => `UPDATE ${table} SET sum = sum_of(${summed[table]})`;
  for (const table of Object.keys(summed)) {
    const hasSum = db.prepare("SELECT 1 FROM pragma_table_info(?) WHERE name = 'sum'").get(table) !== undefined;
    if (!hasSum) db.exec(`ALTER TABLE ${table} ADD COLUMN sum INTEGER`);
  }
  const nextFrom = db.prepare("SELECT min(first) AS first FROM chunk WHERE first >= ?");
  const sealSome = db.prepare(`${seal("chunk")} WHERE first >= ? AND first < ?`);
  const first = integerOf(nextFrom.get(0)?.first);
  for (let from = first; from !== undefined; from = integerOf(nextFrom.get(from + sealedEntries)?.first))
    sealSome.run(from, from + sealedEntries);
  db.exec("BEGIN");
  if (version < 2 || first === 1) markForRenewal(db);
  for (const table of [...smallTables, "history"] as const) db.exec(seal(table));
  db.exec(`PRAGMA user_version = ${formatVersion}; COMMIT`);
}

/** Converts the file to format 2. Version 0.3 would otherwise discard it, with entries that the nodes may have pruned. */
export function downgradeResults(file: string): void {
  using db = openDatabase(file, "write");
  if (integerOf(pragma(db, "user_version")) !== formatVersion) return;
  const drops = Object.keys(summed).map((table) => `ALTER TABLE ${table} DROP COLUMN sum;`);
  db.exec(`BEGIN; ${drops.join(" ")} DROP TABLE time; DROP TABLE tree; PRAGMA user_version = 2; COMMIT`);
}

function own(value: unknown): Value {
  return value instanceof Uint8Array || value === null ? value : String(value);
}

function markForRenewal(db: Database): void {
  db.exec("DELETE FROM history; DELETE FROM cut");
  const last = integerOf(db.prepare("SELECT last FROM chunk ORDER BY first DESC LIMIT 1").get()?.last);
  if (last !== undefined) rowWriter(db, "cut")(last);
}
