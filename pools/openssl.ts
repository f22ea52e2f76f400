/** The engine of node:crypto: half as fast as libsodium, but always available. */
import { createPrivateKey, createPublicKey, type KeyObject, sign, verify } from "node:crypto";
import type { FastEngine } from "./one-verdict.ts";

/** DER of a SubjectPublicKeyInfo with Ed25519, up to the key (RFC 8410 §4); Node 24 takes no raw keys. */
const publicPrefix: Buffer = Buffer.from("302a300506032b6570032100", "hex");
/** DER of a PrivateKeyInfo with Ed25519, up to the seed (RFC 8410 §7). */
const secretPrefix: Buffer = Buffer.from("302e020100300506032b657004220420", "hex");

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
  const encoded = createPublicKey(secretKeyObject(secretSeed)).export({ format: "der", type: "spki" });
  return Uint8Array.from(encoded.subarray(publicPrefix.length));
}

function publicKeyObject(publicKey: Uint8Array): KeyObject {
  const name = Buffer.from(publicKey.buffer, publicKey.byteOffset, publicKey.length).toString("latin1");
  const known = publicKeys.get(name);
  if (known !== undefined) return known;
  const key = createPublicKey({ key: Buffer.concat([publicPrefix, publicKey]), format: "der", type: "spki" });
  const oldest = publicKeys.size < keysMax ? undefined : publicKeys.keys().next().value;
  if (oldest !== undefined) publicKeys.delete(oldest);
  publicKeys.set(name, key);
  return key;
}

function secretKeyObject(secretSeed: Uint8Array): KeyObject {
  if (secretSeed.length !== 32) throw new RangeError(`a secret seed has 32 bytes, not ${secretSeed.length}`);
  const known = secretKeys.get(secretSeed);
  if (known?.seed.equals(secretSeed)) return known.key;
  const key = createPrivateKey({ key: Buffer.concat([secretPrefix, secretSeed]), format: "der", type: "pkcs8" });
  secretKeys.set(secretSeed, { seed: Buffer.from(secretSeed), key });
  return key;
}
