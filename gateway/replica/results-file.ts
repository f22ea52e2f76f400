/**
 * The rows of `results.sqlite`, and their checksums.
 *
 * Rule  each row ends in `sum`, a checksum of its other columns, and nothing is read from a row before that is checked
 */
import { because } from "../../config/files/because.ts";
import { type Columns, type Database, integerOf, resultCodeOf, type Value } from "../../ledger/sqlite.ts";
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
export const formatVersion = 3;

export const summed = {
  chunk: ["first", "last", "prev_hash", "hash", "certificate", "body"],
  configuration: ["origin", "term", "hash", "body"],
  beginning: ["origin", "hash"],
  cut: ["last"],
  history: ["row", "entry"],
  time: ["last", "time", "covered", "entry"],
  tree: ["leaves", "level", "hash"],
} as const;

export type TableName = keyof typeof summed;

export const smallTables = ["configuration", "beginning", "cut"] as const;

/** SQLite's ERROR (of a changed schema), CORRUPT, TOOBIG, CONSTRAINT, MISMATCH and NOTADB. */
const codesOfDamage: readonly (number | undefined)[] = [1, 11, 18, 19, 20, 26];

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
