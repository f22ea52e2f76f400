/**
 * The base of a store's log: the entry after which it begins. Earlier entries were pruned, or their state came as a
 * snapshot. The base is committed, and its state is known. In a complete log it is the genesis: index 0.
 */
import { type Digest, type LogIndex, sameBytes } from "../../wire/types.ts";
import { bytesOf, type Database, integerOf } from "../sqlite.ts";
import { checksumOf } from "./checksum.ts";

export type Base = {
  readonly index: LogIndex;
  /** The chain hash after that entry. */
  readonly hash: Digest;
  /** Bytes of all commands up to it, as far as this store counted them. */
  readonly bytes: number;
};

/** Only files of format 2 have this table, with exactly one row. */
const baseTable = `CREATE TABLE base (
  one INTEGER PRIMARY KEY CHECK (one = 1),
  last_index INTEGER NOT NULL, hash BLOB NOT NULL, bytes INTEGER NOT NULL, sum BLOB NOT NULL
) STRICT`;

/** The base of a complete log. */
export function genesisBase(cluster: Digest): Base {
  return { index: 0 as LogIndex, hash: cluster, bytes: 0 };
}

export function createBase(db: Database, cluster: Digest): void {
  db.exec(baseTable);
  writeBase(db, cluster, genesisBase(cluster));
}

export function writeBase(db: Database, cluster: Digest, { index, hash, bytes }: Base): void {
  const sum = checksumOf("base", [cluster, index, hash, bytes]);
  db.prepare("INSERT OR REPLACE INTO base VALUES (1, ?, ?, ?, ?)").run(index, hash, bytes, sum);
}

/** Reads the base; undefined if it is damaged. */
export function readBase(db: Database, cluster: Digest): Base | undefined {
  const hasTable = db.prepare("SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name = 'base'").get();
  if (hasTable === undefined) return genesisBase(cluster);
  const row = db.prepare("SELECT * FROM base WHERE one = 1").get();
  const [index, bytes] = [integerOf(row?.last_index), integerOf(row?.bytes)];
  const hash = bytesOf(row?.hash);
  if (index === undefined || bytes === undefined || hash?.length !== 32) return undefined;
  const sum = checksumOf("base", [cluster, index, hash, bytes]);
  if (!sameBytes(bytesOf(row?.sum) ?? new Uint8Array(), sum)) return undefined;
  return { index: index as LogIndex, hash: hash as Digest, bytes };
}
