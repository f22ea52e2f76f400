/**
 * A fast codec for AERs and CVs, which are most of the messages between nodes. It writes exactly what the schema's
 * codec writes, and reads exactly what `open` accepts.
 *
 * Source: docs/reference/wire-format.md, wire/juno.proto.
 */
import { signatureTag, signedTag, signerTag } from "./command-tags.ts";
import {
  bytesFieldBytes,
  type Cursor,
  numberFieldBytes,
  putBytes,
  putNumber,
  putVarint,
  readNumber,
  varintBytes,
} from "./fields.ts";
import { endOfPrefix, signedPrefix } from "./signed-prefix.ts";
import type { Body, Digest, LogIndex, NodeId, Signature, Term } from "./types.ts";

export type PointVoteBody = Extract<Body, { $case: "appendEntriesResponse" | "commitVote" }>;

/** First byte of the body's tag, by kind of vote. The second byte is 1: the fields are numbers 21 and 23. */
const bodyTags: { readonly [Case in PointVoteBody["$case"]]: number } = {
  appendEntriesResponse: 0xaa,
  commitVote: 0xba,
};
const termTag = 0x08;
const nodeTag = 0x10;
const indexTag = 0x18;
const hashTag = 0x22;

export function isPointVote(body: Body): body is PointVoteBody {
  return body.$case === "appendEntriesResponse" || body.$case === "commitVote";
}

/** The bytes that are signed for a vote. */
export function encodeVote(cluster: Digest, signer: number, { $case, value }: PointVoteBody): Uint8Array {
  const { term, node, index, hash } = value;
  const prefix = signedPrefix($case, cluster);
  const bodyBytes = numberFieldBytes(term) + numberFieldBytes(node) + numberFieldBytes(index) + bytesFieldBytes(hash);
  const signed = new Uint8Array(prefix.length + numberFieldBytes(signer) + 2 + varintBytes(bodyBytes) + bodyBytes);
  signed.set(prefix);
  let at = putNumber(signed, prefix.length, signerTag, signer);
  signed[at++] = bodyTags[$case];
  signed[at++] = 1;
  at = putVarint(signed, at, bodyBytes);
  at = putNumber(signed, at, termTag, term);
  at = putNumber(signed, at, nodeTag, node);
  at = putNumber(signed, at, indexTag, index);
  putBytes(signed, at, hashTag, hash);
  return signed;
}

/** A vote whose signature is still to be checked; its bytes are views of the frame. */
type SealedVote = {
  readonly signed: Uint8Array;
  readonly signature: Signature;
  readonly signer: number;
  readonly body: PointVoteBody;
};

/** Reads a frame; undefined if it is no vote of this cluster. Never throws. */
export function readVote(frame: Uint8Array, cluster: Digest): SealedVote | undefined {
  // A vote is short enough that its length takes one byte.
  const end = 2 + (frame[1] ?? 0);
  if (frame[0] !== signedTag || end > 129 || frame.length !== end + 66) return undefined;
  if (frame[end] !== signatureTag || frame[end + 1] !== 64) return undefined;
  return readKind(frame, end, cluster, "appendEntriesResponse") ?? readKind(frame, end, cluster, "commitVote");
}

function readKind(
  frame: Uint8Array,
  end: number,
  cluster: Digest,
  $case: PointVoteBody["$case"],
): SealedVote | undefined {
  const start = endOfPrefix(frame, 2, $case, cluster);
  if (start < 0) return undefined;
  const cursor: Cursor = { data: frame, at: start };
  const signer = readNumber(cursor, signerTag, end, 0xffff_ffff);
  const { at } = cursor;
  if (frame[at] !== bodyTags[$case] || frame[at + 1] !== 1 || frame[at + 2] !== end - at - 3) return undefined;
  cursor.at += 3;
  const term = readNumber(cursor, termTag, end, Number.MAX_SAFE_INTEGER);
  const node = readNumber(cursor, nodeTag, end, 0xffff_ffff);
  const index = readNumber(cursor, indexTag, end, Number.MAX_SAFE_INTEGER);
  if (signer < 0 || node !== signer || term < 1 || index < 0) return undefined;
  const hashStart = cursor.at + 2;
  if (end - hashStart !== 32 || frame[hashStart - 2] !== hashTag || frame[hashStart - 1] !== 32) return undefined;
  const hash = frame.subarray(hashStart, end) as Digest;
  return {
    signed: frame.subarray(2, end),
    signature: frame.subarray(end + 2) as Signature,
    signer,
    body: { $case, value: { term: term as Term, node: node as NodeId, index: index as LogIndex, hash } },
  };
}
