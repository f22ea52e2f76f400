/**
 * The changes of the configuration: each entry that made one, with the certificate that commits it. These proofs lead from
 * the genesis to the present members, so they are never deleted.
 */
import assert from "node:assert/strict";
import { flawOfPublicKey } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import { type InForce, inForceAtFirst } from "../../wire/configuration.ts";
import { followProof } from "../../wire/configuration-proof.ts";
import { decode } from "../../wire/envelope.ts";
import * as proto from "../../wire/gen/juno.ts";
import { proofsPerMessageMax } from "../../wire/limits.ts";
import type { Checked, ConfigurationProof, Digest, Genesis, LogIndex, VerifySignature } from "../../wire/types.ts";
import { bytesOf, type Database, integerOf } from "../sqlite.ts";

/** Only files of format 2 have this table. */
export const configurationTable =
  "CREATE TABLE configuration (change_index INTEGER PRIMARY KEY, proof BLOB NOT NULL) STRICT";

export type ConfigurationRows = {
  /** Stores the proof of a change, which must be above all others. The file must have format 2. */
  readonly keep: (proof: ConfigurationProof) => void;
  /** The first change at or above `from`; undefined if there is none. */
  readonly nextFrom: (from: LogIndex) => LogIndex | undefined;
  /** The newest change; 0 if there is none. */
  readonly newest: () => LogIndex;
};

export function configurationRows(db: Database): ConfigurationRows {
  const changes = [...rowsAfter(db, 0 as LogIndex)].map(({ index }) => index);
  const newest = (): LogIndex => changes.at(-1) ?? (0 as LogIndex);
  return {
    keep: (proof) => {
      const index = proof.commit?.index ?? (0 as LogIndex);
      assert(index > newest(), `change ${index} after ${newest()}`);
      db.prepare("INSERT INTO configuration VALUES (?, ?)").run(index, proto.ConfigurationProof.encode(proof).finish());
      changes.push(index);
    },
    nextFrom: (from) => changes.find((index) => index >= from),
    newest,
  };
}

/** The table may come at any time while another connection is open. */
function hasTable(db: Database): boolean {
  const query = "SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name = 'configuration'";
  return db.prepare(query).get() !== undefined;
}

/** The first change at or above an index; undefined if there is none. */
export function nextChange(db: Database, from: LogIndex): LogIndex | undefined {
  if (!hasTable(db)) return undefined;
  const row = db.prepare("SELECT min(change_index) AS next FROM configuration WHERE change_index >= ?").get(from);
  return integerOf(row?.next) as LogIndex | undefined;
}

export function newestChange(db: Database): LogIndex {
  if (!hasTable(db)) return 0 as LogIndex;
  return (integerOf(db.prepare("SELECT max(change_index) AS newest FROM configuration").get()?.newest) ??
    0) as LogIndex;
}

type Row = { readonly index: LogIndex; readonly bytes: Uint8Array };

function* rowsAfter(db: Database, after: LogIndex): Generator<Row, void> {
  if (!hasTable(db)) return;
  const query = "SELECT change_index, proof FROM configuration WHERE change_index > ? ORDER BY change_index";
  for (const { change_index: index, proof } of db.prepare(query).iterate(after))
    yield { index: (integerOf(index) ?? 0) as LogIndex, bytes: bytesOf(proof) ?? new Uint8Array() };
}

/**
 * The proofs of the changes above `after`, ascending: as many as fit into `bytesMax`, but at least one if there are any. They
 * are not checked.
 */
export function readProofs(db: Database, after: LogIndex, bytesMax: number): readonly ConfigurationProof[] {
  const proofs: ConfigurationProof[] = [];
  let left = bytesMax;
  for (const { bytes } of rowsAfter(db, after)) {
    left -= bytes.length;
    const proof = proofOf(bytes);
    if (proof === undefined || (left < 0 && proofs.length > 0) || proofs.length === proofsPerMessageMax) break;
    proofs.push(proof);
  }
  return proofs;
}

/** The proofs of all changes, not checked. */
export function allProofs(db: Database): readonly ConfigurationProof[] {
  return [...rowsAfter(db, 0 as LogIndex)].flatMap(({ bytes }) => proofOf(bytes) ?? []);
}

/** Copies the proofs of all changes up to an index into another file of format 2. */
export function copyProofs(db: Database, copy: Database, upTo: LogIndex): void {
  const insert = copy.prepare("INSERT INTO configuration VALUES (?, ?)");
  for (const { index, bytes } of rowsAfter(db, 0 as LogIndex)) if (index <= upTo) insert.run(index, bytes);
}

function proofOf(bytes: Uint8Array): ConfigurationProof | undefined {
  return decode(proto.ConfigurationProof, bytes) as ConfigurationProof | undefined;
}

/**
 * All configurations of the ledger, the genesis first. Each is checked with the keys of the one before, so a value that was
 * changed in the file is noticed. A refusal says which change is wrong.
 */
export function readConfigurations(
  db: Database,
  genesis: Genesis,
  cluster: Digest,
  verify: VerifySignature,
): Checked<readonly InForce[]> {
  const checks = { cluster, verify, flawOfKey: flawOfPublicKey };
  let known = inForceAtFirst(genesis, cluster);
  const all = [known];
  for (const { index, bytes } of rowsAfter(db, 0 as LogIndex)) {
    const proof = proofOf(bytes);
    const next: Checked<InForce> =
      proof?.commit?.index === index ? followProof(sha256, checks, known, proof) : { ok: false, reason: "damaged" };
    if (!next.ok) return { ok: false, reason: `the proof of the change at index ${index}: ${next.reason}` };
    known = next.value;
    all.push(known);
  }
  return { ok: true, value: all };
}

/** The configuration that decides about the entry at an index, and about certificates for it. */
export function inForceAt(all: readonly InForce[], index: number): InForce {
  const found = all.findLast(({ origin }) => origin.index < index) ?? all[0];
  if (found === undefined) throw new Error("assert: the genesis is a configuration");
  return found;
}
