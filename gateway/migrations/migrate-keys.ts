/** Brings `keys.sqlite` from the form of any version to today's. A new file takes the same steps. */
import { type Database, pragma } from "../../ledger/sqlite.ts";

/** Version 0.2 kept no times, and took the quotes of a key for a part of it. */
const unquoted = String.raw`replace(replace(substr(key, 2, length(key) - 2), '\"', '"'), '\\', '\')`;
const ageMigration = `
  CREATE TABLE age (key TEXT PRIMARY KEY, written_ms INTEGER NOT NULL) STRICT, WITHOUT ROWID;
  CREATE INDEX by_age ON age (written_ms);
  CREATE TABLE note (key TEXT NOT NULL, name TEXT NOT NULL, text TEXT NOT NULL, PRIMARY KEY (key, name)) STRICT;
  UPDATE OR IGNORE command SET key = ${unquoted} WHERE key GLOB '"?*"';
  INSERT INTO age SELECT DISTINCT key, unixepoch() * 1000 FROM command;
  PRAGMA user_version = 1;
`;

/** Up to version 0.3, keys had the machine's time. The keys' own clock starts at the newest of them, unless that lies in the future. */
const clockMigration = `
  CREATE TABLE clock (ms INTEGER NOT NULL) STRICT;
  INSERT INTO clock SELECT min(unixepoch() * 1000, coalesce(max(written_ms), unixepoch() * 1000)) FROM age;
  UPDATE age SET written_ms = (SELECT ms FROM clock) WHERE written_ms > (SELECT ms FROM clock);
`;

/** The file must have the table `command`. Throws SQLite's errors. */
export function migrateKeys(db: Database): void {
  const lacksTable = (name: string): boolean =>
    db.prepare("SELECT 1 FROM sqlite_schema WHERE name = ?").get(name) === undefined;
  if (pragma(db, "user_version") === 0) db.exec(`BEGIN; ${ageMigration} COMMIT`);
  if (lacksTable("clock")) db.exec(`BEGIN; ${clockMigration} COMMIT`);
  // Results that were written before these columns keep NULL in them.
  for (const column of ["sum", "short"]) {
    if (db.prepare("SELECT 1 FROM pragma_table_info('command') WHERE name = ?").get(column) === undefined)
      db.exec(`ALTER TABLE command ADD COLUMN ${column} INTEGER`);
  }
  if (lacksTable("key_note")) db.exec("ALTER TABLE note RENAME TO key_note");
}
