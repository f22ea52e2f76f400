/** Recomputes the log's hash chain from the stored bytes. Source: docs/internals/consensus.md, The log. */

import { sha256, sha256Into } from "../../pools/sha256.ts";
import { chainer } from "../../wire/chain.ts";
import { leafTag } from "../../wire/domain.ts";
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

/** Reused for each leaf: allocating it would take longer than the hash. */
let preimage = new Uint8Array(0);

/** Writes the `leafHash` of a command at `at`. */
function hashLeaf(command: Uint8Array, into: Uint8Array, at: number): void {
  const length = leafTag.length + command.length;
  if (length > preimage.length) {
    preimage = new Uint8Array(2 * length);
    preimage.set(leafTag);
  }
  preimage.set(command, leafTag.length);
  sha256Into(preimage.subarray(0, length), into, at);
}

/** Checks one row that follows the chain hash `prev`. Returns its leaf hashes, or its first wrong entry. */
export function checkRow(row: SegmentRow, prev: Digest | undefined, onEntry?: OnEntry): Uint8Array | Flaw {
  const count = countOf(row);
  const leaves = new Uint8Array(count * 32);
  let previous = prev;
  for (let i = 0; i < count; i++) {
    const index = (row.first + i) as LogIndex;
    const command = storedCommandAt(row, i);
    hashLeaf(command, leaves, i * 32);
    const leaf = digestAt(leaves, i);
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

/** Work that pauses after each row, so that its caller can wait, report progress or give up. It yields the last index checked. */
export type Steps<Result> = Generator<LogIndex, Result, undefined>;

export function allSteps<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

/** The place where a check of the whole log starts. */
export function endOfBase({ index, hash, bytes }: Base): LogEnd {
  return { last: index, head: hash, bytes };
}

/** The stored end of the row before the one that holds `index`; undefined if there is none, or if it cannot be read. */
export function endBefore(db: Database, index: number): LogEnd | undefined {
  const columns = db
    .prepare(`SELECT ${segmentNames} FROM log WHERE first <= ? ORDER BY first DESC LIMIT 1 OFFSET 1`)
    .get(index);
  const row = columns && segmentRowOf(columns);
  return row && { last: row.last, head: headOf(row), bytes: row.bytesBefore + row.commands.length };
}

export type LogCheck = {
  /** The entry after which the check starts. */
  readonly start: LogEnd;
  /** If true, rows before `start` are damage too. */
  readonly isWhole: boolean;
  readonly onEntry: OnEntry;
  readonly onRow?: OnRow;
};

/** Checks the log to its end. Returns where it ends, or its first wrong index. */
export function* checkLog(db: Database, { start, isWhole, onEntry, onRow }: LogCheck): Steps<LogEnd | Flaw> {
  let end = start;
  for (const columns of rowsAfter(db, isWhole ? Number.NEGATIVE_INFINITY : start.last)) {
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
    yield end.last;
  }
  return end;
}

/** The rows in log order; if SQLite fails, its error message comes last. */
function* rowsAfter(db: Database, index: number): Generator<Columns | string, void, undefined> {
  try {
    yield* db.prepare(`SELECT ${segmentNames} FROM log WHERE first > ? ORDER BY first`).iterate(index);
  } catch (error) {
    yield error instanceof Error ? error.message : String(error);
  }
}
