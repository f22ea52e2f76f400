/** An index in `results.sqlite` from each row of a contract to the entries that changed it. */
import { crc32 } from "node:zlib";
import { showOutcome } from "../../client/shown-outcome.ts";
import { type Database, integerOf, type Statement } from "../../ledger/sqlite.ts";
import { type Chunk, lastIndexOf } from "./chunk.ts";

export type RowHistory = {
  readonly add: (chunk: Chunk) => void;
  /** For the oldest chunk. */
  readonly remove: (chunk: Chunk) => void;
  /** The first entry from an index on that may have changed a row of one of these names; infinite if there is none. */
  readonly next: (names: readonly string[], from: number) => number;
  /** An entry of the last chunk before an index that has more than validators' reports; 0 if there is none. */
  readonly lastCommandBefore: (index: number) => number;
};

/** In place of a row's checksum: marks the chunks with commands. In a quiet ledger, reports of clocks fill all others. */
const anyCommand = -1;
const openingBracket = 0x5b;

/** A row's name is the key of its change. If the nodes shortened that, it is the table, `#`, and the hash that ends the key. */
export function rowNameOf(key: string): string {
  const hash = /^…(#[\da-f]{16})\]$/.exec(key.slice(-19))?.[1];
  return hash === undefined ? key : key.slice(0, key.indexOf("[")) + hash;
}

/** Readers compare the names themselves, so equal checksums only cost them time. */
export function openRowHistory(db: Database): RowHistory {
  db.exec(
    "CREATE TABLE IF NOT EXISTS history (row INTEGER, entry INTEGER, PRIMARY KEY (row, entry)) STRICT, WITHOUT ROWID",
  );
  const insert = db.prepare("INSERT OR IGNORE INTO history VALUES (?, ?)");
  const removeUpTo = db.prepare("DELETE FROM history WHERE row = ? AND entry <= ?");
  const select = db.prepare("SELECT min(entry) AS entry FROM history WHERE row = ? AND entry >= ?");
  const selectLast = db.prepare("SELECT max(entry) AS entry FROM history WHERE row = ? AND entry < ?");
  return {
    add: (chunk) => runForRows(insert, chunk),
    remove: (chunk) => {
      // By their keys: a search by entry would read the whole table.
      runForRows(removeUpTo, chunk);
      removeUpTo.run(anyCommand, lastIndexOf(chunk));
    },
    lastCommandBefore: (index) => integerOf(selectLast.get(anyCommand, index)?.entry) ?? 0,
    next: (names, from) => Math.min(...names.flatMap((name) => integerOf(select.get(crc32(name), from)?.entry) ?? [])),
  };
}

/** Runs a statement with each changed row of a chunk and its entry. */
function runForRows(statement: Statement, { first, outcomes }: Chunk): void {
  let hasCommands = false;
  for (const [i, outcome] of outcomes.entries()) {
    // The demo's transfers are not even decoded.
    const { text = "", diff = [] } = outcome?.includes(openingBracket) ? showOutcome(outcome) : {};
    hasCommands ||= text !== "Clock read" && text !== "State said";
    for (const { key } of diff) if (/^[\w/]+\./.test(key)) statement.run(crc32(rowNameOf(key)), first + i);
  }
  if (hasCommands) statement.run(anyCommand, first);
}
