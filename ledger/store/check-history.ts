/**
 * Checks the old rows and certificates that a start has left out, while the node runs.
 *
 * Rule  each call is one short transaction: a long one would keep the write-ahead log from shrinking
 */
import type { Origin } from "../../wire/types.ts";
import { sameBytes } from "../../wire/types.ts";
import { type Database, inTransaction, integerOf } from "../sqlite.ts";
import { readBase } from "./base-row.ts";
import { checkLog, endOfBase, type Flaw, type LogEnd, type OnEntry } from "./check-log.ts";
import { flawOfCount, notCommitted } from "./check-store.ts";
import { readCertificates } from "./kept-certificates.ts";
import { type Owner, readState } from "./state-row.ts";

export type History = {
  readonly owner: Owner;
  /** The last entry to check. It is committed, and a certificate proves the chain from its stored hash on. */
  readonly last: number;
  /** The proven changes of the configuration. */
  readonly changes: readonly Pick<Origin, "index" | "hash">[];
};

/** A slice ends with the row that reaches either limit: some milliseconds of hashing. */
const sliceEntries = 2048;
const sliceBytes: number = 1024 * 1024;

/** Checks the next rows after `reached`, or the first ones. Returns how far it came, or the first wrong index. */
export function checkHistory(db: Database, history: History, reached: LogEnd | undefined): LogEnd | Flaw | "done" {
  try {
    return inTransaction(db, () => checkSlice(db, history, reached));
  } catch (error) {
    // SQLite throws on a damaged page.
    const reason = `it cannot be read: ${error instanceof Error ? error.message : String(error)}`;
    return { index: (reached?.last ?? 0) + 1, reason };
  }
}

function checkSlice(
  db: Database,
  { owner, last, changes }: History,
  reached: LogEnd | undefined,
): LogEnd | Flaw | "done" {
  const base = readBase(db, owner.cluster);
  if (base === undefined) return { index: 0, reason: "the row that says where the log begins is damaged" };
  // Pruning may have overtaken the check.
  const start = reached === undefined || reached.last <= base.index ? endOfBase(base) : reached;
  if (start.last >= last) return flawOfCertificates(db, owner) ?? "done";
  const lastWanted = Math.min(last, start.last + sliceEntries);
  const lastOfRow = db
    .prepare("SELECT last FROM log WHERE first <= ? ORDER BY first DESC LIMIT 1")
    .get(lastWanted)?.last;
  const kept = readCertificates(db, start.last + 1, integerOf(lastOfRow) ?? lastWanted);
  const changed = new Map<number, Uint8Array>(changes.map(({ index, hash }) => [index, hash]));
  let end = start;
  const onEntry: OnEntry = (index, command, hash) => {
    end = { last: index, head: hash, bytes: end.bytes + command.length };
    const certificate = kept.get(index);
    if (typeof certificate === "string") return certificate;
    return sameBytes(certificate?.hash ?? hash, hash) && sameBytes(changed.get(index) ?? hash, hash)
      ? undefined
      : notCommitted;
  };
  const rows = checkLog(db, { start, isWhole: false, onEntry });
  for (;;) {
    const step = rows.next();
    if (step.done) return "reason" in step.value ? step.value : { index: end.last + 1, reason: "it is missing" };
    if (end.last < lastWanted && end.bytes - start.bytes < sliceBytes) continue;
    rows.return(end);
    return end;
  }
}

function flawOfCertificates(db: Database, owner: Owner): Flaw | undefined {
  const state = readState(db, owner);
  if (state === undefined) return { index: 0, reason: "the row with term, vote and lock is damaged" };
  return flawOfCount(integerOf(db.prepare("SELECT count(*) AS count FROM certificate").get()?.count) ?? 0, state);
}
