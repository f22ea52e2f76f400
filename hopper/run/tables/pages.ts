/**
 * The rows of a table in pages, since sorting all rows at once to read them in order would take too long. Rows in use are open: objects that a
 * command finds by their keys. All others are packed into bytes (packed.ts), when open-rows.ts says so.
 *
 * While there is no room for more open rows, a command borrows a row: it gets an object, and the bytes stay in their place until the
 * next `trim` overwrites them. Everything that reads or changes a page as a whole first makes the borrowed rows open ones.
 *
 * A freeze preserves the rows of one moment for a reader that takes one page at a time while commands go on: the first change of a row
 * that is still unread saves its value.
 */
import { copyOf, type Span } from "../codec/byte-strings.ts";
import type { Encoded } from "../codec/decode.ts";
import type { Value } from "../value.ts";
import { Guesses } from "./guesses.ts";
import { hashOfRange } from "./key-hash.ts";
import type { OpenRows } from "./open-rows.ts";
import { isTaken, keyAt, overwrite, type Packed, placeOf, type Run, rowsIn, takeOut, valueSpanAt } from "./packed.ts";
import {
  byBytes,
  type Held,
  halve,
  indexIn,
  isTooLarge,
  itemsOf,
  lightRows,
  type NewValue,
  newPage,
  type Page,
  packRows,
  type RowUpgrade,
  runOf,
  sizeOf,
} from "./page.ts";
import { firstKeyOnPage, type KeyRange, updateOrder } from "./page-order.ts";
import type { Row } from "./row.ts";
import { RowIndex } from "./row-index.ts";

/** How a table makes rows of bytes and bytes of rows. */
export type Form = {
  readonly open: (bytes: string, value: Encoded) => Row;
  readonly valueBytes: (value: Value) => string;
  /** The name of a row with this key among open rows. */
  readonly nameOf: (bytes: string) => string;
};

/** Gets the bytes of a value that a search is about to decode, and may throw. */
export type Decoding = { readonly beforeDecoding: (value: Span) => void };

/** A borrowed row, with its page. */
type Loan = { readonly row: Row; readonly page: Page };

/** Borrowed rows are searched one by one. */
const loansMax = 8;
/** Larger rows stay open, since decoding them again takes long. */
const loanBytesMax = 512;

export class Pages {
  readonly #pages: Page[] = [newPage("")];
  readonly #open: RowIndex;
  readonly #guesses = new Guesses();
  readonly #form: Form;
  readonly #openRows: OpenRows;
  readonly #loans: Loan[] = [];
  /** The page and the hash of the last key that had no row. */
  #missedPage: Page | undefined;
  #missedHash = 0;
  /** False as long as no page has `ordered` rows. */
  #isScanned = false;
  #size = 0;
  #keyBytes = 0;
  /** Rows from this key on are still to be read by the freeze; undefined if there is none. */
  #frozenFrom: string | undefined;
  /** Encodes the values of the freeze. */
  #frozenBytes: Form["valueBytes"];
  #freezes = 0;
  #upgrade: RowUpgrade | undefined;
  /** The number of pages with values of an upgrade that they have not applied yet. */
  #staged = 0;

  constructor(form: Form, openRows: OpenRows) {
    this.#form = form;
    this.#open = new RowIndex(form.nameOf);
    this.#openRows = openRows;
    this.#frozenBytes = form.valueBytes;
  }

  get size(): number {
    return this.#size;
  }

  /** The total length of all keys. */
  get keyBytes(): number {
    return this.#keyBytes;
  }

  /** The number of pages. */
  get count(): number {
    return this.#pages.length;
  }

  /** The page at this position; undefined after the last one. */
  at(position: number): Page | undefined {
    return this.#pages[position];
  }

