/**
 * Bounds the number and weight of rows that are objects, over all tables of a machine: the platform's collection of garbage stops the thread for longer the
 * more objects there are.
 *
 * Outcomes and hashes do not depend on which rows are open. Code that keeps a row from one command to the next must
 * look at `isOpen` first.
 */
import { type Page, pageRowsMax } from "./page.ts";
import type { Pages } from "./pages.ts";
import type { Row } from "./row.ts";

/** With four times as many, collecting garbage stops the thread for up to three times as long, where a flood always uses other rows. */
export const openRowsMax = 16_384;
/** As objects, rows take some ten times their weight in memory. */
export const openWeightMax: number = 16 * 1024 * 1024;
/** Pages packed after a small command, which takes up to half a millisecond. */
const pagesAtOnce = 2;
/** One in so many rows stays open although there is no room, so that rows in frequent use replace the others. A prime, so no pattern evades it. */
const staysOneIn = 127;

export class OpenRows {
  max: number;
  /** Tests make pages small, so that they split often. No outcome depends on it. */
  pageRowsMax: number = pageRowsMax;
  /** True while other threads read the packed rows, since they cannot see open ones (shared-pages.ts). */
  lendsAll = false;
  count = 0;
  weight = 0;
  /** Rows that were opened or grew since the last `trim`; a large row counts once for each KiB. */
  #grown = 0;
  /** Pages with open rows; those that have had some for the longest time come first. */
  readonly #pages = new Map<Page, Pages>();

  /** The tables that have lent rows since the last `trim`, some more than once. */
  readonly #lenders: Pages[] = [];
  #loans = 0;

  constructor(max: number = openRowsMax) {
    this.max = max;
  }

  /**
   * Whether the next row should only be borrowed until `trim`. Without room it would displace another row, and V8 would move both to
   * its old generation.
   */
  wantsLoan(): boolean {
    if (this.lendsAll) return true;
    if (this.count + this.pageRowsMax < this.max) return false;
    if (++this.#loans === staysOneIn) this.#loans = 0;
    return this.#loans !== 0;
  }

  /** The next `trim` returns the borrowed rows of this table. */
  addLender(pages: Pages): void {
    this.#lenders.push(pages);
  }

  /** Counts a row that was added to the page's open ones. */
  added(pages: Pages, page: Page, row: Row): void {
    this.count++;
    this.reweigh(row);
    if (page.open.length === 1) this.#pages.set(page, pages);
  }

  /** Counts the weight that an open row has now. */
  reweigh(row: Row): void {
    const weight = row.bytes.length + row.weight;
    if (weight > row.counted) this.#grown += Math.ceil((weight - row.counted) / 1024);
    this.weight += weight - row.counted;
    row.counted = weight;
  }

  /** Counts rows that are no longer among the page's open ones. */
  removed(page: Page, rows: readonly Row[]): void {
    this.count -= rows.length;
    for (const { counted } of rows) this.weight -= counted;
    if (page.open.length === 0) this.#pages.delete(page);
  }

  /** Half of a page's rows are on a page of their own now. */
  split(pages: Pages, page: Page, second: Page): void {
    if (page.open.length === 0) this.#pages.delete(page);
    if (second.open.length > 0) this.#pages.set(second, pages);
  }

  /** To be called between commands, which hold rows while they run. It may pack a page for each row that the last one opened. */
  trim(): void {
    for (let pages = this.#lenders.pop(); pages !== undefined; pages = this.#lenders.pop()) pages.returnBorrowed();
    let left = Math.max(pagesAtOnce, this.#grown);
    this.#grown = 0;
    if (this.#isWithinBounds()) return;
    for (const [page, pages] of this.#pages) {
      if (this.#isWithinBounds() || left-- === 0) return;
      // A page that cannot be packed now has its next turn after all others.
      this.#pages.delete(page);
      if (this.#spares(page) || !pages.pack(page)) this.#pages.set(page, pages);
    }
  }

  /**
   * True if most of the page's open rows were found again since its last turn, unless there are far too many. Otherwise a table that
   * only grows, such as that of signed commands, would displace the rows in frequent use.
   */
  #spares({ open }: Page): boolean {
    if (this.count > this.max + this.max / 8 || this.weight > openWeightMax) return false;
    let used = 0;
    for (const row of open) {
      if (row.isFoundAgain) used++;
      row.isFoundAgain = false;
    }
    return 2 * used > open.length;
  }

  #isWithinBounds(): boolean {
    return this.count <= this.max && this.weight <= openWeightMax;
  }
}
