/** Stores the log: one row for each appended segment. */
import assert from "node:assert/strict";
import type { ChainPoint } from "../../wire/durable.ts";
import { type Allocate, digestAt, type Segment, sliceSegment } from "../../wire/entries.ts";
import { type Digest, type LogIndex, sameBytes } from "../../wire/types.ts";
import { bytesOf, type Columns, type Database, integerOf, restoreAdvice, type Statement } from "../sqlite.ts";
import { type Base, readBase, writeBase } from "./base-row.ts";
import { checkRow } from "./check-log.ts";
import { raiseFormat } from "./schema.ts";
import {
  endAt,
  rowOf,
  type SegmentRow,
  segmentNames,
  segmentOf,
  segmentRowOf,
  shortened,
  valuesOf,
  withoutFirst,
} from "./segment-row.ts";

export type LogRows = {
  /** The committed entry after which the log begins. */
  readonly base: () => Base;
  /**
   * Sets a later base and deletes the entries up to it, and those above it unless they follow it; false if they do not.
   */
  readonly beginAfter: (point: ChainPoint) => boolean;
  /** The end of the oldest entries, up to `limit`, that can be deleted within a moment; undefined if there are none. */
  readonly oldestUpTo: (limit: LogIndex) => ChainPoint | undefined;
  readonly append: (segment: Segment, bytesBefore: number) => void;
  /** Deletes all entries above `index`; the row that contains it is rewritten. */
  readonly truncateAfter: (index: LogIndex) => void;
  /**
   * The entries in [from, to], which must be in the log; throws if the disk returns something other than what was
   * written.
   */
  readonly read: (from: LogIndex, to: LogIndex) => Segment[];
  /** The chain hash after an entry, or after the base; undefined outside of the log. */
  readonly hashAt: (index: LogIndex) => Digest | undefined;
  /** Bytes of all commands up to and including `index`; below the base, those up to the base. */
  readonly bytesUpTo: (index: LogIndex) => number;
  /** Number of rows after an entry. The count is kept, so `index` must be the same in each call. */
  readonly countAfter: (index: number) => number;
};

/** A row without its commands and terms. */
type Place = Pick<SegmentRow, "first" | "last" | "bytesBefore" | "ends" | "hashes">;

/** Number of cached rows: a few more than the batches that a leader has in flight. */
const recentMax = 16;

/** How much is deleted at a time, so that no write has to wait for long. */
const deletedRowsMax = 64;
const deletedBytesMax: number = 1024 * 1024;

type Log = {
  readonly db: Database;
  readonly file: string;
  readonly cluster: Digest;
  readonly allocate: Allocate;
  readonly statements: Statements;
  base: Base;
  /** Cache of the rows used last: a commit soon needs the hash and byte count at its index. */
  recent: Place[];
  /** Number of rows; undefined until someone asks, since SQLite reads the whole table for it. */
  count: number | undefined;
};

type Statements = Readonly<
  Record<
    "oldest" | "insert" | "removeAfter" | "removeUpTo" | "remove" | "rowAt" | "placeAt" | "range" | "count",
    Statement
  >
>;

function prepare(db: Database): Statements {
  const lastUpTo = "FROM log WHERE first <= ? ORDER BY first DESC LIMIT 1";
  return {
    oldest: db.prepare(
      `SELECT last, bytes_before FROM log WHERE first > ? AND first <= ? ORDER BY first LIMIT ${deletedRowsMax}`,
    ),
    insert: db.prepare(`INSERT INTO log (${segmentNames}) VALUES (?, ?, ?, ?, ?, ?, ?)`),
    removeAfter: db.prepare("DELETE FROM log WHERE first > ?"),
    removeUpTo: db.prepare("DELETE FROM log WHERE first <= ?"),
    remove: db.prepare("DELETE FROM log WHERE first = ?"),
    rowAt: db.prepare(`SELECT ${segmentNames} ${lastUpTo}`),
    placeAt: db.prepare(`SELECT first, last, bytes_before, ends, hashes ${lastUpTo}`),
    range: db.prepare(`SELECT ${segmentNames} FROM log WHERE first BETWEEN ? AND ? ORDER BY first`),
    count: db.prepare("SELECT count(*) AS count FROM log WHERE first > ?"),
  };
}

/** Throws if the base is damaged. */
export function logRows(db: Database, file: string, cluster: Digest, allocate: Allocate): LogRows {
  const base = readBase(db, cluster);
  if (base === undefined)
    throw new Error(`${file}: the row that says where the log begins is damaged; ${restoreAdvice}`);
  const log: Log = { db, file, cluster, allocate, statements: prepare(db), base, recent: [], count: undefined };
  return {
    base: () => log.base,
    beginAfter: (point) => beginAfter(log, point),
    oldestUpTo: (limit) => oldestUpTo(log, limit),
    append: (segment, bytesBefore) => {
      const row = rowOf(segment, bytesBefore);
      log.statements.insert.run(...valuesOf(row));
      if (log.count !== undefined) log.count++;
      remember(log, row);
    },
    truncateAfter: (index) => truncateAfter(log, index),
    read: (from, to) => read(log, from, to),
    hashAt: (index) => hashAt(log, index),
    bytesUpTo: (index) => bytesUpTo(log, index),
    countAfter: (index) => {
      log.count ??= integerOf(log.statements.count.get(index)?.count) ?? 0;
      return log.count;
    },
  };
}

function remember({ recent }: Log, { first, last, bytesBefore, ends, hashes }: Place): void {
  recent.push({ first, last, bytesBefore, ends, hashes });
  if (recent.length > recentMax) recent.shift();
}

