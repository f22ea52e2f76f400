/**
 * Stores a segment as one table row, so that any number of commands costs one insert. One BLOB holds the signed
 * commands back to back; integers in BLOBs are big-endian.
 */
import { type Allocate, commandBytes, digestAt, type Entries, emptyColumns, type Segment } from "../../wire/entries.ts";
import { open } from "../../wire/envelope.ts";
import type { Checked, Digest, LogIndex, Term } from "../../wire/types.ts";
import { bytesOf, type Columns, integerOf } from "../sqlite.ts";

/** A row whose columns are consistent; its hashes are still to be checked. */
export type SegmentRow = {
  readonly first: LogIndex;
  readonly last: LogIndex;
  /** Bytes of all commands of the log before this row. */
  readonly bytesBefore: number;
  /** End offset of each command in `commands`, u32 each. */
  readonly ends: Uint8Array;
  /** Term of each command, u64 each. */
  readonly terms: Uint8Array;
  /** Chain hashes, 32 bytes each. */
  readonly hashes: Uint8Array;
  readonly commands: Uint8Array;
};

/** Column definitions. The large column comes last, so that the others can be read without it. */
export const segmentColumns = `
  last INTEGER NOT NULL,
  bytes_before INTEGER NOT NULL,
  ends BLOB NOT NULL,
  terms BLOB NOT NULL,
  hashes BLOB NOT NULL,
  commands BLOB NOT NULL`;
export const segmentNames = "first, last, bytes_before, ends, terms, hashes, commands";

/** A row's values in the order of `segmentNames`. */
export function valuesOf(row: SegmentRow): (number | Uint8Array)[] {
  return [row.first, row.last, row.bytesBefore, row.ends, row.terms, row.hashes, row.commands];
}

export function rowOf(segment: Segment, bytesBefore: number): SegmentRow {
  const { first, entries, hashes } = segment;
  const { count } = entries;
  const ends = new Uint8Array(count * 4);
  const terms = new Uint8Array(count * 8);
  const endsView = new DataView(ends.buffer);
  const termsView = new DataView(terms.buffer);
  let at = 0;
  for (let row = 0; row < count; row++) {
    at += (entries.ends[row] ?? 0) - (entries.starts[row] ?? 0);
    endsView.setUint32(row * 4, at);
    // In two halves: a BigInt for each command would cost more than all else here.
    const term = entries.terms[row] ?? 0;
    termsView.setUint32(row * 8, Math.floor(term / 2 ** 32));
    termsView.setUint32(row * 8 + 4, term >>> 0);
  }
  const last = (first + count - 1) as LogIndex;
  return { first, last, bytesBefore, ends, terms, hashes, commands: commandsOf(entries) };
}

/** All commands back to back; a view if they are stored like that already, as in a gathered batch. */
function commandsOf(entries: Entries): Uint8Array {
  const { count, data, starts, ends } = entries;
  let packed = true;
  for (let row = 1; row < count && packed; row++) packed = starts[row] === ends[row - 1];
  if (packed) return data.subarray(starts[0], ends[count - 1]);
  const commands = new Uint8Array(commandBytes(entries));
  let at = 0;
  for (let row = 0; row < count; row++) {
    const command = data.subarray(starts[row], ends[row]);
    commands.set(command, at);
    at += command.length;
  }
  return commands;
}

/** Reads a row; undefined if its columns contradict each other. */
export function segmentRowOf(columns: Columns): SegmentRow | undefined {
  const first = integerOf(columns.first);
  const last = integerOf(columns.last);
  const bytesBefore = integerOf(columns.bytes_before);
  const [ends, terms, hashes] = [bytesOf(columns.ends), bytesOf(columns.terms), bytesOf(columns.hashes)];
  const commands = bytesOf(columns.commands);
  if (first === undefined || last === undefined || bytesBefore === undefined) return undefined;
  if (ends === undefined || terms === undefined || hashes === undefined || commands === undefined) return undefined;
  const count = last - first + 1;
  if (first < 1 || count < 1) return undefined;
  if (ends.length !== count * 4 || terms.length !== count * 8 || hashes.length !== count * 32) return undefined;
  const row = { first: first as LogIndex, last: last as LogIndex, bytesBefore, ends, terms, hashes, commands };
  let previous = 0;
  for (let i = 0; i < count; i++) {
    const end = endAt(row, i);
    if (end < previous || termAt(row, i) === undefined) return undefined;
    previous = end;
  }
  return previous === commands.length ? row : undefined;
}

