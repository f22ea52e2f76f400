/**
 * Ed25519 signatures that differ from one signer to the next. By RFC 8032 a signature depends only on key and message, so two processes
 * that sign one payment under one request number would produce the same command, and both would believe its one result.
 *
 * RFC 8032 §5.1.6 derives the nonce from the message and a secret prefix. Here the prefix also depends on random bytes. A verifier cannot
 * tell the difference, and without good random bytes the signatures are as safe as ordinary ones.
 */
import { hash, randomBytes } from "node:crypto";
import { etc, Point } from "@noble/ed25519";
import { publicKeyOf } from "./public-key.ts";

/** Each function writes 32 bytes into its first argument. Scalars are little-endian. */
export type Curve = {
  /** 64 bytes modulo the group's order. */
  readonly reduce: (scalar: Uint8Array, wide: Uint8Array) => void;
  /** The encoded multiple of the base point. */
  readonly timesBase: (point: Uint8Array, scalar: Uint8Array) => void;
};

/** Throws unless the seed has 32 bytes. */
export function saltedSigner(
  { reduce, timesBase }: Curve,
  secretSeed: Uint8Array,
): (message: Uint8Array) => Uint8Array {
  const publicKey = publicKeyOf(secretSeed);
  const secret = sha512(secretSeed);
  const prefix = sha512(new Uint8Array([...secret.subarray(32), ...randomBytes(32)]));
  // Pruned as in RFC 8032 §5.1.5.
  secret[0] = (secret[0] ?? 0) & 248;
  secret[31] = ((secret[31] ?? 0) & 127) | 64;
  // Secrets stay in memory of their own: Node's pool of buffers is shared with the whole program.
  const [nonce, point, scalar, wide] = [Buffer.alloc(32), Buffer.alloc(32), Buffer.alloc(32), Buffer.alloc(64)];
  let memory = Buffer.alloc(0);
  return (message) => {
    if (memory.length < 64 + message.length) memory = Buffer.alloc(64 + 2 * message.length);
    const input = memory.subarray(0, 64 + message.length);
    input.set(prefix);
    input.set(message, 64);
    reduce(nonce, sha512Into(wide, input));
    timesBase(point, nonce);
    input.set(point);
    input.set(publicKey, 32);
    reduce(scalar, sha512Into(wide, input));
    multiplyAdd(wide, scalar, secret, nonce);
    reduce(scalar, wide);
    const signature = new Uint8Array(64);
    signature.set(point);
    signature.set(scalar, 32);
    return signature;
  };
}

/** libsodium if it can be loaded, otherwise the reference, which takes ten times as long. */
export async function loadCurve(): Promise<Curve> {
  try {
    return (await import("./sodium.ts")).sodiumCurve;
  } catch {
    return nobleCurve;
  }
}

export const nobleCurve: Curve = {
  reduce: (scalar, wide) =>
    scalar.set(etc.hexToBytes((numberOf(wide) % Point.CURVE().n).toString(16).padStart(64, "0")).reverse()),
  timesBase: (point, scalar) => point.set(Point.BASE.multiply(numberOf(scalar)).toBytes()),
};

function numberOf(bytes: Uint8Array): bigint {
  return BigInt(`0x${etc.bytesToHex(bytes.toReversed())}`);
}

function sha512(bytes: Uint8Array): Uint8Array {
  return hash("sha512", bytes, "buffer");
}

/** A new buffer for the digest would cost more than the hash. */
function sha512Into(digest: Buffer, bytes: Uint8Array): Uint8Array {
  digest.write(hash("sha512", bytes, "latin1"), "latin1");
  return digest;
}

/** Writes a * b + c, of the first 32 bytes of each, into 64 bytes. Unlike with BigInt, no step depends on the secret values. */
function multiplyAdd(wide: Uint8Array, a: Uint8Array, b: Uint8Array, c: Uint8Array): void {
  let sum = 0;
  for (let at = 0; at < 64; at++) {
    if (at < 32) sum += c[at] ?? 0;
    for (let i = Math.max(0, at - 31); i <= Math.min(at, 31); i++) sum += (a[i] ?? 0) * (b[at - i] ?? 0);
    wide[at] = sum;
    sum >>= 8;
  }
}
