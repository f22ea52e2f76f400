/**
 * Writes signed commands in one allocation each, byte for byte as the schema's codec does. Clients that send at full
 * speed spend most of their time here.
 */
import { clientTag, commandTag, payloadTag, requestTag, signatureTag, signedTag, signerTag } from "./command-tags.ts";
import { bytesFieldBytes, numberFieldBytes, putBytes, putNumber, putVarint, varintBytes } from "./fields.ts";
import { signedPrefix } from "./signed-prefix.ts";
import type { ClientId, Digest, RequestId } from "./types.ts";

export const signatureBytes = 64;

/** Returns a function that encodes and signs one command; `sign` signs with the client's key. */
export function commandWriter(
  cluster: Digest,
  client: ClientId,
  sign: (message: Uint8Array) => Uint8Array,
): (request: RequestId, payload: Uint8Array) => Uint8Array {
  const draft = draftWriter(cluster, client);
  return (request, payload) => signDraft(draft(request, payload), sign);
}

/** Returns a function that encodes a draft: a whole command whose signature is still zero. */
export function draftWriter(
  cluster: Digest,
  client: ClientId,
): (request: RequestId, payload: Uint8Array) => Uint8Array {
  const prefix = signedPrefix("command", cluster);
  return (request, payload) => {
    const bodyBytes = numberFieldBytes(client) + numberFieldBytes(request) + bytesFieldBytes(payload);
    const signedLength = prefix.length + numberFieldBytes(client) + 1 + varintBytes(bodyBytes) + bodyBytes;
    const signedStart = 1 + varintBytes(signedLength);
    const envelope = new Uint8Array(signedStart + signedLength + 2 + signatureBytes);
    envelope[0] = signedTag;
    putVarint(envelope, 1, signedLength);
    envelope.set(prefix, signedStart);
    let at = putNumber(envelope, signedStart + prefix.length, signerTag, client);
    envelope[at++] = commandTag;
    at = putVarint(envelope, at, bodyBytes);
    at = putNumber(envelope, at, clientTag, client);
    at = putNumber(envelope, at, requestTag, request);
    at = putBytes(envelope, at, payloadTag, payload);
    envelope[at] = signatureTag;
    envelope[at + 1] = signatureBytes;
    return envelope;
  };
}

/** Writes the signature into the last bytes of a draft, and returns the same array. */
export function signDraft(draft: Uint8Array, sign: (message: Uint8Array) => Uint8Array): Uint8Array {
  let signedStart = 2;
  while ((draft[signedStart - 1] ?? 0) >= 0x80) signedStart++;
  const signatureStart = draft.length - signatureBytes;
  draft.set(sign(draft.subarray(signedStart, signatureStart - 2)), signatureStart);
  return draft;
}