export function countOf(row: SegmentRow): number {
  return row.last - row.first + 1;
}

/** End offset of command i. */
export function endAt(row: Pick<SegmentRow, "ends">, i: number): number {
  return uint32At(row.ends, i * 4);
}

/** The term of command i; undefined if it is 0 or above 2^53-1. */
export function termAt(row: SegmentRow, i: number): Term | undefined {
  const term = uint32At(row.terms, i * 8) * 2 ** 32 + uint32At(row.terms, i * 8 + 4);
  return term >= 1 && Number.isSafeInteger(term) ? (term as Term) : undefined;
}

/** The bytes of command i; a view. */
export function storedCommandAt(row: SegmentRow, i: number): Uint8Array {
  return row.commands.subarray(i === 0 ? 0 : endAt(row, i - 1), endAt(row, i));
}

/** Without a DataView: making one for each entry takes as long as hashing the entry. */
function uint32At(bytes: Uint8Array, at: number): number {
  return (
    (bytes[at] ?? 0) * 2 ** 24 + (((bytes[at + 1] ?? 0) << 16) | ((bytes[at + 2] ?? 0) << 8) | (bytes[at + 3] ?? 0))
  );
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** The row with only its first `count` commands. */
export function shortened(row: SegmentRow, count: number): SegmentRow {
  return {
    first: row.first,
    last: (row.first + count - 1) as LogIndex,
    bytesBefore: row.bytesBefore,
    ends: row.ends.subarray(0, count * 4),
    terms: row.terms.subarray(0, count * 8),
    hashes: row.hashes.subarray(0, count * 32),
    commands: row.commands.subarray(0, endAt(row, count - 1)),
  };
}

/** The row without its first `count` commands, of which it has more. */
export function withoutFirst(row: SegmentRow, count: number): SegmentRow {
  const cut = endAt(row, count - 1);
  const ends = new Uint8Array(row.ends.length - count * 4);
  const view = viewOf(ends);
  for (let i = 0; i < ends.length / 4; i++) view.setUint32(i * 4, endAt(row, count + i) - cut);
  return {
    first: (row.first + count) as LogIndex,
    last: row.last,
    bytesBefore: row.bytesBefore + cut,
    ends,
    terms: row.terms.subarray(count * 8),
    hashes: row.hashes.subarray(count * 32),
    commands: row.commands.subarray(cut),
  };
}

/** Decodes a row into a segment in newly allocated memory; refuses malformed commands. */
export function segmentOf(row: SegmentRow, leaves: Uint8Array, cluster: Digest, allocate: Allocate): Checked<Segment> {
  const count = countOf(row);
  const data = allocate(row.commands.length);
  data.set(row.commands);
  const columns = { ...emptyColumns(count), leaves };
  for (let i = 0; i < count; i++) {
    const start = i === 0 ? 0 : endAt(row, i - 1);
    const end = endAt(row, i);
    const opened = open(data.subarray(start, end), cluster);
    const body = opened.ok ? opened.value.body : undefined;
    if (body?.$case !== "command") {
      const reason = opened.ok ? "not a command" : opened.reason;
      return { ok: false, reason: `index ${row.first + i}: ${reason}` };
    }
    const { client, request, payload } = body.value;
    columns.starts[i] = start;
    columns.ends[i] = end;
    // The payload is a view of `data`, except for an empty one, which the codec creates.
    const payloadStart = payload.length === 0 ? end : payload.byteOffset - data.byteOffset;
    columns.payloadStarts[i] = payloadStart;
    columns.payloadEnds[i] = payloadStart + payload.length;
    columns.clients[i] = client;
    columns.requests[i] = request;
    columns.terms[i] = termAt(row, i) ?? 0;
  }
  return { ok: true, value: { first: row.first, entries: { count, data, ...columns }, hashes: row.hashes } };
}

/** The chain hash of the row's last entry; a view. */
export function headOf(row: SegmentRow): Digest {
  return digestAt(row.hashes, countOf(row) - 1);
}
