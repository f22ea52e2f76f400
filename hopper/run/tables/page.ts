/** A page: the rows of a table in a range of keys. Those in use are objects, and all others are bytes. */

import type { Value } from "../value.ts";
import {
  joined,
  keyAt,
  noneLeft,
  type Packed,
  placeFrom,
  placesIn,
  putBack,
  type RowBytes,
  type Run,
  repack,
  rowText,
  runsIn,
  valueAt,
} from "./packed.ts";
import type { Row } from "./row.ts";

export type Page = {
  /** All keys of the page are at least this one and below the next page's. It is "" for the first page. */
  readonly from: string;
  /** Its number among the pages with guesses (guesses.ts); -1 if it has none. */
  number: number;
  /** Open rows, in the order in which they were opened. */
  open: Row[];
  /** The total length of their keys, since long keys take long to compare. */
  openKeyBytes: number;
  /** Those that have a value, in ascending order. Undefined until a scan needs them (page-order.ts). */
  ordered: Row[] | undefined;
  /** The other rows. */
  packed: Packed;
  /** The frozen values of rows that have changed since the freeze. Both halves of a split page share it. */
  saved: Map<Row, Value | undefined> | undefined;
  /** All rows as they were at the freeze, where this page was packed before the freeze was read. */
  early: Run | undefined;
  /** The values that an upgrade has computed for these rows. */
  staged: { readonly by: RowUpgrade; readonly rows: Map<Row, NewValue> } | undefined;
};

/** An upgrade of all rows of a table. Each page applies it when it is next used, since all at once would take too long. */
export type RowUpgrade = {
  isInForce: boolean;
  /** The number of freezes before the upgrade; the last of them still reads the old values. */
  freezes: number;
};

/** A row's value after an upgrade. */
export type NewValue = { readonly value: Value; readonly weight: number };

/** A row at the moment of a freeze. */
export type Held = { readonly bytes: string; readonly value: Value };

/** Sorting and splitting a page of this size takes about a millisecond. */
export const pageRowsMax = 1024;
const pageKeyBytesMax: number = 1024 * 1024;
/** Copying the bytes of a page takes some 20 µs. */
const packedBytesMax: number = 128 * 1024;

export function newPage(from: string, packed: Packed = noneLeft): Page {
  const none = { ordered: undefined, saved: undefined, early: undefined, staged: undefined };
  return { from, number: -1, open: [], openKeyBytes: 0, packed, ...none };
}

/** The index of the page that this key belongs to. */
export function indexIn(pages: readonly Page[], bytes: string): number {
  let [low, high] = [0, pages.length];
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if ((pages[middle]?.from ?? "") <= bytes) low = middle;
    else high = middle;
  }
  return low;
}

export function sizeOf({ open, packed }: Page): number {
  return open.length + packed.left;
}

export function keyBytesOf({ openKeyBytes, packed }: Page): number {
  return openKeyBytes + packed.keyBytes;
}

export function isTooLarge(page: Page, rowsMax: number): boolean {
  const size = sizeOf(page);
  if (size < 2) return false;
  return size > rowsMax || keyBytesOf(page) > pageKeyBytesMax || page.packed.bytes.length > packedBytesMax;
}

/**
 * The rows of a page in ascending order, from key `from` on and below `end`: as they were at the freeze, if one is being read, and otherwise as
 * they are. Packed rows are copied, so that commands may go on before the caller has used them.
 */
export function itemsOf(page: Page, from: string, end: string | undefined): (Held | Run)[] {
  const held = heldIn(page, from, end);
  const { packed } = page;
  const items: (Held | Run)[] = [];
  let place = placeFrom(packed, from);
  for (const row of held) {
    const next = placeFrom(packed, row.bytes);
    items.push(...runsIn(packed, place, next), row);
    place = next;
  }
  items.push(...runsIn(packed, place, placesIn(packed)));
  return items;
}

