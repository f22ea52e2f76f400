/**
 * A run of log entries, or of commands that are not in the log yet, stored as columns: one object for any number of
 * commands. Threads share its bytes, so no command is copied. Row r is the r-th command.
 */
import { hintBytes } from "./hints.ts";
import type { Digest, LogIndex } from "./types.ts";

export type Entries = {
  readonly count: number;
  /**
   * The memory that holds the commands: shared memory in a node, so that posting it to a thread copies nothing.
   * Read-only.
   */
  readonly data: Uint8Array;
  /** Byte range in `data` of each signed command: its envelope, as received. */
  readonly starts: Uint32Array;
  readonly ends: Uint32Array;
  /** Byte range in `data` of each command's payload. */
  readonly payloadStarts: Uint32Array;
  readonly payloadEnds: Uint32Array;
  readonly clients: Uint32Array;
  /** Request ids; integers below 2^53. */
  readonly requests: Float64Array;
  /** Leaf hash of each command, 32 bytes each. */
  readonly leaves: Uint8Array;
  /** The term in which a leader first appended the entry; 0 for a command outside the log. */
  readonly terms: Float64Array;
  /** For commands that this node has just verified: a hint for each (see hints.ts), or zeros. */
  readonly hints?: Uint8Array;
  /** For the same commands: the account of the member that delivered each, which is positive for a client. */
  readonly payers?: readonly number[];
};

/** Consecutive log entries and their position. */
export type Segment = {
  /** Index of row 0. */
  readonly first: LogIndex;
  readonly entries: Entries;
  /** Chain hash after each entry, 32 bytes each. */
  readonly hashes: Uint8Array;
};

export function lastOf(segment: Segment): LogIndex {
  return (segment.first + segment.entries.count - 1) as LogIndex;
}

/** The signed command of one row; a view. */
export function commandAt(entries: Entries, row: number): Uint8Array {
  return entries.data.subarray(entries.starts[row], entries.ends[row]);
}

/** The payload of one row's command; a view. */
export function payloadAt(entries: Entries, row: number): Uint8Array {
  return entries.data.subarray(entries.payloadStarts[row], entries.payloadEnds[row]);
}

/** One row of a column of hashes; a view. */
export function digestAt(digests: Uint8Array, row: number): Digest {
  return digests.subarray(row * 32, row * 32 + 32) as Digest;
}

/** Bytes of all commands together. */
export function commandBytes(entries: Entries): number {
  let sum = 0;
  for (let row = 0; row < entries.count; row++) sum += (entries.ends[row] ?? 0) - (entries.starts[row] ?? 0);
  return sum;
}

/** Rows [from, to). Columns are copied, since posting a view would copy its whole buffer; `data` stays shared. */
export function sliceEntries(entries: Entries, from: number, to: number): Entries {
  if (from === 0 && to === entries.count) return entries;
  return { count: to - from, data: entries.data, ...copyColumns(entries, from, to) };
}

/** Copies rows [from, to) of all columns into one allocation. */
function copyColumns(entries: Entries, from: number, to: number): Columns {
  const columns = emptyColumns(to - from);
  columns.requests.set(entries.requests.subarray(from, to));
  columns.terms.set(entries.terms.subarray(from, to));
  columns.starts.set(entries.starts.subarray(from, to));
  columns.ends.set(entries.ends.subarray(from, to));
  columns.payloadStarts.set(entries.payloadStarts.subarray(from, to));
  columns.payloadEnds.set(entries.payloadEnds.subarray(from, to));
  columns.clients.set(entries.clients.subarray(from, to));
  columns.leaves.set(entries.leaves.subarray(from * 32, to * 32));
  return columns;
}

/** The part of a segment with indexes in [from, to]; both must lie in the segment. */
export function sliceSegment(segment: Segment, from: LogIndex, to: LogIndex): Segment {
  const start = from - segment.first;
  const end = to - segment.first + 1;
  if (start === 0 && end === segment.entries.count) return segment;
  return {
    first: from,
    entries: sliceEntries(segment.entries, start, end),
    hashes: segment.hashes.slice(start * 32, end * 32),
  };
}

/** One row of some run. */
export type Row = { readonly entries: Entries; readonly row: number };

/** Allocates the memory for a run's `data`: shared memory in a node, plain memory in tests. */
export type Allocate = (bytes: number) => Uint8Array;

