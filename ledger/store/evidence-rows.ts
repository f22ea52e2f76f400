/** Stores evidence of members' faults. It is kept forever, each piece once, within a bound that protects the disk. */
import type { Evidence } from "../../wire/durable.ts";
import { type Checked, type NodeId, sameBytes } from "../../wire/types.ts";
import { bytesOf, type Database, integerOf, textOf } from "../sqlite.ts";
import { checksumOf } from "./checksum.ts";

/** Guesses: as much as a person may want to read, and as a disk can spare for a malicious member. */
export const evidenceMax = 1000;
const evidenceBytesMax: number = 256 * 1024 * 1024;

export const evidenceTable = `CREATE TABLE evidence (
  number INTEGER PRIMARY KEY,
  digest BLOB NOT NULL UNIQUE,
  kind TEXT NOT NULL,
  accused TEXT NOT NULL,
  frames BLOB NOT NULL
) STRICT`;

/** Stores evidence unless it is known or the table is full. Returns the number of rows. */
export function keepEvidence(db: Database, evidence: Evidence): number {
  const totals = db.prepare("SELECT count(*) AS count, coalesce(sum(length(frames)), 0) AS bytes FROM evidence").get();
  const count = integerOf(totals?.count) ?? 0;
  const frames = packed(evidence.frames);
  const values = [evidence.kind, evidence.accused.join(" "), frames];
  const digest = checksumOf("evidence", values);
  if (count >= evidenceMax || (integerOf(totals?.bytes) ?? 0) + frames.length > evidenceBytesMax) return count;
  if (db.prepare("SELECT 1 FROM evidence WHERE digest = ?").get(digest) !== undefined) return count;
  db.prepare("INSERT INTO evidence VALUES (?, ?, ?, ?, ?)").run(count + 1, digest, ...values);
  return count + 1;
}

/** Reads all evidence, the oldest first; refuses damaged or missing rows. */
export function readEvidence(db: Database, count: number): Checked<Evidence[]> {
  const found: Evidence[] = [];
  for (const row of db.prepare("SELECT * FROM evidence ORDER BY number").iterate()) {
    const kind = kindOf(textOf(row.kind));
    const accused = textOf(row.accused);
    const bytes = bytesOf(row.frames);
    const digest = bytesOf(row.digest);
    const frames = bytes === undefined ? undefined : unpacked(bytes);
    const place = `evidence ${found.length + 1}`;
    if (kind === undefined || accused === undefined || bytes === undefined || digest === undefined) {
      return { ok: false, reason: `${place} has columns of other types` };
    }
    const sum = checksumOf("evidence", [kind, accused, bytes]);
    if (frames === undefined || !sameBytes(digest, sum) || integerOf(row.number) !== found.length + 1) {
      return { ok: false, reason: `${place} does not match its digest` };
    }
    const nodes = accused === "" ? [] : accused.split(" ").map((node) => Number(node) as NodeId);
    found.push({ kind, accused: nodes, frames });
  }
  return found.length === count
    ? { ok: true, value: found }
    : { ok: false, reason: `${found.length} of ${count} pieces of evidence are there` };
}

function kindOf(text: string | undefined): Evidence["kind"] | undefined {
  return text === "equivocation" || text === "invalid append" || text === "conflicting commit" ? text : undefined;
}

/** Joins the frames, each after its length as a big-endian u32. */
function packed(frames: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(frames.reduce((sum, frame) => sum + 4 + frame.length, 0));
  const view = new DataView(bytes.buffer);
  let at = 0;
  for (const frame of frames) {
    view.setUint32(at, frame.length);
    bytes.set(frame, at + 4);
    at += 4 + frame.length;
  }
  return bytes;
}

function unpacked(bytes: Uint8Array): Uint8Array[] | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const frames: Uint8Array[] = [];
  let at = 0;
  while (at < bytes.length) {
    if (at + 4 > bytes.length) return undefined;
    const end = at + 4 + view.getUint32(at);
    if (end > bytes.length) return undefined;
    frames.push(bytes.slice(at + 4, end));
    at = end;
  }
  return frames;
}
