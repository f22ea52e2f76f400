/**
 * Finds the open rows of a table by their keys. A `Map` interns each string that it is asked for, which takes longer than the rest
 * of opening a row. So most rows have one of two slots, by the hash of their key. Anyone can choose keys with equal hashes: such
 * rows go to a `Map`, and cost no more than it does.
 *
 * Gain: with only a `Map`, a transfer takes 1.13 times as long. Test: test/hopper/run/row-index.test.ts
 */
import { hashOfKey } from "./key-hash.ts";
import type { Row } from "./row.ts";

const slotsMin = 16;
/** Four for each row that stays open between commands (open-rows.ts). */
const slotsMax = 65_536;

export class RowIndex {
  #slots: (Row | undefined)[] = [];
  /** The hashes of the rows in the slots: reading them from the rows would miss the processor's cache. */
  #hashes = new Int32Array(0);
  /** For each pair of slots, at the even one, the number of its rows that are in `#others`. */
  #displaced = new Uint32Array(0);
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
    for (let slot = pair; slot < pair + 2; slot++) {
      if (this.#hashes[slot] === hash && this.#slots[slot]?.bytes === bytes) return this.#slots[slot];
    }
    return this.#displaced[pair] === 0 ? undefined : this.#others.get(this.#nameOf(bytes));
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
      this.#displaced[pair] = (this.#displaced[pair] ?? 0) - 1;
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
      this.#hashes[slot] = row.hash;
      return;
    }
    this.#others.set(this.#nameOf(row.bytes), row);
    this.#displaced[pair] = (this.#displaced[pair] ?? 0) + 1;
  }

  /** Rows in `#others` stay there: the names of long keys take long to compute. */
  #resize(slots: number): void {
    const before = this.#slots;
    this.#slots = new Array<Row | undefined>(slots).fill(undefined);
    this.#hashes = new Int32Array(slots);
    this.#displaced = new Uint32Array(slots);
    for (const row of before) if (row !== undefined) this.#place(row);
    for (const { hash } of this.#others.values()) {
      const pair = this.#pairOf(hash);
      this.#displaced[pair] = (this.#displaced[pair] ?? 0) + 1;
    }
  }
}
