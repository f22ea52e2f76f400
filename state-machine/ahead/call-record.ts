/**
 * The result of a call that has run ahead, with all that it depends on apart from the `revision` of the contracts. Numbers are
 * little-endian, and only threads of one process exchange these bytes.
 *
 *   the time f64, whether the call has read it u8, rows u8, gas u32, length of the outcome u32
 *   for each row: its page's id u32, its place u16, length u16, whether it changes u8, its value, and its new value if it changes
 *   the outcome
 */
import { type Copy, type Span, writeText } from "../../hopper/run/codec/byte-strings.ts";
import { holds, type SharedPages } from "../../hopper/run/tables/shared-pages.ts";
import type { Found } from "../../hopper/run/tables/shared-rows.ts";

const headBytes = 18;
const rowHeadBytes = 9;

export type Ran = {
  readonly now: number;
  readonly hasReadTime: boolean;
  readonly found: readonly Found[];
  readonly gas: number;
  readonly outcome: Uint8Array;
};

/** Writes a record into `room`, and returns its end; undefined if it does not fit, or if a row's new value does not fit into its place. */
export function putRecord(room: Span, { now, hasReadTime, found, gas, outcome }: Ran): number | undefined {
  const { bytes, view, start } = room;
  const rowBytes = rowHeadBytes * found.length + 2 * (found.at(-1)?.value.end ?? 0);
  if (start + headBytes + rowBytes + outcome.length > room.end) return undefined;
  view.setFloat64(start, now, true);
  view.setUint8(start + 8, hasReadTime ? 1 : 0);
  view.setUint8(start + 9, found.length);
  view.setUint32(start + 10, gas, true);
  view.setUint32(start + 14, outcome.length, true);
  let at = start + headBytes;
  for (const { row, id, place, value } of found) {
    const length = value.end - value.start;
    const written = row.value === undefined || row.value === row.decoded ? "" : row.table.valueBytes(row.value);
    if (written !== "" && written.length !== length) return undefined;
    view.setUint32(at, id, true);
    view.setUint16(at + 4, place, true);
    view.setUint16(at + 6, length, true);
    view.setUint8(at + 8, written === "" ? 0 : 1);
    at += rowHeadBytes;
    for (let i = value.start; i < value.end; i++) bytes[at++] = value.bytes[i] ?? 0;
    writeText(bytes, at, written);
    at += written.length;
  }
  bytes.set(outcome, at);
  return at + outcome.length;
}

/** A record at `start` of some memory, from a thread that has read these pages under this revision. */
export type CallRecord = Copy & {
  readonly start: number;
  readonly pages: SharedPages;
  readonly revision: number;
  /** Set by the state machine. */
  isTaken: boolean;
};

/** Where the rows of a call are written, and where their new values are in its record. */
const targets: Span[] = [];
const sources: number[] = [];

/**
 * If running the call now would read the same, this makes its changes and returns its outcome, valid as long as the record. Otherwise
 * it changes nothing.
 */
export function takeRecord(record: CallRecord, revision: number, now: number): Uint8Array | undefined {
  const { bytes, view, start, pages } = record;
  if (record.revision !== revision) return undefined;
  if (view.getUint8(start + 8) === 1 && !Object.is(view.getFloat64(start, true), now)) return undefined;
  let at = start + headBytes;
  let writes = 0;
  for (let rows = view.getUint8(start + 9); rows > 0; rows--) {
    const length = view.getUint16(at + 6, true);
    const isWritten = view.getUint8(at + 8) === 1;
    const read = { id: view.getUint32(at, true), place: view.getUint16(at + 4, true), view, at: at + rowHeadBytes };
    const value = holds(pages, read, isWritten);
    if (value === undefined) return undefined;
    at += rowHeadBytes + length;
    if (!isWritten) continue;
    targets[writes] = value;
    sources[writes++] = at;
    at += length;
  }
  for (let write = 0; write < writes; write++) overwrite(targets[write], bytes, sources[write] ?? 0);
  record.isTaken = true;
  return bytes.subarray(at, at + view.getUint32(start + 14, true));
}

function overwrite(target: Span | undefined, source: Uint8Array, from: number): void {
  if (target === undefined) throw new Error("assert: each write has its row");
  for (let i = 0; i < target.end - target.start; i++) target.bytes[target.start + i] = source[from + i] ?? 0;
}

export function gasIn({ view, start }: CallRecord): number {
  return view.getUint32(start + 10, true);
}
