/**
 * Copies committed entries of a store into a file of their own, while a node may be writing to the store. The file has a
 * store's tables and can be audited, but holds no votes, so no node starts from it.
 *
 * Each piece is a short transaction: a long one would keep the write-ahead log from shrinking. The copy has its final name
 * once all of it is on the disk.
 */
import { closeSync, fsyncSync, openSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import { encodeCertificate } from "../../wire/certificate.ts";
import { type Certificate, type Digest, type LogIndex, type NodeId, sameBytes, type Term } from "../../wire/types.ts";
import { renameFileSync } from "../rename-file.ts";
import { type Database, inTransaction, integerOf, openDatabase } from "../sqlite.ts";
import { type Base, readBase, writeBase } from "../store/base-row.ts";
import { checkRow } from "../store/check-log.ts";
import { checksumOf } from "../store/checksum.ts";
import { copyProofs } from "../store/configuration-rows.ts";
import { type CopyKind, createTables, raiseFormat, setKind } from "../store/schema.ts";
import { headOf, type SegmentRow, segmentNames, segmentRowOf, shortened, valuesOf } from "../store/segment-row.ts";
import { certificateOf, type Owner, stateUpsert, stateValues } from "../store/state-row.ts";
import { syncFolder } from "../sync-folder.ts";

export type CopyOptions = {
  readonly source: string;
  readonly cluster: Digest;
  readonly kind: CopyKind;
  /** Where the copy goes; it replaces an older file. */
  readonly targetOf: (range: Range) => string;
  /** The copy ends at the last commit certificate up to this index; without it, at the newest. */
  readonly upTo?: LogIndex;
  /** Adds more to the copy. */
  readonly attach?: (copy: Database, range: Range) => void;
  readonly onProgress?: (copied: number, total: number) => void;
};

/** The first and the last entry of a copy, and its file. */
export type Range = { readonly first: LogIndex; readonly last: LogIndex };
export type Copy = Range & { readonly file: string };

/** Bytes of commands that are read at a time; a row may have more. */
const pieceBytes: number = 4 * 1024 * 1024;

/** Copies the entries; undefined if none are committed. Throws an error of one line if the log is damaged or a disk refuses. */
export function copyLog(options: CopyOptions): Copy | undefined {
  const db = openDatabase(options.source, "read");
  try {
    const start = inTransaction(db, () => startOf(db, options));
    if (start === undefined) return undefined;
    const range = { first: (start.base.index + 1) as LogIndex, last: start.commit.index };
    const file = options.targetOf(range);
    const part = `${file}.part`;
    rmSync(part, { force: true });
    try {
      // Private from its first byte on: it has the whole ledger.
      closeSync(openSync(part, "wx", 0o600));
      fill(part, db, start, options);
      syncFile(part);
      renameFileSync(part, file);
      syncFolder(dirname(file));
    } finally {
      rmSync(part, { force: true });
    }
    return { ...range, file };
  } finally {
    db.close();
  }
}

type Start = { readonly owner: Owner; readonly base: Base; readonly commit: Certificate };

function startOf(db: Database, { cluster, upTo }: CopyOptions): Start | undefined {
  const base = readBase(db, cluster);
  const node = integerOf(Number(db.prepare("SELECT value FROM meta WHERE name = 'node'").get()?.value));
  if (base === undefined || node === undefined) throw new Error("the store is damaged: run `juno audit` on it");
  const newest = db.prepare(
    "SELECT certificate FROM certificate WHERE commit_index <= ? ORDER BY commit_index DESC LIMIT 1",
  );
  const commit = certificateOf(newest.get(upTo ?? Number.MAX_SAFE_INTEGER)?.certificate);
  if (commit === undefined || commit.index <= base.index) return undefined;
  return { owner: { cluster, node: node as NodeId }, base, commit };
}

function fill(part: string, db: Database, start: Start, { kind, attach, onProgress }: CopyOptions): void {
  const { owner, base, commit } = start;
  const copy = openDatabase(part, "build");
  try {
    createTables(copy, owner, 0 as LogIndex);
    copy.exec("BEGIN");
    raiseFormat(copy, owner.cluster);
    setKind(copy, kind);
    writeBase(copy, owner.cluster, base);
    const bytes = copyRows(db, copy, start, onProgress);
    const certificates = copyCertificates(db, copy, commit);
    copyProofs(db, copy, commit.index);
    const end = { lastIndex: commit.index, lastHash: commit.hash, bytes, commitIndex: commit.index, certificates };
    const promises = { term: 0 as Term, vote: undefined, lock: undefined, acknowledged: undefined };
    copy.prepare(stateUpsert).run(...stateValues(owner, { ...promises, ...end, displaced: 0, evidence: 0 }));
    attach?.(copy, { first: (base.index + 1) as LogIndex, last: commit.index });
    copy.exec("COMMIT");
  } finally {
    copy.close();
  }
}

/** Copies the rows and checks their hashes, since the originals may be deleted. Returns the bytes of all commands up to the end. */
function copyRows(
  db: Database,
  copy: Database,
  { base, commit }: Start,
  onProgress: CopyOptions["onProgress"],
): number {
  const rows = db.prepare(`SELECT ${segmentNames} FROM log WHERE first > ? AND first <= ? ORDER BY first`);
  const insert = copy.prepare(`INSERT INTO log (${segmentNames}) VALUES (?, ?, ?, ?, ?, ?, ?)`);
  const total = commit.index - base.index;
  let end = { index: base.index, hash: base.hash, bytes: base.bytes };
  const copyPiece = (): void => {
    let bytes = 0;
    for (const columns of rows.iterate(end.index, commit.index)) {
      const found = segmentRowOf(columns);
      const row = found === undefined || found.last <= commit.index ? found : upTo(found, commit.index);
      if (row === undefined || row.first !== end.index + 1) return;
      const checked = checkRow(row, end.hash);
      if (!(checked instanceof Uint8Array)) throw damagedAt(checked.index, checked.reason);
      insert.run(...valuesOf(row));
      end = { index: row.last, hash: headOf(row).slice() as Digest, bytes: end.bytes + row.commands.length };
      bytes += row.commands.length;
      if (bytes >= pieceBytes) return;
    }
  };
  while (end.index < commit.index) {
    const { index } = end;
    inTransaction(db, copyPiece);
    // A running node can prune these entries meanwhile.
    if (end.index === index) throw damagedAt(index + 1, "it is missing, or was pruned a moment ago");
    onProgress?.(end.index - base.index, total);
  }
  if (!sameBytes(end.hash, commit.hash))
    throw damagedAt(end.index, "it is not the entry that the validators committed");
  return end.bytes;
}

function upTo(row: SegmentRow, index: LogIndex): SegmentRow {
  return shortened(row, index - row.first + 1);
}

function damagedAt(index: number, reason: string): Error {
  return new Error(
    `index ${index}: ${reason}; run \`juno audit\` on this ledger. If no other node has the entry, \`juno recover\` can take it from a backup`,
  );
}

/** Copies the certificates up to the last one, and returns their number. */
function copyCertificates(db: Database, copy: Database, last: Certificate): number {
  const insert = copy.prepare("INSERT INTO certificate VALUES (?, ?, ?)");
  const before = db.prepare("SELECT * FROM certificate WHERE commit_index < ? ORDER BY commit_index DESC LIMIT 1000");
  const lastBytes = encodeCertificate(last);
  insert.run(last.index, lastBytes, checksumOf("certificate", [lastBytes]));
  let count = 1;
  for (let below = last.index; ;) {
    const rows = before.all(below);
    if (rows.length === 0) return count;
    for (const { commit_index: index, certificate, sum } of rows) {
      insert.run(index ?? null, certificate ?? null, sum ?? null);
      below = (integerOf(index) ?? 0) as LogIndex;
      count++;
    }
  }
}

/** Throws the system's error if the disk refuses. */
export function syncFile(path: string): void {
  const file = openSync(path, "r+");
  try {
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}
