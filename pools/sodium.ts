/**
 * The engine and the curve of libsodium, through the native add-on sodium-native. No other module may import that package: if it cannot
 * load, Node raises the error of a second import outside any `try`.
 */
import sodium from "sodium-native";
import type { FastEngine } from "./one-verdict.ts";
import type { Curve } from "./salted-signer.ts";

/**
 * Cache of libsodium's 64-byte secret keys (seed, then public key) by the seed's array: creating one costs as much as
 * signing.
 */
const secretKeys: WeakMap<Uint8Array, Buffer> = new WeakMap();

/** Reused: a new array would first have to move out of the heap for the native call. */
const signature = new Uint8Array(64);

export const sodiumEngine: FastEngine = {
  name: "sodium",
  accepts: sodium.crypto_sign_verify_detached,
  sign: (message, secretSeed) => {
    sodium.crypto_sign_detached(signature, message, secretKey(secretSeed));
    return signature.slice();
  },
};

export const sodiumCurve: Curve = {
  reduce: sodium.crypto_core_ed25519_scalar_reduce,
  timesBase: sodium.crypto_scalarmult_ed25519_base_noclamp,
};

function secretKey(secretSeed: Uint8Array): Uint8Array {
  if (secretSeed.length !== 32) throw new RangeError(`a secret seed has 32 bytes, not ${secretSeed.length}`);
  const known = secretKeys.get(secretSeed);
  if (known?.subarray(0, 32).equals(secretSeed)) return known;
  const key = Buffer.alloc(64);
  sodium.crypto_sign_seed_keypair(new Uint8Array(32), key, secretSeed);
  secretKeys.set(secretSeed, key);
  return key;
}