function heldIn({ open, saved }: Page, from: string, end: string | undefined): Held[] {
  const held: Held[] = [];
  for (const row of open) {
    const { bytes, value } = row;
    if (value !== undefined && bytes >= from && saved?.has(row) !== true) held.push({ bytes, value });
  }
  for (const [{ bytes }, value] of saved ?? []) {
    if (value !== undefined && bytes >= from && (end === undefined || bytes < end)) held.push({ bytes, value });
  }
  return held.sort(byBytes);
}

/** The same as one piece. `valueBytes` encodes the values of that moment. */
export function runOf(items: readonly (Held | Run)[], valueBytes: (value: Value) => string): Run {
  return joined(
    items.map((item) =>
      "run" in item ? item : { rows: 1, run: rowText({ bytes: item.bytes, value: valueBytes(item.value) }) },
    ),
  );
}

export function byBytes(a: { readonly bytes: string }, b: { readonly bytes: string }): number {
  return a.bytes < b.bytes ? -1 : 1;
}

const samples = 15;

/** Moves the upper half of a page with several rows to a new page. */
export function halve(page: Page): Page {
  const packed = repack(page.packed, 0, placesIn(page.packed));
  const from = middleOf(page.open, packed);
  const place = placeFrom(packed, from);
  const second = newPage(from, repack(packed, place, placesIn(packed)));
  page.packed = repack(packed, 0, place);
  second.open = page.open.filter(({ bytes }) => bytes >= from);
  page.open = page.open.filter(({ bytes }) => bytes < from);
  page.ordered = undefined;
  for (const { bytes } of second.open) second.openKeyBytes += bytes.length;
  page.openKeyBytes -= second.openKeyBytes;
  second.saved = page.saved;
  // What was read early includes the rows of both.
  if (page.early !== undefined) second.early = { rows: 0, run: new Uint8Array(0) };
  return second;
}

/** A key that about half of the others are below, and at least one. Sorting all of them would take ten times as long. No row is taken out. */
function middleOf(open: readonly Row[], packed: Packed): string {
  const step = Math.max(1, Math.floor((open.length + packed.left) / samples));
  const some: string[] = [];
  for (let i = 0; i < open.length; i += step) some.push(open[i]?.bytes ?? "");
  for (let i = 0; i < packed.left; i += step) some.push(keyAt(packed, i));
  return some.sort((a, b) => (a < b ? -1 : 1))[Math.floor(some.length / 2)] ?? "";
}

/** Encoding this much takes about a millisecond. */
const packedWeightMax: number = 256 * 1024;

/** As many of the open rows as can be encoded at once; mostly all. */
export function lightRows({ open }: Page): readonly Row[] {
  let weight = 0;
  const end = open.findIndex((row) => {
    weight += row.weight + row.bytes.length;
    return weight > packedWeightMax;
  });
  return end < 0 ? open : open.slice(0, Math.max(1, end));
}

/** Adds open rows to the packed ones. Most go back into their places; if one does not fit, all rows are copied. */
export function packRows(page: Page, rows: readonly Row[], valueBytes: (value: Value) => string): void {
  const { packed } = page;
  const others: RowBytes[] = [];
  let previous: Value | undefined;
  let value = "";
  for (const row of rows) {
    row.isOpen = false;
    if (row.value === undefined) throw new Error("assert: between commands each row has a value");
    if (row.value === row.decoded && row.packed !== undefined) value = valueAt(row.packed, row.place);
    // A command pays once for building a value, however many rows it puts that into.
    else if (row.value !== previous) value = valueBytes(row.value);
    previous = row.value;
    if (row.packed !== packed || !putBack(packed, row.place, value)) others.push({ bytes: row.bytes, value });
  }
  const places = placesIn(packed);
  if (others.length > 0 || packed.left * 2 < places) page.packed = repack(packed, 0, places, others.sort(byBytes));
}
