/**
 * Repairs states that versions 0.2 and 0.3 encoded while commands went on: they could write a row again after later ones. The table's
 * length counts each row once, and each repeat is an exact copy, so the state without them is the true one.
 */
import { textOfBytes } from "../codec/canonical.ts";
import { afterHead, majorAt } from "../codec/heads.ts";
import { type Cursor, endOfItem, readLength } from "./items.ts";
import { joined, type Run } from "./packed.ts";

/** The bytes of a state without repeated rows. Undefined if it has none, or if anything else is wrong with its tables. */
export function withoutRepeatedRows(bytes: Uint8Array): Uint8Array | undefined {
  const repeats = repeatsIn(bytes);
  if (repeats.length === 0) return undefined;
  const parts: Run[] = [];
  let from = 0;
  for (const [start, end] of [...repeats, [bytes.length, bytes.length] as const]) {
    parts.push({ rows: 0, run: bytes.subarray(from, start) });
    from = end;
  }
  return joined(parts).run;
}

type Span = readonly [start: number, end: number];

/** Format, cost table, modules and names. */
const itemsBeforeTables = 4;

function repeatsIn(bytes: Uint8Array): readonly Span[] {
  try {
    const cursor = { bytes, at: 0 };
    readLength(cursor, 4);
    for (let i = 0; i < itemsBeforeTables; i++) cursor.at = endOfItem(bytes, cursor.at);
    const tables: (readonly Span[])[] = [];
    for (let left = readLength(cursor, 4); left > 0; left--) tables.push(repeatsInTable(cursor));
    return tables.flat();
  } catch {
    // `importState` names the flaw.
    return [];
  }
}

function repeatsInTable(cursor: Cursor): readonly Span[] {
  const { bytes } = cursor;
  readLength(cursor, 4);
  cursor.at = endOfItem(bytes, cursor.at);
  const declared = readLength(cursor, 4);
  const first = cursor.at;
  let written = 0;
  // A row is a pair that starts with a byte string. The next table starts with a text, and an upgrade is a list.
  for (; bytes[cursor.at] === 0x82 && majorAt(bytes, cursor.at + 1) === 2; written++)
    cursor.at = endOfItem(bytes, cursor.at);
  if (written === declared) return [];
  const repeats = repeatsAmong(bytes, first, cursor.at);
  if (written - repeats.length !== declared) throw new Error("rows are missing");
  return repeats;
}

/** The rows between two offsets that are not above all earlier ones. Throws if one of them is no copy of an earlier row. */
function repeatsAmong(bytes: Uint8Array, from: number, to: number): readonly Span[] {
  const repeats: Span[] = [];
  const ascending: number[] = [];
  let highest: string | undefined;
  for (let start = from, end = from; start < to; start = end) {
    end = endOfItem(bytes, start);
    const key = keyAt(bytes, start);
    if (highest === undefined || key > highest) {
      highest = key;
      ascending.push(start);
      continue;
    }
    const earlier = search(bytes, ascending, key);
    if (bytes.subarray(start, end).some((byte, i) => byte !== bytes[earlier + i])) throw new Error("not a copy");
    repeats.push([start, end]);
  }
  return repeats;
}

/** The offset of the last row whose key is at most `key`, or else of the first row. */
function search(bytes: Uint8Array, ascending: readonly number[], key: string): number {
  let [low, high] = [0, ascending.length];
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if (keyAt(bytes, ascending[middle] ?? 0) <= key) low = middle;
    else high = middle;
  }
  return ascending[low] ?? 0;
}

function keyAt(bytes: Uint8Array, row: number): string {
  return textOfBytes(bytes.subarray(afterHead(bytes, row + 1), endOfItem(bytes, row + 1)));
}
