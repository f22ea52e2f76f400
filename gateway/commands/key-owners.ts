/**
 * Idempotency keys belong to their callers: in keys.sqlite, a named caller's keys begin with its name.
 *
 * Rule  a key without an owner holds for every caller that repeats its commands, so naming a caller makes nothing take effect twice
 * Rule  keys lose their owners only by `disownKeys`, after which no repeat takes effect again
 */
import { type Database, textOf } from "../../ledger/sqlite.ts";

/** No header can contain a line feed, and JSON writes none. */
export function keyPrefixOf(name: string): string {
  return `\n@${JSON.stringify(name)}\n`;
}

/** All keys that have an owner, and such a key without its prefix. */
const isOwned = "key >= char(10) || '@' AND key < char(10) || 'A'";
const bare = "substr(key, instr(substr(key, 2), char(10)) + 2)";

/**
 * For a gateway that no longer tells callers apart; to be called in a transaction. A key that several callers have used cannot stand for
 * the commands of all, so it gets a row that refuses every repeat. Returns the number of those keys.
 */
export function disownKeys(db: Database): number {
  const owned = db.prepare(`SELECT key, ${bare} AS bare FROM age WHERE ${isOwned}`).all();
  const isTaken = db.prepare("SELECT 1 FROM age WHERE key = ?");
  const renames = [
    // Checksums cover the key.
    "UPDATE command SET key = $bare, sum = NULL WHERE key = $key",
    "DELETE FROM key_note WHERE key = $key AND $bare NOT NULL AND name GLOB '* sum'",
    "UPDATE key_note SET key = $bare WHERE key = $key",
    "UPDATE age SET key = $bare WHERE key = $key",
  ].map((text) => db.prepare(text));
  const refusals = [
    `INSERT OR IGNORE INTO command (key, position, body, request, envelope, failure)
      VALUES (?, 0, x'', 0, x'', 'several callers have used this key')`,
    "INSERT OR IGNORE INTO key_note VALUES (?, 'signed', '-')",
    "INSERT OR REPLACE INTO age SELECT ?, max(written_ms) FROM age",
  ].map((text) => db.prepare(text));
  let shared = 0;
  for (const [name, rows] of Map.groupBy(owned, (row) => textOf(row.bare) ?? "")) {
    if (rows.length === 1 && isTaken.get(name) === undefined) {
      for (const rename of renames) rename.run({ key: rows[0]?.key ?? null, bare: name });
      continue;
    }
    for (const refusal of refusals) refusal.run(name);
    shared++;
  }
  return shared;
}
