import type { Fingerprint } from "./fingerprint.ts";

/**
 * A set of worlds by 64 bits of hash: two different worlds meet with a chance of n²/2^65, one in a million for 5.9 million
 * worlds. Where they do, a world is passed over, not called right or wrong.
 */
export class StateSet {
  /** Two words for each slot; both are 0 in an empty one. */
  readonly #words: Int32Array;
  readonly #mask: number;
  size = 0;

  /** Holds up to `max` worlds. */
  constructor(max: number) {
    let slots = 1024;
    while (slots < max * 1.6) slots *= 2;
    this.#words = new Int32Array(2 * slots);
    this.#mask = slots - 1;
  }

  /** False where it was there before. */
  add(print: Fingerprint): boolean {
    const { high } = print;
    const low = high === 0 && print.low === 0 ? 1 : print.low;
    const words = this.#words;
    for (let at = (high ^ low) & this.#mask; ; at = (at + 1) & this.#mask) {
      if (words[2 * at] === high && words[2 * at + 1] === low) return false;
      if (words[2 * at] === 0 && words[2 * at + 1] === 0) {
        words[2 * at] = high;
        words[2 * at + 1] = low;
        this.size++;
        return true;
      }
    }
  }
}
