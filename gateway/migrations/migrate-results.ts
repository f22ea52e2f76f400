/** Brings `results.sqlite` from formats 1 and 2 to today's. A new file takes the same steps. */
import { type Database, integerOf, type Value } from "../../ledger/sqlite.ts";
import { formatVersion, rowWriter, smallTables, summed, type TableName } from "../replica/results-file.ts";
import { rowChecksum } from "../row-checksum.ts";

/** The migration commits after this many entries, so that the write-ahead log stays small. */
const sealedEntries = 65_536;

/**
 * Format 1 may have shortened its outcomes, and format 2 cannot show that they are intact. So they are computed again if the log is
 * there from its first entry on. An interrupted migration starts over.
 */
export function migrateResults(db: Database, version: number): void {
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

function own(value: unknown): Value {
  return value instanceof Uint8Array || value === null ? value : String(value);
}

function markForRenewal(db: Database): void {
  db.exec("DELETE FROM history; DELETE FROM cut");
  const last = integerOf(db.prepare("SELECT last FROM chunk ORDER BY first DESC LIMIT 1").get()?.last);
  if (last !== undefined) rowWriter(db, "cut")(last);
}
