/**
 * Guesses the page and the place of a packed row from the hash of its key. A search reads some twenty spots that are far apart in
 * memory, and a right guess reads three. Each guess is checked against the key, so a wrong or missing one only costs that search.
 *
 *   slot = some bits of the hash, the page's number, one more than the place
 *
 * Gain: without it, a transfer among 100,000 accounts takes 1.14 times as long, and so does a call of SmallBank.
 * Test: test/hopper/run/row-index.test.ts
 */
import type { Copy } from "../codec/byte-strings.ts";
import { hashAt, hasKey, placesIn } from "./packed.ts";
import type { Page } from "./page.ts";

const placeBits = 11;
const placeMask: number = 2 ** placeBits - 1;
/** A key may be in any of these neighbouring slots. */
const bucketSlots = 8;
/** Page numbers get enough bits for one page to so many slots. Pages of large rows may be more, and those beyond get no guesses. */
const slotsPerPage = 256;
/** Above this, too few bits would be left for the hash. It is enough for 50 million rows. */
const slotsMax: number = 2 ** 26;
const slotsMin: number = 2 ** 12;
/** Hashing all keys of a page takes as long as this many searches. */
const searchesBeforeGuesses = 64;

export class Guesses {
  /** The place in the page that `pageOf` has returned last. */
  place = 0;
  #slots = new Int32Array(0);
  /** The bits of a slot that hold a page's number and a place. */
  #placeAndPage = 0;
  /** By their numbers. */
  readonly #pages: (Page | undefined)[] = [];
  readonly #freeNumbers: number[] = [];

  /** The page that has this key among its packed rows, also if the row is taken out; undefined if no guess is right. */
  pageOf(key: Copy, length: number, hash: number): Page | undefined {
    const slots = this.#slots;
    if (slots.length === 0) return undefined;
    const low = this.#placeAndPage;
    const tag = tagOf(hash) & ~low;
    const first = hash & (slots.length - bucketSlots);
    for (let at = first; at < first + bucketSlots; at++) {
      const slot = slots[at] ?? 0;
      if (slot === 0) return undefined;
      if ((slot & ~low) !== tag) continue;
      const page = this.#pages[(slot & low) >>> placeBits];
      this.place = (slot & placeMask) - 1;
      if (page !== undefined && hasKey(page.packed, this.place, key, length)) return page;
    }
    return undefined;
  }

  /** To be called after a search has found a row in this place. `rows` is the size of the table. */
  learn(page: Page, place: number, hash: number, rows: number): void {
    const { packed } = page;
    if (placesIn(packed) < searchesBeforeGuesses) return;
    if (++packed.searches !== searchesBeforeGuesses) {
      this.#add(page, place, hash);
      return;
    }
    if (rows > 0.75 * this.#slots.length && this.#slots.length < slotsMax) this.#grow(rows);
    if (page.number < 0) {
      page.number = this.#freeNumbers.pop() ?? this.#pages.length;
      this.#pages[page.number] = page;
    }
    for (let each = 0; each < placesIn(packed); each++) this.#add(page, each, hashAt(packed, each));
  }

  /** Has to be called when a page leaves its table. */
  forget(page: Page): void {
    if (page.number < 0) return;
    this.#pages[page.number] = undefined;
    this.#freeNumbers.push(page.number);
  }

  #add({ number }: Page, place: number, hash: number): void {
    const slots = this.#slots;
    const low = this.#placeAndPage;
    if (number < 0 || number > low >>> placeBits || place >= placeMask) return;
    const own = (tagOf(hash) & ~low) | (number << placeBits);
    const first = hash & (slots.length - bucketSlots);
    let at = first;
    // A slot with this tag and page has most likely this row's place before the page changed.
    while (at < first + bucketSlots && slots[at] !== 0 && ((slots[at] ?? 0) & ~placeMask) !== own) at++;
    slots[at < first + bucketSlots ? at : first + (place % bucketSlots)] = own | (place + 1);
  }

  /** Starts without guesses: hashing all keys of a large table at once would take too long. */
  #grow(rows: number): void {
    let slots = slotsMin;
    while (rows > 0.75 * slots && slots < slotsMax) slots *= 2;
    this.#slots = new Int32Array(slots);
    this.#placeAndPage = ((slots / slotsPerPage) << placeBits) - 1;
    for (const page of this.#pages) if (page !== undefined) page.packed.searches = 0;
  }
}

/** Its high bits depend on all bits of the hash, whose low ones choose the bucket. */
function tagOf(hash: number): number {
  return Math.imul(hash, 0x2c1b_3c6d);
}
