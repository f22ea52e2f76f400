/**
 * Signatures in the simulator. Ideal ones combine a key with a fast, insecure hash: actors can only create them with `sign`, and any
 * changed bit is detected. A share of the seeds uses real Ed25519 signatures.
 */
import { hash } from "node:crypto";
import type { Engine } from "../../pools/engine.ts";
import { publicKeyOf } from "../../pools/public-key.ts";

export type SimCrypto = { readonly engine: Engine; readonly publicKeyOf: (seed: Uint8Array) => Uint8Array };

export function realCrypto(engine: Engine): SimCrypto {
  return { engine, publicKeyOf };
}

/** Ideal signatures. A key is its own seed. Fifty times as fast as Ed25519. */
export function idealCrypto(): SimCrypto {
  const mark = new Uint32Array(2);
  return {
    publicKeyOf: (seed) => seed,
    engine: {
      name: "noble",
      sign: (message, seed) => {
        mix(message, seed, mark);
        const signature = new Uint8Array(64);
        // Asking for its buffer would move the array out of V8's heap, which takes longer than signing.
        for (let i = 0; i < 8; i++) signature[i] = (mark[i >> 2] ?? 0) >>> (8 * (i & 3));
        return signature;
      },
      verify: (signature, message, publicKey) => {
        if (signature.length !== 64) return false;
        mix(message, publicKey, mark);
        for (let i = 8; i < 64; i++) if (signature[i] !== 0) return false;
        return word(signature, 0) === mark[0] && word(signature, 4) === mark[1];
      },
    },
  };
}

function word(bytes: Uint8Array, at: number): number {
  return (
    ((bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8) | ((bytes[at + 2] ?? 0) << 16) | ((bytes[at + 3] ?? 0) << 24)) >>> 0
  );
}

/** 64 bits of the message and the first half of the key: two lanes of multiply and xor, as in MurmurHash3. */
function mix(message: Uint8Array, key: Uint8Array, into: Uint32Array): void {
  let a = 0x9e3779b9 ^ message.length;
  let b = 0x85ebca6b;
  for (let i = 0; i < 16; i++) {
    a = Math.imul(a ^ (key[i] ?? 0), 0xcc9e2d51);
    b = Math.imul(b + (key[i] ?? 0), 0x1b873593) ^ (b >>> 15);
  }
  const { length } = message;
  for (let i = 0; i < length; i++) {
    const byte = message[i] ?? 0;
    a = Math.imul(a ^ byte, 0xcc9e2d51);
    a ^= a >>> 13;
    b = Math.imul(b + byte, 0x1b873593) ^ (b >>> 15);
  }
  a = Math.imul(a ^ (b >>> 16), 0x85ebca6b);
  b = Math.imul(b ^ (a >>> 13), 0xc2b2ae35);
  into[0] = a ^ (a >>> 16);
  into[1] = b ^ (b >>> 13);
}

const seeds = new Map<string, Uint8Array>();

/** A key seed that follows from a name. */
export function seedFor(name: string): Uint8Array {
  const seed = seeds.get(name) ?? new Uint8Array(hash("sha256", name, "buffer"));
  seeds.set(name, seed);
  return seed.slice();
}
