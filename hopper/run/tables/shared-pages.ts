/**
 * Moves a machine's packed rows into memory that other threads can read, for calls that run ahead (state-machine/ahead/). No row exists
 * twice: a page's shared bytes are its only ones, and commands keep changing them. So the other threads may read old or half-written
 * values, and they do not see open rows. `holds` tells whether what they have read is true now.
 */
import { isSameRange, type Span } from "../codec/byte-strings.ts";
import { copiedTo, isTaken, type Packed, valueSpanAt } from "./packed.ts";
import { type Page, sizeOf } from "./page.ts";
import type { Table } from "./table.ts";

/** A page as other threads get it. It replaces their pages with keys from `from` on and below `end`. */
export type SharedPage = {
  readonly id: number;
  readonly table: string;
  readonly tableRows: number;
  readonly from: string;
  readonly end: string | undefined;
  readonly packed: Packed;
};

type Known = { readonly id: number; readonly table: Table; readonly page: Page; readonly packed: Packed };

export type SharedPages = {
  readonly tables: readonly Table[];
  readonly allocate: (bytes: number) => ArrayBufferLike;
  readonly byId: Map<number, Known>;
  readonly byPage: Map<Page, Known>;
  lastId: number;
  /** The positions of the table and of the page that are looked at next. */
  table: number;
  page: number;
  /** The number of passes over all pages that have ended. */
  passes: number;
  /** True if the sharing should end, to free memory. */
  isWorn: boolean;
};

export function createSharedPages(tables: readonly Table[], allocate: SharedPages["allocate"]): SharedPages {
  return {
    tables,
    allocate,
    byId: new Map(),
    byPage: new Map(),
    lastId: 0,
    table: 0,
    page: 0,
    passes: 0,
    isWorn: false,
  };
}

/** True if many shared pages have left their tables, as those of a queue do. Their memory is freed only when all sharing ends. */
function hasManyDropped({ tables, byPage }: SharedPages): boolean {
  const pages = tables.reduce((sum, table) => sum + table.pages.count, 0);
  return byPage.size > 1.25 * pages + 64;
}

/** In calls. Renewing a page takes as long as four calls, so sharing adds at most an eighth to the applier's time. */
const renewalCost = 32;
const lookCost = 4;
/** A page is packed again once this part of its rows is open. */
const openPartMax: number = 1 / 64;

/** Looks at the next pages, as many as so many calls pay for, and returns those that the other threads need. To be called after `trim`. */
export function sharePages(shared: SharedPages, calls: number): SharedPage[] {
  const renewed: SharedPage[] = [];
  for (let left = calls; left > 0; left -= lookCost) {
    const table = shared.tables[shared.table];
    if (table === undefined) {
      shared.table = 0;
      shared.passes++;
      shared.isWorn = hasManyDropped(shared);
      break;
    }
    const page = table.pages.at(shared.page);
    if (page === undefined) {
      shared.table++;
      shared.page = 0;
      continue;
    }
    shared.page++;
    const hasManyOpen = page.open.length > openPartMax * sizeOf(page);
    if (hasManyOpen) table.pages.pack(page);
    const isNew = page.packed.left > 0 && shared.byPage.get(page)?.packed !== page.packed;
    if (isNew) renewed.push(share(shared, table, page));
    if (hasManyOpen || isNew) left -= renewalCost;
  }
  return renewed;
}

function share(shared: SharedPages, table: Table, page: Page): SharedPage {
  const packed = copiedTo(page.packed, shared.allocate);
  page.packed = packed;
  const known = { id: ++shared.lastId, table, page, packed };
  shared.byId.delete(shared.byPage.get(page)?.id ?? 0);
  shared.byId.set(known.id, known);
  shared.byPage.set(page, known);
  const end = table.pages.at(shared.page)?.from;
  return { id: known.id, table: table.id, tableRows: table.size, from: page.from, end, packed };
}

/** A row that another thread has read: its place in a shared page, and where its value's bytes are in some other memory. */
export type SharedRead = { readonly id: number; readonly place: number; readonly view: DataView; readonly at: number };

/**
 * The bytes of the row's value in its page, if they are the row's present value and equal those that were read. The keys of a `Packed`
 * never change, so the place stands for the key. With `isWritten`, the caller may overwrite them. To be called after `trim`.
 */
export function holds(
  { byId }: SharedPages,
  { id, place, view, at }: SharedRead,
  isWritten: boolean,
): Span | undefined {
  const known = byId.get(id);
  if (known === undefined) return undefined;
  const { table, page, packed } = known;
  if (page.packed !== packed) return undefined;
  if (isTaken(packed, place)) return undefined;
  const value = valueSpanAt(packed, place);
  if (!isSameRange(value.view, value.start, view, at, value.end - value.start)) return undefined;
  return isWritten && !table.pages.savePacked(page, place) ? undefined : value;
}
