/** Builds one batch from several messages, in one allocation. */

import { hintBytes } from "../wire/hints.ts";
import { sharedMemory } from "./shared-memory.ts";
import { numbersPerCheck, numbersPerLeaf, type SignatureBatch } from "./signature-batch.ts";

type BuiltBatch = {
  readonly batch: SignatureBatch;
  /** Start of each source in `batch.data`, in the order they were added. */
  readonly sourceStarts: readonly number[];
};

/** A list of numbers in memory that grows. A plain array would cost more to fill and to copy. */
type Numbers = { values: Uint32Array; length: number };

function createNumbers(room: number): Numbers {
  return { values: new Uint32Array(room), length: 0 };
}

/** Makes the list `count` numbers longer, and returns the array that holds them. */
function roomFor(numbers: Numbers, count: number): Uint32Array {
  numbers.length += count;
  if (numbers.length > numbers.values.length) {
    const larger = new Uint32Array(2 * numbers.length);
    larger.set(numbers.values);
    numbers.values = larger;
  }
  return numbers.values;
}

export class SignatureBatchBuilder {
  readonly #memory: "shared" | "own";
  readonly #sources: Uint8Array[] = [];
  readonly #sourceStarts: number[] = [];
  readonly #checks: Numbers;
  readonly #leaves: Numbers;
  readonly #keys: Uint8Array[] = [];
  readonly #hints: (readonly [number, Uint8Array])[] = [];
  /** By object, since a member's key is always the same one. Equal keys in two objects get two numbers. */
  readonly #keyNumbers: Map<Uint8Array, number> = new Map();
  #dataBytes = 0;

  /** `own` allocates plain memory, for use by one thread. With the expected numbers of checks and leaves, adding is faster. */
  constructor(memory: "shared" | "own" = "shared", checks = 8, leaves = 8) {
    this.#memory = memory;
    this.#checks = createNumbers(checks * numbersPerCheck);
    this.#leaves = createNumbers(leaves * numbersPerLeaf);
  }

  get checkCount(): number {
    return this.#checks.length / numbersPerCheck;
  }

  get leafCount(): number {
    return this.#leaves.length / numbersPerLeaf;
  }

  /** Total bytes of the sources. */
  get dataBytes(): number {
    return this.#dataBytes;
  }

  /**
   * Adds a source and returns its start in the batch's data. `build` copies the bytes, so they must not change before.
   */
  addSource(bytes: Uint8Array): number {
    const start = this.#dataBytes;
    this.#sources.push(bytes);
    this.#sourceStarts.push(start);
    this.#dataBytes += bytes.length;
    return start;
  }

  /** Adds a check and returns its number. Offsets refer to the batch's data; `build` copies the key. */
  addCheck(messageStart: number, messageEnd: number, signatureStart: number, publicKey: Uint8Array): number {
    if (publicKey.length !== 32) throw new RangeError(`a public key has 32 bytes, not ${publicKey.length}`);
    const number = this.checkCount;
    const keyNumber = this.#keyNumber(publicKey);
    const { length: at } = this.#checks;
    const into = roomFor(this.#checks, numbersPerCheck);
    into[at] = messageStart;
    into[at + 1] = messageEnd;
    into[at + 2] = signatureStart;
    into[at + 3] = keyNumber;
    return number;
  }

  /** Adds hints for the checks from this number on; an empty array only makes room for those that the engine finds. */
  addHints(check: number, hints: Uint8Array): void {
    this.#hints.push([check, hints]);
  }

  /** Adds a range to hash and returns its number. Offsets refer to the batch's data. */
  addLeaf(start: number, end: number): number {
    const number = this.leafCount;
    const { length: at } = this.#leaves;
    const into = roomFor(this.#leaves, numbersPerLeaf);
    into[at] = start;
    into[at + 1] = end;
    return number;
  }

  /** Creates the batch; the builder cannot be used afterwards. */
  build(): BuiltBatch {
    // The numbers come first, so that both of their arrays are aligned.
    const leavesStart = this.#checks.length * 4;
    const keysStart = leavesStart + this.#leaves.length * 4;
    const hintsStart = keysStart + this.#keys.length * 32;
    const dataStart = hintsStart + (this.#hints.length > 0 ? this.checkCount * hintBytes : 0);
    const bytes = dataStart + this.#dataBytes;
    const buffer = this.#memory === "shared" ? sharedMemory(bytes) : new ArrayBuffer(bytes);
    const checks = new Uint32Array(buffer, 0, this.#checks.length);
    const leaves = new Uint32Array(buffer, leavesStart, this.#leaves.length);
    const keys = new Uint8Array(buffer, keysStart, this.#keys.length * 32);
    const data = new Uint8Array(buffer, dataStart);
    checks.set(this.#checks.values.subarray(0, checks.length));
    leaves.set(this.#leaves.values.subarray(0, leaves.length));
    for (const [number, key] of this.#keys.entries()) keys.set(key, number * 32);
    for (const [number, source] of this.#sources.entries()) data.set(source, this.#sourceStarts[number]);
    const batch = { data, checks, keys, leaves };
    if (this.#hints.length === 0) return { batch, sourceStarts: this.#sourceStarts };
    const hints = new Uint8Array(buffer, hintsStart, dataStart - hintsStart);
    for (const [check, given] of this.#hints) hints.set(given, check * hintBytes);
    return { batch: { ...batch, hints }, sourceStarts: this.#sourceStarts };
  }

  #keyNumber(publicKey: Uint8Array): number {
    const known = this.#keyNumbers.get(publicKey);
    if (known !== undefined) return known;
    const number = this.#keys.length;
    this.#keys.push(publicKey);
    this.#keyNumbers.set(publicKey, number);
    return number;
  }
}