  find(bytes: string, decoding?: Decoding): Row | undefined {
    // First, since a page that applies an upgrade copies other keys.
    if (this.#staged > 0) this.#pageOf(bytes);
    const key = copyOf(bytes);
    const hash = hashOfRange(key.view, 0, bytes.length);
    const row = this.#open.get(bytes, hash);
    if (row !== undefined) {
      row.isFoundAgain = true;
      return row;
    }
    for (const loan of this.#loans) if (loan.row.hash === hash && loan.row.bytes === bytes) return loan.row;
    const guessed = this.#guesses.pageOf(key, bytes.length, hash);
    const page = guessed ?? this.#pageOf(bytes);
    const { packed } = page;
    const place = guessed === undefined ? placeOf(packed, key, bytes.length) : this.#guesses.place;
    if (place < 0 || isTaken(packed, place)) {
      this.#missedPage = page;
      this.#missedHash = hash;
      return undefined;
    }
    if (guessed === undefined) this.#guesses.learn(page, place, hash, this.#size);
    const value = valueSpanAt(packed, place);
    decoding?.beforeDecoding(value);
    // Decoded first: if that throws in a query, the node goes on and the row has to be there still.
    const opened = this.#form.open(bytes, value);
    opened.packed = packed;
    opened.place = place;
    opened.decoded = opened.value;
    opened.hash = hash;
    const mayLend = this.#loans.length < loansMax && this.#staged === 0 && bytes.length + opened.weight <= loanBytesMax;
    if (mayLend && this.#openRows.wantsLoan()) this.#lend(page, opened);
    else this.#takeOut(page, opened);
    return opened;
  }

  /** The bytes of a row's value, if `find` would have to decode them. */
  packedValue(bytes: string): Span | undefined {
    this.keepBorrowed();
    const { packed } = this.#pageOf(bytes);
    const place = placeOf(packed, copyOf(bytes), bytes.length);
    return place < 0 ? undefined : valueSpanAt(packed, place);
  }

  #lend(page: Page, row: Row): void {
    if (this.#loans.length === 0) this.#openRows.addLender(this);
    this.#loans.push({ row, page });
  }

  #takeOut(page: Page, row: Row): void {
    takeOut(page.packed, row.place);
    this.#addOpen(page, row, row.hash);
  }

  /** Writes borrowed rows back, which no command may hold. Those that no longer fit into their places stay open. */
  returnBorrowed(): void {
    for (let loan = this.#loans.pop(); loan !== undefined; loan = this.#loans.pop()) {
      const { row, page } = loan;
      if (row.value === undefined) throw new Error("assert: between commands each row has a value");
      if (row.value === row.decoded || overwrite(page.packed, row.place, this.#form.valueBytes(row.value)))
        row.isOpen = false;
      else this.#takeOut(page, row);
    }
  }

  /** Makes the borrowed rows open ones. */
  keepBorrowed(): void {
    for (let loan = this.#loans.pop(); loan !== undefined; loan = this.#loans.pop()) this.#takeOut(loan.page, loan.row);
  }

  #addOpen(page: Page, row: Row, hash?: number): Row {
    this.#open.add(row, hash);
    page.open.push(row);
    if (row.value !== undefined) updateOrder(page, row, true);
    page.openKeyBytes += row.bytes.length;
    this.#openRows.added(this, page, row);
    return row;
  }

  /** Adds the row that `find` has just missed. */
  addMissed(row: Row): void {
    this.keepBorrowed();
    const page = this.#missedPage;
    if (page === undefined) throw new Error("assert: a new row was looked for first");
    this.#missedPage = undefined;
    this.#addOpen(page, row, this.#missedHash);
    this.#size++;
    this.#keyBytes += row.bytes.length;
    if (isTooLarge(page, this.#openRows.pageRowsMax)) this.#split(page);
  }

  /** The row must exist and be open. */
  remove(row: Row): void {
    this.keepBorrowed();
    const { bytes } = row;
    const page = this.#pageOf(bytes);
    this.#open.delete(row);
    // Mostly the command has just looked it up in vain.
    page.open.splice(page.open.lastIndexOf(row), 1);
    updateOrder(page, row, false);
    page.openKeyBytes -= bytes.length;
    this.#openRows.removed(page, [row]);
    this.#size--;
    this.#keyBytes -= bytes.length;
    this.#dropIfEmpty(page);
  }

  unsorted(): Row[] {
    return this.#pages.flatMap((page) => this.#openAll(this.#upToDate(page)));
  }

  /** Rows in ascending order of their key bytes, starting at `from`. Rows may be added and removed meanwhile. */
  *ascending(from = ""): Generator<Row> {
    for (let next: string | undefined = from; next !== undefined;) {
      const start: string = next;
      const at = indexIn(this.#pages, start);
      next = this.#pages[at + 1]?.from;
      yield* this.#openAll(this.#pageAt(at))
        .filter(({ bytes }) => bytes >= start)
        .sort(byBytes);
    }
  }

  /** The lowest key in the range that has a row, or with `isDown` the highest. */
  firstKeyIn(range: KeyRange, isDown: boolean): string | undefined {
    this.#isScanned = true;
    this.keepBorrowed();
    const pages = this.#pages;
    for (let at = indexIn(pages, isDown ? range.to : range.from); ; at += isDown ? -1 : 1) {
      const page = this.#pageAt(at);
      const key = firstKeyOnPage(page, range, isDown);
      const isLast = isDown ? at === 0 || page.from <= range.from : (pages[at + 1]?.from ?? range.to) >= range.to;
      if (key !== undefined || isLast) return key;
    }
  }

  /** Has to be called after a row has got a value or lost it. */
  reorder(row: Row): void {
    if (!this.#isScanned) return;
    this.keepBorrowed();
    updateOrder(this.#pageOf(row.bytes), row, row.value !== undefined);
  }

  /** Adds rows above all others. */
  append(packed: Packed): void {
    this.keepBorrowed();
    const page = newPage(this.#size === 0 ? "" : keyAt(packed, 0), packed);
    if (this.#size === 0) this.#pages.pop();
    this.#pages.push(page);
    this.#size += packed.left;
    this.#keyBytes += packed.keyBytes;
    if (isTooLarge(page, this.#openRows.pageRowsMax)) this.#split(page);
  }

  #openAll(page: Page): readonly Row[] {
    this.keepBorrowed();
    const { packed } = page;
    if (packed.left > 0) {
      for (const { bytes, value } of rowsIn(packed)) this.#addOpen(page, this.#form.open(bytes, value));
      page.packed = newPage("").packed;
    }
    return page.open;
  }

  /** All rows of the page at this position as they are now; undefined after the last page. */
  itemsAt(position: number): (Held | Run)[] | undefined {
    this.keepBorrowed();
    const page = this.#pages[position];
    return page && itemsOf({ ...this.#upToDate(page), saved: undefined }, "", undefined);
  }

  /** Turns the open rows of a page into bytes, which no command may hold; returns false if some have to stay open. */
  pack(page: Page): boolean {
    this.keepBorrowed();
    if (this.#upToDate(page).staged !== undefined) return false;
    const rows = lightRows(page);
    const isWhole = rows.length === page.open.length;
    if (page.saved !== undefined) {
      if (!isWhole) return false;
      this.#readEarly(page);
    }
    packRows(page, rows, this.#form.valueBytes);
    for (const row of rows) {
      this.#open.delete(row);
      page.openKeyBytes -= row.bytes.length;
    }
    page.open = page.open.slice(rows.length);
    page.ordered = undefined;
    this.#openRows.removed(page, rows);
    if (isTooLarge(page, this.#openRows.pageRowsMax)) this.#split(page);
    return isWhole;
  }

  /** Preserves the current rows for `readFrozen`, and ends an earlier freeze. */
  freeze(valueBytes: Form["valueBytes"]): void {
    for (const page of this.#pages) {
      page.saved = undefined;
      page.early = undefined;
    }
    this.#frozenFrom = "";
    this.#frozenBytes = valueBytes;
    this.#freezes++;
  }

  /** Has to be called before a row's value changes. */
  save(row: Row): void {
    if (this.#frozenFrom === undefined || row.bytes < this.#frozenFrom) return;
    const page = this.#pageOf(row.bytes);
    if (page.early !== undefined) return;
    this.keepBorrowed();
    page.saved ??= new Map();
    if (!page.saved.has(row)) page.saved.set(row, row.value);
  }

  /** The same before a packed value is overwritten in its place. Returns false if that would take too long. */
  savePacked(page: Page, place: number): boolean {
    if (this.#frozenFrom === undefined || page.early !== undefined) return true;
    if (keyAt(page.packed, place) < this.#frozenFrom) return true;
    if (lightRows(this.#upToDate(page)).length < page.open.length) return false;
    this.#readEarly(page);
    return true;
  }

  /** The next rows as they were at the freeze, in ascending order of their key bytes; undefined after the last ones. */
  readFrozen(): readonly (Held | Run)[] | undefined {
    const from = this.#frozenFrom;
    if (from === undefined) return undefined;
    this.keepBorrowed();
    const at = indexIn(this.#pages, from);
    const page = this.#pageAt(at);
    const end = this.#pages[at + 1]?.from;
    const items = page.early === undefined ? itemsOf(page, from, end) : [page.early];
    page.saved = undefined;
    page.early = undefined;
    this.#frozenFrom = end;
    this.#dropIfEmpty(page);
    return items;
  }

  #readEarly(page: Page): void {
    const end = this.#pages[this.#pages.indexOf(page) + 1]?.from;
    const unread = this.#frozenFrom ?? "";
    // The saved values include those of earlier pages that were split off the same one.
    page.early = runOf(itemsOf(page, unread > page.from ? unread : page.from, end), this.#frozenBytes);
    page.saved = undefined;
  }

  /** The page before takes over its range of keys. The first page stays: a freeze relies on no key being below its page's `from`. */
  #dropIfEmpty(page: Page): void {
    if (sizeOf(page) > 0 || page.saved !== undefined || page.early !== undefined || page.from === "") return;
    this.#pages.splice(this.#pages.indexOf(page), 1);
    this.#guesses.forget(page);
  }

  /** Stores a row's value after the upgrade, which nobody else sees until all rows are migrated. */
  stage(row: Row, staged: NewValue): void {
    this.keepBorrowed();
    const page = this.#pageOf(row.bytes);
    this.#upgrade ??= { isInForce: false, freezes: 0 };
    if (page.staged === undefined) this.#staged++;
    page.staged ??= { by: this.#upgrade, rows: new Map() };
    page.staged.rows.set(row, staged);
  }

  /** Either all migrated rows take their new values now, or none does. */
  endUpgrade(isDone: boolean): void {
    if (this.#upgrade === undefined) return;
    if (isDone) {
      this.#upgrade.isInForce = true;
      this.#upgrade.freezes = this.#freezes;
    } else for (const page of this.#pages) if (page.staged?.by === this.#upgrade) this.#unstage(page);
    this.#upgrade = undefined;
  }

  #unstage(page: Page): void {
    page.staged = undefined;
    this.#staged--;
  }

  #upToDate(page: Page): Page {
    const { staged } = page;
    if (staged === undefined || !staged.by.isInForce) return page;
    this.#unstage(page);
    const isOlderFreeze = staged.by.freezes === this.#freezes;
    for (const [row, { value, weight }] of staged.rows) {
      if (isOlderFreeze) this.save(row);
      // After a migration, even the same value may have other bytes.
      row.decoded = undefined;
      row.value = value;
      row.weight = weight;
      this.#openRows.reweigh(row);
    }
    return page;
  }

  #pageOf(bytes: string): Page {
    return this.#pageAt(indexIn(this.#pages, bytes));
  }

  #pageAt(index: number): Page {
    const page = this.#pages[index];
    if (page === undefined) throw new Error("assert: a table has a page for every key");
    return page.staged === undefined ? page : this.#upToDate(page);
  }

  /** Into as many pages as it takes. */
  #split(page: Page): void {
    const second = halve(page);
    this.#openRows.split(this, page, second);
    this.#pages.splice(this.#pages.indexOf(page) + 1, 0, second);
    for (const half of [page, second]) if (isTooLarge(half, this.#openRows.pageRowsMax)) this.#split(half);
  }
}
