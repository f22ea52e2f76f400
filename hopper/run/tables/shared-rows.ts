/**
 * The rows of a thread that runs calls ahead: it reads the applier's pages (shared-pages.ts), and records each row that a call finds.
 * A call's changes stay in its own objects.
 *
 * Rule  a call may find rows that exist, and give them values of the same weight. Anything else throws `leftToApplier`
 */
import type { Rules } from "../../ir/rules.ts";
import { type Copy, copyOf, newCopy, type Span } from "../codec/byte-strings.ts";
import { decode } from "../codec/decode.ts";
import { gasOfInput } from "../decoding-gas.ts";
import { Guesses } from "./guesses.ts";
import { hashOfRange } from "./key-hash.ts";
import { placeOf, valueSpanAt } from "./packed.ts";
import { indexIn, newPage, type Page } from "./page.ts";
import type { Pages } from "./pages.ts";
import { Row } from "./row.ts";
import type { SharedPage } from "./shared-pages.ts";
import type { Table } from "./table.ts";

/** Ends a call that only the applier can run. One object serves all, since making an error takes longer than a call. */
export const leftToApplier: Error = new Error("assert: only a call that runs ahead is left to the applier");

/** `value` is a copy of the bytes from which the row was decoded. */
export type Found = { readonly row: Row; readonly id: number; readonly place: number; readonly value: Span };

/** The rows of the running call, in all tables. The caller empties `found` before each call. */
export type Reads = { readonly found: Found[]; readonly copies: Copy; readonly rules: Rules };

/** Found rows are searched one by one. */
const rowsMax = 32;
const valueBytesMax = 4096;
/** The most that a row may cost as an argument. No call pays for checking that a row's long fractions are reduced. */
const decodingGasMax = 2048;

export function createReads(rules: Rules): Reads {
  return { found: [], copies: newCopy(rowsMax * valueBytesMax), rules };
}

export type SharedRows = {
  readonly table: Table;
  readonly reads: Reads;
  /** In ascending order. */
  readonly pages: Page[];
  readonly ids: Map<Page, number>;
  readonly guesses: Guesses;
  tableRows: number;
};

/** Whatever else a table asks of its pages ends the call, also what is added to `Pages` later. */
const refusing = new Proxy({}, { get: giveUp });

function giveUp(): never {
  throw leftToApplier;
}

/** From now on, the table finds its rows in the pages that `adoptPage` gets. */
export function readShared(table: Table, reads: Reads): SharedRows {
  const rows: SharedRows = { table, reads, pages: [], ids: new Map(), guesses: new Guesses(), tableRows: 0 };
  const ignore = (): void => undefined;
  const allowed: Partial<Pages> = { find: (bytes) => find(rows, bytes), save: ignore, reorder: ignore };
  table.replacePages(Object.setPrototypeOf(allowed, refusing));
  return rows;
}

export function adoptPage(rows: SharedRows, { id, from, end, packed, tableRows }: SharedPage): void {
  const { pages, ids } = rows;
  const page = newPage(from, { ...packed, searches: 0 });
  const first = pagesBelow(pages, from);
  const after = end === undefined ? pages.length : pagesBelow(pages, end);
  for (const replaced of pages.splice(first, after - first, page)) {
    rows.guesses.forget(replaced);
    ids.delete(replaced);
  }
  ids.set(page, id);
  rows.tableRows = tableRows;
}

function pagesBelow(pages: readonly Page[], key: string): number {
  const at = indexIn(pages, key);
  return (pages[at]?.from ?? key) < key ? at + 1 : at;
}

function find(rows: SharedRows, bytes: string): Row {
  const { table, reads, pages, guesses } = rows;
  for (const { row } of reads.found) if (row.table === table && row.bytes === bytes) return row;
  const key = copyOf(bytes);
  const hash = hashOfRange(key.view, 0, bytes.length);
  const guessed = guesses.pageOf(key, bytes.length, hash);
  const page = guessed ?? pages[indexIn(pages, bytes)] ?? giveUp();
  const place = guessed === undefined ? placeOf(page.packed, key, bytes.length) : guesses.place;
  // The row may be open, or in a page that this thread lacks.
  if (place < 0) giveUp();
  if (guessed === undefined) guesses.learn(page, place, hash, rows.tableRows);
  const value = copied(reads, valueSpanAt(page.packed, place));
  // The applier may be writing these bytes, so they are checked like a client's.
  if (gasOfInput(reads.rules, [value], [], decodingGasMax) > decodingGasMax) giveUp();
  const decoded = decode(value, table.shape.value, table.shapes);
  if (!decoded.ok) giveUp();
  const row = new Row(table, bytes, decoded.value, table.weigh(decoded.value));
  row.decoded = row.value;
  reads.found.push({ row, id: rows.ids.get(page) ?? 0, place, value });
  return row;
}

function copied({ found, copies }: Reads, source: Span): Span {
  const length = source.end - source.start;
  if (found.length === rowsMax || length > valueBytesMax) giveUp();
  const start = found.at(-1)?.value.end ?? 0;
  for (let i = 0; i < length; i++) copies.bytes[start + i] = source.bytes[source.start + i] ?? 0;
  return { bytes: copies.bytes, view: copies.view, start, end: start + length };
}
