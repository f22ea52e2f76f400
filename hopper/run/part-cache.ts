/** Remembers something about the parts of a value during one walk over it. */
import type { Value } from "./value.ts";

/** V8 hashes a bigint by its lowest 64 bits, so a Map with many multiples of 2^64 would take quadratic time. */
const longNumbersMax = 16;

export class PartCache<Known> {
  readonly #longNumbers = new Map<bigint, Known>();
  readonly #others = new Map<Value, Known>();

  get(part: Value): Known | undefined {
    return typeof part === "bigint" ? this.#longNumbers.get(part) : this.#others.get(part);
  }

  set(part: Value, known: Known): this {
    if (typeof part !== "bigint") {
      this.#others.set(part, known);
      return this;
    }
    if (this.#longNumbers.size >= longNumbersMax) this.#longNumbers.clear();
    this.#longNumbers.set(part, known);
    return this;
  }
}
