/**
 * The tables of a store's file, its owner, and its format version.
 *
 * A batch is one row, so a synced insert takes little longer than an append to a plain file. In return, SQLite gives
 * transactions, well-tested crash recovery, and a file that people can inspect; `node:sqlite` needs no native build.
 * The voting state is one row with a checksum, and counts the rows of the other tables, so that a missing one is
 * noticed. Changes of the configuration are never deleted, since their proofs lead from the genesis to the current
 * members.
 *
 * A failed sync stops the node and is never retried, since the system may then report lost data as written.
 */
import { bytesToHex } from "@noble/hashes/utils.js";
import type { Checked, Digest, LogIndex, NodeId, Term } from "../../wire/types.ts";
import { type Database, integerOf, pragma, textOf } from "../sqlite.ts";
import { createBase, writeBase } from "./base-row.ts";
import { configurationTable } from "./configuration-rows.ts";
import { displacedTable } from "./displaced-rows.ts";
import { evidenceTable } from "./evidence-rows.ts";
import { certificateTable } from "./kept-certificates.ts";
import { segmentColumns } from "./segment-row.ts";
import { type Owner, type State, stateTable, stateUpsert, stateValues } from "./state-row.ts";

/**
 * A file has format 1 until the first change of the configuration, or until its log is pruned or begins with a snapshot.
 * Higher formats have more tables. Increased when an older program could not read the file correctly.
 */
const formatVersions: readonly string[] = ["1", "2"];
/** "Juno" in ASCII: SQLite's application id. */
const applicationId = 0x4a756e6f;

/** True for a file to which nothing was ever committed, such as after a crash during its creation. */
export function isBlank(db: Database): boolean {
  return pragma(db, "application_id") === 0 && (integerOf(pragma(db, "page_count")) ?? 2) <= 1;
}

/** Creates the tables of an empty store in one transaction. Its log begins after `origin`. */
export function createTables(db: Database, owner: Owner, origin: LogIndex): void {
  db.exec("BEGIN IMMEDIATE");
  db.exec(`PRAGMA application_id = ${applicationId}`);
  db.exec("CREATE TABLE meta (name TEXT PRIMARY KEY, value TEXT NOT NULL) STRICT, WITHOUT ROWID");
  db.exec(`CREATE TABLE log (first INTEGER PRIMARY KEY,${segmentColumns}) STRICT`);
  for (const table of [stateTable, certificateTable, displacedTable, evidenceTable]) db.exec(table);
  const insert = db.prepare("INSERT INTO meta VALUES (?, ?)");
  insert.run("format", "1");
  insert.run("cluster", bytesToHex(owner.cluster));
  insert.run("node", String(owner.node));
  db.prepare(stateUpsert).run(...stateValues(owner, emptyState(owner.cluster, origin)));
  if (origin > 0) {
    raiseFormat(db, owner.cluster);
    writeBase(db, owner.cluster, { index: origin, hash: owner.cluster, bytes: 0 });
  }
  db.exec("COMMIT");
}

/** Gives a file the tables of format 2, unless it has them; to be called in a transaction. */
export function raiseFormat(db: Database, cluster: Digest): void {
  const changed = db.prepare("UPDATE meta SET value = '2' WHERE name = 'format' AND value = '1'").run();
  if (Number(changed.changes) === 0) return;
  createBase(db, cluster);
  db.exec(configurationTable);
}

/** Copies of committed entries have a store's tables, but no promises: a node that started from one could contradict itself. */
export type CopyKind = "archive" | "backup";

export function setKind(db: Database, kind: CopyKind): void {
  db.prepare("INSERT INTO meta VALUES ('kind', ?)").run(kind);
}

/** Turns a copy into the store of a node whose key has never signed. */
export function makeStore(db: Database, owner: Owner, state: State): void {
  db.exec("DELETE FROM meta WHERE name = 'kind'");
  db.prepare("UPDATE meta SET value = ? WHERE name = 'node'").run(String(owner.node));
  db.prepare(stateUpsert).run(...stateValues(owner, state));
}

/** What the file is a copy for; undefined for a node's store and for other files. */
export function kindOf(db: Database): string | undefined {
  if (pragma(db, "application_id") !== applicationId) return undefined;
  return textOf(db.prepare("SELECT value FROM meta WHERE name = 'kind'").get()?.value);
}

/** The state of a new node. */
function emptyState(cluster: Digest, origin: LogIndex): State {
  return {
    term: 0 as Term,
    vote: undefined,
    lock: undefined,
    acknowledged: undefined,
    lastIndex: origin,
    lastHash: cluster,
    bytes: 0,
    commitIndex: origin,
    certificates: 0,
    displaced: 0,
    evidence: 0,
  };
}

/** Reads which cluster and node own the store; refuses another cluster's store, a newer format, and other files. */
export function ownerOf(db: Database, cluster: Digest): Checked<Owner> {
  if (pragma(db, "application_id") !== applicationId) return { ok: false, reason: "is not a Juno store" };
  const meta = new Map(
    db
      .prepare("SELECT name, value FROM meta")
      .all()
      .map((row) => [row.name, textOf(row.value)]),
  );
  const format = meta.get("format");
  if (format === undefined) return { ok: false, reason: "is damaged: its format version is missing" };
  if (!formatVersions.includes(format)) {
    const newest = formatVersions.at(-1);
    const reason = `has format ${format}, this program reads formats up to ${newest}; use the program that wrote it`;
    return { ok: false, reason };
  }
  const found = meta.get("cluster");
  if (found !== bytesToHex(cluster)) {
    const reason = `belongs to cluster ${found}, not to ${bytesToHex(cluster)}: give it the genesis it was made with`;
    return { ok: false, reason };
  }
  const node = meta.get("node");
  if (node === undefined || String(Number(node)) !== node)
    return { ok: false, reason: "is damaged: its node is missing" };
  return { ok: true, value: { cluster, node: Number(node) as NodeId } };
}
