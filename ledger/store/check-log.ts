/** Recomputes the log's hash chain from the stored bytes. Source: docs/internals/consensus.md, The log. */

import { sha256 } from "../../pools/sha256.ts";
import { chainer, leafHash } from "../../wire/chain.ts";
import { digestAt } from "../../wire/entries.ts";
import { type Digest, type LogIndex, sameBytes } from "../../wire/types.ts";
import type { Columns, Database } from "../sqlite.ts";
import type { Base } from "./base-row.ts";
import {
  countOf,
  headOf,
  type SegmentRow,
  segmentNames,
  segmentRowOf,
  storedCommandAt,
  termAt,
} from "./segment-row.ts";

/** The first wrong index, and what is wrong there. */
export type Flaw = { readonly index: number; readonly reason: string };

/** Called for each entry with a correct hash, in log order. A returned reason ends the check. */
export type OnEntry = (index: LogIndex, command: Uint8Array, hash: Digest) => string | undefined;

/** Called for each correct row, with its leaf hashes. */
type OnRow = (row: SegmentRow, leaves: Uint8Array) => void;

const chain = chainer(sha256);

/** Checks one row that follows the chain hash `prev`. Returns its leaf hashes, or its first wrong entry. */
export function checkRow(row: SegmentRow, prev: Digest | undefined, onEntry?: OnEntry): Uint8Array | Flaw {
  const count = countOf(row);
  const leaves = new Uint8Array(count * 32);
  let previous = prev;
  for (let i = 0; i < count; i++) {
    const index = (row.first + i) as LogIndex;
    const command = storedCommandAt(row, i);
    const leaf = leafHash(sha256, command);
    leaves.set(leaf, i * 32);
    const stored = digestAt(row.hashes, i);
    const term = termAt(row, i);
    if (term === undefined) return { index, reason: "its term is out of range" };
    if (previous !== undefined && !sameBytes(chain(previous, index, term, leaf), stored)) {
      return { index, reason: "the chain hash recomputed from the stored bytes is not the stored one" };
    }
    const reason = onEntry?.(index, command, stored);
    if (reason !== undefined) return { index, reason };
    previous = stored;
  }
  return leaves;
}

export type LogEnd = { readonly last: LogIndex; readonly head: Digest; readonly bytes: number };

/** Checks the whole log, which begins after `base`. Returns where it ends, or its first wrong index. */
export function checkLog(db: Database, base: Base, onEntry: OnEntry, onRow?: OnRow): LogEnd | Flaw {
  let end: LogEnd = { last: base.index, head: base.hash, bytes: base.bytes };
  for (const columns of rowsInOrder(db)) {
    if (typeof columns === "string") return { index: end.last + 1, reason: `it cannot be read: ${columns}` };
    const row = segmentRowOf(columns);
    if (row === undefined) return { index: end.last + 1, reason: "the columns of its row contradict each other" };
    if (row.first !== end.last + 1) {
      return { index: end.last + 1, reason: `it is missing or out of order: the next row begins at ${row.first}` };
    }
    if (row.bytesBefore !== end.bytes) return { index: row.first, reason: "the byte count before it is wrong" };
    const leaves = checkRow(row, end.head, onEntry);
    if (!(leaves instanceof Uint8Array)) return leaves;
    onRow?.(row, leaves);
    end = { last: row.last, head: headOf(row), bytes: end.bytes + row.commands.length };
  }
  return end;
}

/** The rows in log order; if SQLite fails, its error message comes last. */
function* rowsInOrder(db: Database): Generator<Columns | string, void, undefined> {
  try {
    yield* db.prepare(`SELECT ${segmentNames} FROM log ORDER BY first`).iterate();
  } catch (error) {
    yield error instanceof Error ? error.message : String(error);
  }
}
