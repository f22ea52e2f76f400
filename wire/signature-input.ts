/**
 * The bytes that Ed25519 signs for a message.
 *
 *   input = signed                                    votes, certificates' statements, commands, hellos, queries
 *   input = "juno/bulk" || SHA-256(signed)            CMDB, RELAY, AE, SYNC, LOG, CFG and SNAP answers, CMDR, QRYR
 *
 * Messages that carry commands or results are signed by their digest. Ed25519 hashes its input with SHA-512, twice to
 * sign and once to verify; for thousands of commands that cost more than everything else about them. All other messages
 * are signed as they are, so that certificates can be checked from their fields alone.
 *
 * An input of one kind is never valid for the other, since signed bytes begin with the tag 0x0a.
 * Source: docs/reference/wire-format.md.
 */
import { utf8ToBytes } from "@noble/hashes/utils.js";
import type { Hash } from "./chain.ts";
import { encodeEnvelope } from "./envelope.ts";
import type { BodyCase } from "./types.ts";

const bulkTag: Uint8Array = utf8ToBytes("juno/bulk");

/** True for messages that carry commands or results. */
export function isBulk(kind: BodyCase): boolean {
  switch (kind) {
    case "commandBatch":
    case "relay":
    case "appendEntries":
    case "syncResponse":
    case "logResponse":
    case "commandResponse":
    case "queryResponse":
    case "configurationResponse":
    case "snapshotResponse":
      return true;
    default:
      return false;
  }
}

/** The input of a message's signature; may be `signed` itself. */
export function signatureInput(hash: Hash, kind: BodyCase, signed: Uint8Array): Uint8Array {
  return isBulk(kind) ? digestInput(hash(signed)) : signed;
}

/** The input of the signature over a message's hash, or over the root of a tree of answers (answer-tree.ts). */
export function digestInput(digest: Uint8Array): Uint8Array {
  const input = new Uint8Array(bulkTag.length + 32);
  input.set(bulkTag);
  input.set(digest, bulkTag.length);
  return input;
}

/** Signs a message and returns its frame. */
export function seal(
  hash: Hash,
  kind: BodyCase,
  signed: Uint8Array,
  sign: (input: Uint8Array) => Uint8Array,
): Uint8Array {
  return encodeEnvelope(signed, sign(signatureInput(hash, kind, signed)));
}
