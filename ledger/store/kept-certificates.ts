/**
 * The commit certificates that a store keeps: the newest, and enough of the older ones to serve nodes that catch up in
 * chunks that end in a certificate.
 */
import assert from "node:assert/strict";
import { encodeCertificate } from "../../wire/certificate.ts";
import { type Certificate, type LogIndex, sameBytes } from "../../wire/types.ts";
import { bytesOf, type Database, integerOf, type Statement } from "../sqlite.ts";
import { checksumOf } from "./checksum.ts";
import { certificateOf } from "./state-row.ts";

export const certificateTable = `CREATE TABLE certificate (
  commit_index INTEGER PRIMARY KEY, certificate BLOB NOT NULL, sum BLOB NOT NULL
) STRICT`;

/** Largest gap between two kept certificates, in entries and in bytes of commands, unless there was none in between. */
export const entriesApartMax = 1024;
/** An answer ends in a certificate, and has to be small on a narrow link (consensus/answers.ts). */
const bytesApartMax: number = 256 * 1024;

export type KeptCertificates = {
  /**
   * Stores a newer certificate, and deletes the previous one unless that leaves too wide a gap. Returns their number.
   */
  readonly keep: (certificate: Certificate, bytesUpTo: (index: LogIndex) => number) => number;
  /** Deletes those up to an index, where the log no longer has the entries. Returns the number of those left. */
  readonly dropUpTo: (index: LogIndex) => number;
  /** Indexes of the kept certificates in [from, to], the highest first. */
  readonly between: (from: LogIndex, to: LogIndex) => Iterable<LogIndex>;
  /** The lowest index of a kept certificate at or above `from`. */
  readonly firstFrom: (from: LogIndex) => LogIndex | undefined;
  readonly at: (index: LogIndex) => Certificate | undefined;
};

/**
 * `changedAt` returns the index of the newest change of the configuration, whose certificate is never deleted. `stored` is the
 * number of certificates in the table.
 */
export function keptCertificates(db: Database, changedAt: () => LogIndex, stored: number): KeptCertificates {
  const insert = db.prepare("INSERT OR REPLACE INTO certificate VALUES (?, ?, ?)");
  const remove = db.prepare("DELETE FROM certificate WHERE commit_index = ?");
  const newestTwo = db.prepare("SELECT commit_index FROM certificate ORDER BY commit_index DESC LIMIT 2");
  const inRange = db.prepare(
    "SELECT commit_index FROM certificate WHERE commit_index BETWEEN ? AND ? ORDER BY commit_index DESC",
  );
  const next = db.prepare("SELECT commit_index FROM certificate WHERE commit_index >= ? ORDER BY commit_index LIMIT 1");
  const removeUpTo = db.prepare("DELETE FROM certificate WHERE commit_index <= ?");
  const select = db.prepare("SELECT certificate FROM certificate WHERE commit_index = ?");
  let kept = stored;
  /** The last two indexes in the table. They stay correct, since a store never writes again after a failure. */
  let [newest, before] = indexesOf(newestTwo);
  /** Bytes of all commands up to the index `before`. */
  let bytesBefore: number | undefined;

  const at = (index: LogIndex): Certificate | undefined => certificateOf(select.get(index)?.certificate);
  return {
    keep: (certificate, bytesUpTo) => {
      const { index } = certificate;
      assert(index >= (newest ?? 0), `certificate ${index} after ${newest}`);
      const bytes = encodeCertificate(certificate);
      insert.run(index, bytes, checksumOf("certificate", [bytes]));
      if (newest === index) return kept;
      const from = before ?? (0 as LogIndex);
      bytesBefore ??= bytesUpTo(from);
      if (newest !== undefined) {
        const isFree = newest !== changedAt();
        if (isFree && index - from <= entriesApartMax && bytesUpTo(index) - bytesBefore <= bytesApartMax) {
          remove.run(newest);
          kept--;
        } else {
          before = newest;
          bytesBefore = undefined;
        }
      }
      newest = index;
      kept++;
      return kept;
    },
    dropUpTo: (index) => {
      kept -= Number(removeUpTo.run(index).changes);
      [newest, before] = indexesOf(newestTwo);
      bytesBefore = undefined;
      return kept;
    },
    between: (from, to) => indexesOf(inRange, from, to),
    firstFrom: (from) => indexesOf(next, from)[0],
    at,
  };
}

function indexesOf(statement: Statement, ...parameters: number[]): LogIndex[] {
  return statement.all(...parameters).map((row) => (integerOf(row.commit_index) ?? 0) as LogIndex);
}

/** The stored certificates in [from, to] by index; a text in place of a damaged one. */
export function readCertificates(
  db: Database,
  from: number = Number.NEGATIVE_INFINITY,
  to: number = Number.POSITIVE_INFINITY,
): Map<number, Certificate | string> {
  const kept = new Map<number, Certificate | string>();
  for (const row of db
    .prepare("SELECT * FROM certificate WHERE commit_index BETWEEN ? AND ? ORDER BY commit_index")
    .all(from, to)) {
    const index = integerOf(row.commit_index) ?? 0;
    const bytes = bytesOf(row.certificate) ?? new Uint8Array();
    const certificate = certificateOf(bytes);
    const intact = sameBytes(bytesOf(row.sum) ?? new Uint8Array(), checksumOf("certificate", [bytes]));
    const sound = intact && certificate !== undefined && certificate.index === index;
    kept.set(index, sound ? certificate : "the stored commit certificate is damaged");
  }
  return kept;
}