/** The row that contains an entry. */
function placeOf(log: Log, index: LogIndex): Place | undefined {
  const known = log.recent.findLast(({ first, last }) => index >= first && index <= last);
  if (known !== undefined) return known;
  const row = placeIn(log.statements.placeAt.get(index));
  if (row === undefined || index > row.last) return undefined;
  remember(log, row);
  return row;
}

function hashAt(log: Log, index: LogIndex): Digest | undefined {
  if (index === log.base.index) return log.base.hash;
  const row = placeOf(log, index);
  return row === undefined ? undefined : (digestAt(row.hashes, index - row.first).slice() as Digest);
}

function oldestUpTo(log: Log, limit: LogIndex): ChainPoint | undefined {
  const { base } = log;
  let end: number = base.index;
  for (const row of log.statements.oldest.all(base.index, limit)) {
    const [last, bytesBefore] = [integerOf(row.last) ?? 0, integerOf(row.bytes_before) ?? 0];
    if (end > base.index && bytesBefore - base.bytes > deletedBytesMax) break;
    end = Math.min(last, limit);
  }
  const hash = end === base.index ? undefined : hashAt(log, end as LogIndex);
  return hash === undefined ? undefined : { index: end as LogIndex, hash };
}

function bytesUpTo(log: Log, index: LogIndex): number {
  if (index <= log.base.index) return log.base.bytes;
  const row = placeOf(log, index);
  if (row === undefined) throw damaged(log, index, "it is missing");
  return row.bytesBefore + endAt(row, index - row.first);
}

function beginAfter(log: Log, { index, hash }: ChainPoint): boolean {
  assert(index > log.base.index, `base ${index} after ${log.base.index}`);
  const own = hashAt(log, index);
  const follows = own !== undefined && sameBytes(own, hash);
  const base = { index, hash, bytes: follows ? bytesUpTo(log, index) : 0 };
  const { insert, removeUpTo, removeAfter } = log.statements;
  const last = follows ? rowAt(log, index) : undefined;
  if (!follows) removeAfter.run(log.base.index);
  removeUpTo.run(index);
  if (last !== undefined && last.last > index) insert.run(...valuesOf(withoutFirst(last, index - last.first + 1)));
  raiseFormat(log.db, log.cluster);
  writeBase(log.db, log.cluster, base);
  log.base = base;
  log.recent = [];
  log.count = undefined;
  return follows;
}

function truncateAfter(log: Log, index: LogIndex): void {
  const { insert, removeAfter, remove } = log.statements;
  log.recent = [];
  const { changes } = removeAfter.run(index);
  if (log.count !== undefined) log.count -= Number(changes);
  const row = rowAt(log, index);
  if (row === undefined || row.last <= index) return;
  remove.run(row.first);
  insert.run(...valuesOf(shortened(row, index - row.first + 1)));
}

/** The last row that begins at or below an index. */
function rowAt(log: Log, index: LogIndex): SegmentRow | undefined {
  const columns = log.statements.rowAt.get(index);
  if (columns === undefined) return undefined;
  const row = segmentRowOf(columns);
  if (row === undefined) throw damaged(log, index, "its row cannot be read");
  return row;
}

function read(log: Log, from: LogIndex, to: LogIndex): Segment[] {
  assert(from > log.base.index, `read from ${from}, where the log begins after ${log.base.index}`);
  const start = placeOf(log, from);
  if (start === undefined) throw damaged(log, from, "it is missing");
  let next: number = start.first;
  let prev = hashAt(log, (start.first - 1) as LogIndex);
  const segments: Segment[] = [];
  for (const columns of log.statements.range.all(start.first, to)) {
    const row = segmentRowOf(columns);
    if (row === undefined || row.first !== next || prev === undefined) {
      throw damaged(log, next, "its row cannot be read");
    }
    segments.push(sliced(checkedSegment(log, row, prev), from, to));
    prev = digestAt(row.hashes, row.last - row.first);
    next = row.last + 1;
  }
  if (next <= to) throw damaged(log, next, "it is missing");
  return segments;
}

function checkedSegment(log: Log, row: SegmentRow, prev: Digest): Segment {
  const leaves = checkRow(row, prev);
  if (!(leaves instanceof Uint8Array)) throw damaged(log, leaves.index, leaves.reason);
  const segment = segmentOf(row, leaves, log.cluster, log.allocate);
  if (!segment.ok) throw damaged(log, row.first, segment.reason);
  return segment.value;
}

function damaged({ file }: Log, index: number, reason: string): Error {
  return new Error(`${file} is damaged at index ${index}: ${reason}; ${restoreAdvice}`);
}

/** Reads a row without its commands; undefined if its columns contradict each other. */
function placeIn(columns: Columns | undefined): Place | undefined {
  const first = integerOf(columns?.first);
  const last = integerOf(columns?.last);
  const bytesBefore = integerOf(columns?.bytes_before);
  const [ends, hashes] = [bytesOf(columns?.ends), bytesOf(columns?.hashes)];
  if (first === undefined || last === undefined || bytesBefore === undefined) return undefined;
  const count = last - first + 1;
  if (ends?.length !== count * 4 || hashes?.length !== count * 32) return undefined;
  return { first: first as LogIndex, last: last as LogIndex, bytesBefore, ends, hashes };
}

/** The part of a segment in [from, to]; the two must overlap. */
export function sliced(segment: Segment, from: LogIndex, to: LogIndex): Segment {
  const last = segment.first + segment.entries.count - 1;
  return sliceSegment(segment, Math.max(from, segment.first) as LogIndex, Math.min(to, last) as LogIndex);
}
