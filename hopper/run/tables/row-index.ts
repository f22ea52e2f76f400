/**
 * Finds the open rows of a table by their keys. A `Map` interns each string that it is asked for, which takes longer than the rest
 * of opening a row. So most rows have one of two slots, by the hash of their key. Anyone can choose keys with equal hashes: such
 * rows go to a `Map`, and cost no more than it does.
 *
 * Gain: with only a `Map`, a transfer among 1,000 accounts takes 1.12 times as long.
 * Test: test/hopper/run/row-index.test.ts
 */
import { hashOfKey } from "./key-hash.ts";
import type { Row } from "./row.ts";

const slotsMin = 16;
/** Four for each row that stays open between commands (open-rows.ts). */
const slotsMax = 65_536;

export class RowIndex {
  #slots: (Row | undefined)[] = [];
  /**
   * For each pair of slots: at the even one the high bits of both rows' hashes, since reading them from the rows would miss the
   * processor's cache, and at the odd one the number of its rows that are in `#others`.
   */
  #pairs = new Int32Array(0);
  readonly #others = new Map<string, Row>();
  #count = 0;
  readonly #nameOf: (bytes: string) => string;

  /** `nameOf` gives different keys different names that are quick to look up in a `Map`. */
  constructor(nameOf: (bytes: string) => string) {
    this.#nameOf = nameOf;
    this.#resize(slotsMin);
  }

  /** `hash` is the `hashOfKey` of `bytes`. */
  get(bytes: string, hash: number): Row | undefined {
    const pair = this.#pairOf(hash);
    const tags = this.#pairs[pair] ?? 0;
    const tag = hash >>> 16;
    if ((tags & 0xffff) === tag && this.#slots[pair]?.bytes === bytes) return this.#slots[pair];
    if (tags >>> 16 === tag && this.#slots[pair + 1]?.bytes === bytes) return this.#slots[pair + 1];
    return this.#pairs[pair + 1] === 0 ? undefined : this.#others.get(this.#nameOf(bytes));
  }

  /** No row with its key may be there. */
  add(row: Row, hash: number = hashOfKey(row.bytes)): void {
    row.hash = hash;
    if (++this.#count * 4 > this.#slots.length && this.#slots.length < slotsMax) this.#resize(4 * this.#slots.length);
    this.#place(row);
  }

  /** The row must be there. */
  delete(row: Row): void {
    const pair = this.#pairOf(row.hash);
    this.#count--;
    if (this.#slots[pair] === row) this.#slots[pair] = undefined;
    else if (this.#slots[pair + 1] === row) this.#slots[pair + 1] = undefined;
    else {
      this.#others.delete(this.#nameOf(row.bytes));
      this.#displace(pair, -1);
    }
  }

  #pairOf(hash: number): number {
    return hash & (this.#slots.length - 2);
  }

  #place(row: Row): void {
    const pair = this.#pairOf(row.hash);
    const slot = this.#slots[pair] === undefined ? pair : pair + 1;
    if (this.#slots[slot] === undefined) {
      this.#slots[slot] = row;
      const shift = 16 * (slot - pair);
      this.#pairs[pair] = ((this.#pairs[pair] ?? 0) & ~(0xffff << shift)) | ((row.hash >>> 16) << shift);
      return;
    }
    this.#others.set(this.#nameOf(row.bytes), row);
    this.#displace(pair, 1);
  }

  #displace(pair: number, rows: number): void {
    this.#pairs[pair + 1] = (this.#pairs[pair + 1] ?? 0) + rows;
  }

  /** Rows in `#others` stay there: the names of long keys take long to compute. */
  #resize(slots: number): void {
    const before = this.#slots;
    this.#slots = new Array<Row | undefined>(slots).fill(undefined);
    this.#pairs = new Int32Array(slots);
    for (const row of before) if (row !== undefined) this.#place(row);
    for (const { hash } of this.#others.values()) this.#displace(this.#pairOf(hash), 1);
  }
}