/** Copies rows of several runs into a new run. */
export function gather(rows: readonly Row[], allocate: Allocate): Entries {
  let bytes = 0;
  for (const { entries, row } of rows) bytes += (entries.ends[row] ?? 0) - (entries.starts[row] ?? 0);
  const data = allocate(bytes);
  const columns = emptyColumns(rows.length);
  let at = 0;
  // Neighbouring rows are copied together, since a view of each costs more than its bytes.
  let uncopied = 0;
  rows.forEach(({ entries, row }, i) => {
    const start = entries.starts[row] ?? 0;
    const end = entries.ends[row] ?? 0;
    columns.starts[i] = at;
    columns.ends[i] = at + end - start;
    columns.payloadStarts[i] = at + (entries.payloadStarts[row] ?? 0) - start;
    columns.payloadEnds[i] = at + (entries.payloadEnds[row] ?? 0) - start;
    columns.clients[i] = entries.clients[row] ?? 0;
    columns.requests[i] = entries.requests[row] ?? 0;
    columns.terms[i] = entries.terms[row] ?? 0;
    at += end - start;
    const next = rows[i + 1];
    if (next?.entries === entries && next.row === row + 1 && entries.starts[row + 1] === end) return;
    const firstRow = row - (i - uncopied);
    data.set(entries.data.subarray(entries.starts[firstRow], end), columns.starts[uncopied]);
    columns.leaves.set(entries.leaves.subarray(firstRow * 32, (row + 1) * 32), uncopied * 32);
    uncopied = i + 1;
  });
  return { count: rows.length, data, ...columns };
}

/** The header and signatures of a message around a few commands. */
const sparseSlackBytes = 1024;

/** True if keeping `bytes` of these commands would keep much more memory alive. */
export function isSparse({ data }: Entries, bytes: number): boolean {
  return data.length > 2 * bytes + sparseSlackBytes;
}

/** The same entries in memory that holds little else; a copy only if needed. */
export function compactSegment(segment: Segment, allocate: Allocate): Segment {
  const { entries } = segment;
  if (!isSparse(entries, commandBytes(entries))) return segment;
  const rows = Array.from({ length: entries.count }, (_, row) => ({ entries, row }));
  return { ...segment, entries: gather(rows, allocate) };
}

/** The hints of some rows, zeros for those without; undefined if none has any. */
export function gatherHints(rows: readonly Row[]): Uint8Array | undefined {
  if (!rows.some(({ entries }) => entries.hints !== undefined)) return undefined;
  const hints = new Uint8Array(rows.length * hintBytes);
  for (const [i, { entries, row }] of rows.entries()) {
    if (entries.hints !== undefined)
      hints.set(entries.hints.subarray(row * hintBytes, (row + 1) * hintBytes), i * hintBytes);
  }
  return hints;
}

export type Columns = Omit<Entries, "count" | "data" | "hints" | "payers">;

/** Bytes that one row takes in all columns together. */
const rowBytes = 2 * 8 + 5 * 4 + 32;

/** Zeroed columns for `count` rows, in one allocation, so that posting them copies one buffer. */
export function emptyColumns(count: number): Columns {
  return columnsIn(new Uint8Array(count * rowBytes), count);
}

/** Columns over existing bytes in the layout of `emptyColumns`. The bytes must start at a multiple of eight. */
export function columnsIn({ buffer, byteOffset }: Uint8Array, count: number): Columns {
  // The widest columns come first, so that all are aligned.
  let at = byteOffset;
  const next = (bytes: number): number => {
    at += bytes * count;
    return at - bytes * count;
  };
  const numbers = (): Uint32Array => new Uint32Array(buffer, next(4), count);
  return {
    requests: new Float64Array(buffer, next(8), count),
    terms: new Float64Array(buffer, next(8), count),
    starts: numbers(),
    ends: numbers(),
    payloadStarts: numbers(),
    payloadEnds: numbers(),
    clients: numbers(),
    leaves: new Uint8Array(buffer, next(32), count * 32),
  };
}

/** All columns as bytes in the layout of `emptyColumns`; a view if they already have it. */
export function bytesOfColumns(entries: Entries): Uint8Array {
  const { count, requests, leaves } = entries;
  const start = requests.byteOffset;
  const isWhole = requests.buffer === leaves.buffer && leaves.byteOffset === start + count * (rowBytes - 32);
  if (isWhole) return new Uint8Array(requests.buffer, start, count * rowBytes);
  return bytesOfColumns({ ...entries, ...copyColumns(entries, 0, count) });
}
