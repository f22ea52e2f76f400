/** Public keys: validates keys of new members, and generates key pairs. */
import { randomBytes } from "node:crypto";
import { Point } from "@noble/ed25519";
import type { Engine } from "./engine.ts";
import { derivePublicKey } from "./openssl.ts";

export type KeyPair = {
  /** 32 bytes. */
  readonly publicKey: Uint8Array;
  /** 32 secret bytes. */
  readonly secretSeed: Uint8Array;
};

type KeyVerdict = { readonly ok: true } | { readonly ok: false; readonly reason: string };

/**
 * Checks whether these bytes may become a member's public key.
 *
 * ZIP-215 also verifies under keys that no honest owner has. Under a key of small order, anyone can make a signature
 * that is valid for every message. With a key that has two encodings, one owner could pass for two. Both kinds are
 * refused here. A key that only has a component of small order is accepted: signing still takes its owner's secret, and
 * all engines agree on its signatures.
 */
export function checkPublicKey(bytes: Uint8Array): KeyVerdict {
  if (bytes.length !== 32) return { ok: false, reason: `a public key has 32 bytes, not ${bytes.length}` };
  if (!isReduced(bytes)) return { ok: false, reason: "the public key is not encoded canonically: y is not below p" };
  if (!isPoint(bytes)) return { ok: false, reason: "the public key is not a point of the curve" };
  if (hasSmallOrder(bytes)) return { ok: false, reason: "the public key is of small order" };
  return { ok: true };
}

/**
 * Verifies under any key, such as an end user's: a key that `checkPublicKey` refuses verifies nothing. It takes no square root, since a
 * key with a valid signature is a point.
 */
export function verifyUnderAnyKey({ verify }: Engine): Engine["verify"] {
  return (signature, message, key) =>
    key.length === 32 && isReduced(key) && !hasSmallOrder(key) && verify(signature, message, key);
}

/** Why these bytes cannot become a member's public key; undefined if they can. */
export function flawOfPublicKey(bytes: Uint8Array): string | undefined {
  const verdict = checkPublicKey(bytes);
  return verdict.ok ? undefined : verdict.reason;
}

/** Generates a key pair with the system's random numbers. */
export function generateKeyPair(): KeyPair {
  const secretSeed = Uint8Array.from(randomBytes(32));
  return { publicKey: publicKeyOf(secretSeed), secretSeed };
}

/** Derives the public key of a seed (RFC 8032 §5.1.5); throws unless the seed has 32 bytes. */
export function publicKeyOf(secretSeed: Uint8Array): Uint8Array {
  return derivePublicKey(secretSeed);
}

/** True if y, the lower 255 bits in little-endian order, is below p = 2^255 - 19. */
function isReduced(bytes: Uint8Array): boolean {
  const [lowest = 0] = bytes;
  const high = (bytes[31] ?? 0) & 0x7f;
  return lowest < 0xed || high !== 0x7f || bytes.subarray(1, 31).some((byte) => byte !== 0xff);
}

/** y of the eight points of order 1, 2, 4 and 8, in little-endian order. */
const smallOrderYs = [
  "0100000000000000000000000000000000000000000000000000000000000000",
  "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
  "0000000000000000000000000000000000000000000000000000000000000000",
  "c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a",
  "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05",
].map((hex) => Buffer.from(hex, "hex"));

/** Ignores the sign of x, and so covers the non-canonical encodings of x = 0 too. */
function hasSmallOrder(bytes: Uint8Array): boolean {
  return smallOrderYs.some((y) => y.every((byte, i) => byte === ((bytes[i] ?? 0) & (i === 31 ? 0x7f : 0xff))));
}

function isPoint(bytes: Uint8Array): boolean {
  try {
    Point.fromBytes(bytes, true);
    return true;
  } catch {
    return false;
  }
}
