/** 64 bits of hash over a sequence of numbers. Searches spend most of their time on keys, and texts take several times as long. */
export class Fingerprint {
  high: number = 0x811c9dc5 | 0;
  low: number = 0x9747b28c | 0;

  /** Appends an integer of 32 bits. Undefined counts as -1. */
  add(number = -1): this {
    const high = Math.imul(this.high ^ number, 0xcc9e2d51);
    const low = Math.imul(this.low + number, 0x5bd1e995);
    this.high = ((high ^ (high >>> 15)) + low) | 0;
    this.low = low ^ (low >>> 13) ^ (this.high << 7);
    return this;
  }

  addText(text: string): this {
    for (let at = 0; at < text.length; at++) this.add(text.charCodeAt(at));
    return this.add(text.length);
  }

  /** Appends the six bytes at `at`, by which the model tells digests apart. */
  addDigest(bytes: Uint8Array, at = 0): this {
    for (let i = at; i < at + 6; i += 3) {
      this.add(((bytes[i] ?? 0) << 16) | ((bytes[i + 1] ?? 0) << 8) | (bytes[i + 2] ?? 0));
    }
    return this;
  }

  addPrint({ high, low }: Fingerprint): this {
    return this.add(high).add(low);
  }

  /** The fingerprint of a set with one more member: the order of members makes no difference. */
  withMember(text: string): Fingerprint {
    const sum = new Fingerprint().addText(text).add(0);
    sum.high = (sum.high + this.high) | 0;
    sum.low = (sum.low + this.low) | 0;
    return sum;
  }

  equals({ high, low }: Fingerprint): boolean {
    return this.high === high && this.low === low;
  }
}
