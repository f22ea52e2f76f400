/** Adds the tables that an older deals.sqlite lacks. */
import { positions } from "../../deals/items.ts";
import type { Database } from "../../ledger/sqlite.ts";

/**
 * A store of version 0.4 has no receipts, and no copies of contracts: it ran the sources of each opening, so those become the copies.
 * Its deals read `@name` as a card's name. Those of a backup are not marked so, since they may have gone on with the other meaning.
 */
const withoutReceipts = `
  CREATE TABLE receipt (deal TEXT REFERENCES step ON DELETE CASCADE, cluster TEXT, head TEXT, json TEXT, PRIMARY KEY (deal, cluster)) STRICT;
  CREATE TABLE contract (deal TEXT PRIMARY KEY REFERENCES step ON DELETE CASCADE, padding BLOB, content BLOB) STRICT;
  INSERT INTO contract SELECT head, padding, content FROM step JOIN item USING (head) WHERE number = 0 AND position = ${positions.action};
  INSERT OR IGNORE INTO card_names SELECT id FROM deal, owner WHERE NOT is_backup`;

/** Call it in a transaction, before the mark of a backup is cleared. */
export function migrateDeals(db: Database): void {
  db.exec("CREATE TABLE IF NOT EXISTS card_names (deal TEXT PRIMARY KEY) STRICT");
  if (db.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'receipt'").get() === undefined) db.exec(withoutReceipts);
}
