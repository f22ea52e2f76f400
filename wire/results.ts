/**
 * Encodes results once: the applier stores each result in its wire form, and an answer to a client is a run of these
 * bytes between a few fields. The output is the canonical form of a `CommandResponse`.
 *
 * Source: docs/reference/wire-format.md, CommandResponse.
 */
import { pathBytesLimit } from "./answer-tree.ts";
import { signerTag } from "./command-tags.ts";
import { createUnsealed, type Unsealed } from "./envelope.ts";
import { bytesFieldBytes, numberFieldBytes, putBytes, putNumber, putVarint, varintBytes } from "./fields.ts";
import {
  clientTag,
  indexTag,
  leadingTag,
  nodeTag,
  outcomeTag,
  requestTag,
  responseTag,
  resultsTag,
} from "./response-tags.ts";
import { signedPrefix } from "./signed-prefix.ts";
import type { ClientId, Digest, LogIndex, NodeId, RequestId } from "./types.ts";

/** Most bytes that a result has besides its outcome: tags, lengths, request and index. */
export const resultBytesOver: number = 1 + 4 + 1 + 8 + 1 + 8 + 1 + 4;

/** Writes one result at `at` and returns its end. `into` must have room for the outcome and `resultBytesOver`. */
export function putResult(
  into: Uint8Array,
  at: number,
  request: RequestId,
  index: LogIndex,
  outcome: Uint8Array,
): number {
  into[at] = resultsTag;
  let end = putVarint(into, at + 1, numberFieldBytes(request) + numberFieldBytes(index) + bytesFieldBytes(outcome));
  end = putNumber(into, end, requestTag, request);
  end = putNumber(into, end, indexTag, index);
  return putBytes(into, end, outcomeTag, outcome);
}

/** The log index in a result that `putResult` wrote at `at`, for a command that took effect. */
export function indexOfResult(bytes: Uint8Array, at: number): LogIndex {
  let tagAt = endOfVarint(bytes, at + 1);
  if (bytes[tagAt] === requestTag) tagAt = endOfVarint(bytes, tagAt + 1);
  let index = 0;
  for (let i = endOfVarint(bytes, tagAt + 1) - 1; i > tagAt; i--) index = index * 128 + ((bytes[i] ?? 0) & 127);
  return index as LogIndex;
}

function endOfVarint(bytes: Uint8Array, start: number): number {
  let at = start;
  while ((bytes[at] ?? 0) >= 128) at++;
  return at + 1;
}

/** The bytes that a node signs to send these results to a client; `results` holds them one after the other. */
export function encodeResponse(
  cluster: Digest,
  node: NodeId,
  client: ClientId,
  results: Uint8Array,
  leading: boolean,
): Uint8Array {
  return responseToSeal(cluster, node, client, results, leading).signed;
}

/** The same inside their frame, which has room for a path of answer-tree.ts. `trailer` is the outcome of answer-trailer.ts. */
export function responseToSeal(
  cluster: Digest,
  node: NodeId,
  client: ClientId,
  results: Uint8Array,
  leading: boolean,
  trailer?: Uint8Array,
): Unsealed {
  const prefix = signedPrefix("commandResponse", cluster);
  const rowBytes = trailer === undefined ? 0 : bytesFieldBytes(trailer);
  const rowsBytes = results.length + (trailer === undefined ? 0 : 1 + varintBytes(rowBytes) + rowBytes);
  const bodyBytes = numberFieldBytes(node) + numberFieldBytes(client) + rowsBytes + (leading ? 2 : 0);
  const headBytes = prefix.length + numberFieldBytes(node) + 1 + varintBytes(bodyBytes);
  const unsealed = createUnsealed(headBytes + bodyBytes, pathBytesLimit);
  const { signed } = unsealed;
  signed.set(prefix);
  let at = putNumber(signed, prefix.length, signerTag, node);
  signed[at++] = responseTag;
  at = putVarint(signed, at, bodyBytes);
  at = putNumber(signed, at, nodeTag, node);
  at = putNumber(signed, at, clientTag, client);
  signed.set(results, at);
  at += results.length;
  if (trailer !== undefined) at = putResult(signed, at, 0 as RequestId, 0 as LogIndex, trailer);
  if (leading) {
    signed[at++] = leadingTag;
    signed[at++] = 1;
  }
  return unsealed;
}
