/** The engine of node:crypto: half as fast as libsodium, but always available. */
import { createPrivateKey, createPublicKey, type KeyObject, sign, verify } from "node:crypto";
import type { FastEngine } from "./one-verdict.ts";

/**
 * Number of cached public keys; the oldest gives way. Creating a KeyObject takes 8 µs, a tenth of a check. A cluster
 * uses fewer keys than this.
 */
const keysMax = 4096;
const publicKeys: Map<string, KeyObject> = new Map();

/** Cached by the seed's array, so that an entry disappears with its seed. The copy detects changed bytes. */
const secretKeys: WeakMap<Uint8Array, { readonly seed: Buffer; readonly key: KeyObject }> = new WeakMap();

export const opensslEngine: FastEngine = {
  name: "openssl",
  accepts: (signature, message, publicKey) => {
    try {
      return verify(null, message, publicKeyObject(publicKey), signature);
    } catch {
      // The reference decides on input that OpenSSL cannot process.
      return false;
    }
  },
  sign: (message, secretSeed) => sign(null, message, secretKeyObject(secretSeed)),
};

/** Unlike the reference, OpenSSL computes no tables first, which would take 50 ms at each start. */
export function derivePublicKey(secretSeed: Uint8Array): Uint8Array {
  return Uint8Array.from(createPublicKey(secretKeyObject(secretSeed)).export({ format: "raw-public" }));
}

function publicKeyObject(publicKey: Uint8Array): KeyObject {
  const name = Buffer.from(publicKey.buffer, publicKey.byteOffset, publicKey.length).toString("latin1");
  const known = publicKeys.get(name);
  if (known !== undefined) return known;
  const key = createPublicKey({ key: Buffer.from(publicKey), format: "raw-public", asymmetricKeyType: "ed25519" });
  const oldest = publicKeys.size < keysMax ? undefined : publicKeys.keys().next().value;
  if (oldest !== undefined) publicKeys.delete(oldest);
  publicKeys.set(name, key);
  return key;
}

function secretKeyObject(secretSeed: Uint8Array): KeyObject {
  if (secretSeed.length !== 32) throw new RangeError(`a secret seed has 32 bytes, not ${secretSeed.length}`);
  const known = secretKeys.get(secretSeed);
  if (known?.seed.equals(secretSeed)) return known.key;
  const seed = Buffer.from(secretSeed);
  const key = createPrivateKey({ key: seed, format: "raw-private", asymmetricKeyType: "ed25519" });
  secretKeys.set(secretSeed, { seed, key });
  return key;
}
