/** A file with a part of a cluster's log, read so that damage costs only the rows that it touches. sound-logs.ts decides what is true. */
import { existsSync, readdirSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { openForAudit } from "../../ledger/audit/audit-source.ts";
import { type Database, explain, integerOf, openDatabase } from "../../ledger/sqlite.ts";
import { allProofs, readConfigurations } from "../../ledger/store/configuration-rows.ts";
import { logRows } from "../../ledger/store/log-rows.ts";
import { ownerOf } from "../../ledger/store/schema.ts";
import { certificateOf } from "../../ledger/store/state-row.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { InForce } from "../../wire/configuration.ts";
import type { Segment } from "../../wire/entries.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import type { Certificate, Checked, ConfigurationProof, Digest, LogIndex } from "../../wire/types.ts";
import { type StateFolder, stateFolderOf, type Trust } from "./known-log.ts";

/** Each function may throw where the file is damaged. */
export type LogCopy = {
  readonly file: string;
  /** The node that wrote it, unless a gateway did. */
  readonly node?: number | undefined;
  /** It should have the entries above `base`, up to `last`. */
  readonly base: number;
  readonly last: number;
  /** The proven configurations after the genesis, and their proofs if the file has them. */
  readonly changes: readonly InForce[];
  readonly proofs: readonly ConfigurationProof[];
  /** Its hashes are computed from the commands, beginning with `hashAt(from - 1)`. */
  readonly read: (from: LogIndex, to: LogIndex) => readonly Segment[];
  readonly hashAt: (index: LogIndex) => Digest | undefined;
  /** The commit certificates in [from, to], the highest first; not checked. */
  readonly certificates: (from: number, to: number) => Iterable<Certificate | undefined>;
  readonly stateFolder: (scratch: string) => StateFolder | undefined;
  /** Its entries count without a certificate, as those in the store of a cluster's only validator do. */
  readonly isTrusted?: boolean;
};

/** Undefined if the read fails. */
export function unlessDamaged<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/** The log in an open store, archive or backup of this cluster. */
export function copyIn(db: Database, file: string, { genesis, verify }: Trust): LogCopy {
  const cluster = clusterIdOf(sha256, genesis);
  const { read, hashAt, base } = logRows(db, file, cluster, (bytes) => new Uint8Array(bytes));
  const configurations = unlessDamaged(() => readConfigurations(db, genesis, cluster, verify));
  const numberOf = (sql: string): number => unlessDamaged(() => integerOf(db.prepare(sql).get()?.last)) ?? 0;
  const select = "SELECT certificate FROM certificate WHERE commit_index BETWEEN ? AND ? ORDER BY commit_index DESC";
  const owner = ownerOf(db, cluster);
  return {
    file,
    node: owner.ok ? owner.value.node : undefined,
    base: base().index,
    last: Math.max(
      base().index,
      numberOf("SELECT min(last, first + length(hashes) / 32) AS last FROM log ORDER BY first DESC LIMIT 1"),
      numberOf("SELECT max(commit_index) AS last FROM certificate"),
    ),
    changes: configurations?.ok ? configurations.value.slice(1) : [],
    proofs: configurations?.ok ? allProofs(db) : [],
    read,
    hashAt,
    certificates: certificateReader(db, select),
    stateFolder: (scratch) => stateFolderOf(db, file, scratch),
  };
}

/** `sql` selects the column `certificate` between two indexes. */
export function certificateReader(db: Database, sql: string): LogCopy["certificates"] {
  const select = db.prepare(sql);
  return function* (from, to) {
    for (const row of select.iterate(from, to)) yield certificateOf(row.certificate);
  };
}

/** Opens a ledger file without changing it; its node may be running. */
export function openLogCopy(path: string, trust: Trust): Checked<LogCopy & Disposable> {
  const file = resolve(path);
  try {
    using opened = new DisposableStack();
    const source = openForAudit(file);
    if (!source.ok && !existsSync(file)) return source;
    // If the write-ahead log is damaged, the file itself still has the older entries.
    const db = source.ok ? source.value.db : openDatabase(file, "immutable");
    const close = source.ok ? source.value.close : () => db.close();
    opened.defer(close);
    // One transaction sees one consistent log, even while its node prunes.
    db.exec("BEGIN");
    const owner = ownerOf(db, clusterIdOf(sha256, trust.genesis));
    if (!owner.ok) return { ok: false, reason: `${file} ${owner.reason}` };
    const copy = copyIn(db, file, trust);
    opened.move();
    return { ok: true, value: { ...copy, [Symbol.dispose]: close } };
  } catch (error) {
    return { ok: false, reason: explain(error, file) };
  }
}

/** The archives in a folder and in its subfolders. */
export function archivesIn(folder: string): readonly string[] {
  if (!existsSync(folder) || !statSync(folder).isDirectory()) return [];
  const names = readdirSync(folder, { recursive: true, encoding: "utf8" });
  return names.filter((name) => /ledger-\d+-\d+\.sqlite$/.test(name)).map((name) => join(folder, name));
}
