/** An index in `results.sqlite` from each row of a contract to the entries that changed it. */
import { crc32 } from "node:zlib";
import { showOutcome } from "../../client/shown-outcome.ts";
import { type Database, integerOf } from "../../ledger/sqlite.ts";
import { clockText } from "../../state-machine/entry-times.ts";
import { type Chunk, lastIndexOf } from "./chunk.ts";
import { checked, rowWriter } from "./results-file.ts";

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
  const removeUpTo = db.prepare("DELETE FROM history WHERE row = ? AND entry <= ?");
  const insert = rowWriter(db, "history");
  // First in the condition, which would otherwise skip a damaged row.
  db.function("checked", { useBigIntArguments: true }, (row, entry, sum) => {
    checked("history", { row, entry, sum });
    return 1;
  });
  const where = "SELECT row, entry FROM history WHERE checked(row, entry, sum) AND (row, entry)";
  const below = db.prepare(`${where} < (?, ?) ORDER BY row DESC, entry DESC LIMIT 1`);
  const from = db.prepare(`${where} >= (?, ?) ORDER BY row, entry LIMIT 1`);
  // A binary search that a damaged key misleads ends next to that key, so both neighbours are checked.
  const entriesAround = (row: number, entry: number): (number | undefined)[] =>
    [below, from].map((select) => {
      const found = select.get(row, entry);
      return found?.row === BigInt(row) ? integerOf(found.entry) : undefined;
    });
  return {
    add: (chunk) => forRows(insert, chunk),
    remove: (chunk) => {
      // By their keys: a search by entry would read the whole table.
      forRows((row, entry) => removeUpTo.run(row, entry), chunk);
      removeUpTo.run(anyCommand, lastIndexOf(chunk));
    },
    lastCommandBefore: (index) => entriesAround(anyCommand, index)[0] ?? 0,
    next: (names, index) => Math.min(...names.flatMap((name) => entriesAround(crc32(name), index)[1] ?? [])),
  };
}

/** Calls `act` with each changed row of a chunk and its entry. */
function forRows(act: (row: number, entry: number) => void, { first, outcomes }: Chunk): void {
  let hasCommands = false;
  for (const [i, outcome] of outcomes.entries()) {
    // The demo's transfers are not even decoded.
    const { text = "", diff = [] } = outcome?.includes(openingBracket) ? showOutcome(outcome) : {};
    hasCommands ||= !text.startsWith(clockText) && text !== "State said";
    for (const { key } of diff) if (/^[\w/]+\./.test(key)) act(crc32(rowNameOf(key)), first + i);
  }
  if (hasCommands) act(anyCommand, first);
}
