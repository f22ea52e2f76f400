/**
 * Packs numbers and byte arrays into one piece of memory, and reads them in the same order. The numbers come first.
 * Each byte array begins at a multiple of eight, so that it can be viewed as numbers of any type.
 */

export class Packer {
  readonly #numbers: number[] = [0];
  readonly #pieces: Uint8Array[] = [];
  readonly #starts: number[] = [];
  #bytes = 0;

  number(value: number): void {
    this.#numbers.push(value);
  }

  bytes(value: Uint8Array): void {
    this.#numbers.push(value.length);
    this.#append(value);
    this.#bytes = aligned(this.#bytes);
  }

  /** Like `bytes` of all these arrays joined. */
  joined(values: readonly Uint8Array[]): void {
    const start = this.#bytes;
    for (const value of values) this.#append(value);
    this.#numbers.push(this.#bytes - start);
    this.#bytes = aligned(this.#bytes);
  }

  #append(value: Uint8Array): void {
    this.#pieces.push(value);
    this.#starts.push(this.#bytes);
    this.#bytes += value.length;
  }

  pack(): Uint8Array<ArrayBuffer> {
    const numbers = this.#numbers;
    numbers[0] = numbers.length;
    const packed = new Uint8Array(numbers.length * 8 + this.#bytes);
    new Float64Array(packed.buffer, 0, numbers.length).set(numbers);
    let number = 0;
    for (const piece of this.#pieces) packed.set(piece, numbers.length * 8 + (this.#starts[number++] ?? 0));
    return packed;
  }
}

/** Smaller messages are copied, since a transfer has a fixed cost. A guess: timing both ways by size would settle it. */
const transferredBytesMin = 8192;

/** A port or a worker. */
type Poster = {
  postMessage(message: Uint8Array): void;
  postMessage(message: Uint8Array, transfer: ArrayBuffer[]): void;
};

/** Posts the result of `pack`, which the caller must not use afterwards. */
export function postPacked(port: Poster, packed: Uint8Array<ArrayBuffer>): void {
  if (packed.length < transferredBytesMin) port.postMessage(packed);
  else port.postMessage(packed, [packed.buffer]);
}

export class Unpacker {
  readonly #packed: Uint8Array;
  readonly #numbers: Float64Array;
  #at = 1;
  #bytesAt: number;

  /** `packed` is the result of `pack`, or a copy of it. */
  constructor(packed: Uint8Array) {
    const count = new Float64Array(packed.buffer, 0, 1)[0] ?? 0;
    this.#packed = packed;
    this.#numbers = new Float64Array(packed.buffer, 0, count);
    this.#bytesAt = count * 8;
  }

  get isEmpty(): boolean {
    return this.#at === this.#numbers.length;
  }

  number(): number {
    const value = this.#numbers[this.#at++];
    if (value === undefined) throw new RangeError("nothing more is packed");
    return value;
  }

  /** A view. */
  bytes(): Uint8Array {
    const start = this.#bytesAt;
    const end = start + this.number();
    this.#bytesAt = aligned(end);
    return this.#packed.subarray(start, end);
  }
}

function aligned(length: number): number {
  return (length + 7) & ~7;
}
