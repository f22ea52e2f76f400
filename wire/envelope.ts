/**
 * The signed envelope. Encodes messages, and turns untrusted bytes into a message whose form, domain, cluster and
 * sender are checked, but not yet its signature. Malformed input is reported as a value, never thrown.
 *
 * The signer, the message's type and the cluster are part of the signed bytes. Source: docs/reference/wire-format.md.
 */

import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { envelopeShape, isCanonical, signedShape } from "./canonical.ts";
import { type Carried, findCarried, nothingCarried } from "./carried.ts";
import { hintsTag, signatureTag, signedTag } from "./command-tags.ts";
import { domainOf, isOfConfiguration } from "./domain.ts";
import { bytesFieldBytes, putBytes, putVarint, varintBytes } from "./fields.ts";
import * as proto from "./gen/juno.ts";
import { frameBytesMax } from "./limits.ts";
import { flawOf, type List } from "./message-flaw.ts";
import { slabPiece } from "./slab.ts";
import type { Body, Checked, Digest, Signature } from "./types.ts";
import { sameBytes } from "./types.ts";
import { encodeVote, isPointVote, readVote } from "./vote-codec.ts";

/** A well-formed message whose signature is still to be checked. */
export type Opened = {
  /** The signed bytes; a view of the frame. */
  readonly signed: Uint8Array;
  readonly signature: Signature;
  /** The id inside the signed bytes: a client's id in messages that clients sign, else a node's. */
  readonly signer: number;
  readonly body: Body;
};

/** Used again, since growing a new writer's buffer takes longer than writing a short message. */
let idleWriter: BinaryWriter | undefined;
/** A writer that has grown beyond this is not kept. */
const idleWriterBytesMax = 64 * 1024;

/** The canonical bytes that are signed for a message. */
export function encodeSigned(cluster: Digest, signer: number, body: Body): Uint8Array {
  if (isPointVote(body)) return encodeVote(cluster, signer, body);
  const writer = idleWriter ?? new BinaryWriter();
  // If encoding throws, the writer holds half a message.
  idleWriter = undefined;
  const signed = proto.Signed.encode({ domain: domainOf[body.$case], cluster, signer, body }, writer).finish();
  if (signed.length <= idleWriterBytesMax) idleWriter = writer;
  return signed;
}

/** The frame that holds signed bytes and their signature. */
export function encodeEnvelope(signed: Uint8Array, signature: Uint8Array, hints: Uint8Array = noHints): Uint8Array {
  const frame = new Uint8Array(bytesFieldBytes(signed) + bytesFieldBytes(signature) + bytesFieldBytes(hints));
  const end = putBytes(frame, putBytes(frame, 0, signedTag, signed), signatureTag, signature);
  putBytes(frame, end, hintsTag, hints);
  return frame;
}

/** A frame whose signed bytes are written in their place, which saves a copy of a long message. */
export type Unsealed = { readonly signed: Uint8Array; readonly memory: Uint8Array; readonly end: number };

const signatureFieldBytes = 2 + 64;

/** Cuts a frame from a slab, for so many signed bytes, a signature, and hints of up to `hintsBytesMax`. */
export function createUnsealed(signedBytes: number, hintsBytesMax: number): Unsealed {
  const start = 1 + varintBytes(signedBytes);
  const end = start + signedBytes;
  const memory = slabPiece(end + signatureFieldBytes + 1 + varintBytes(hintsBytesMax) + hintsBytesMax);
  memory[0] = signedTag;
  putVarint(memory, 1, signedBytes);
  return { signed: memory.subarray(start, end), memory, end };
}

/** The same frame as `encodeEnvelope` gives. */
export function sealInPlace({ memory, end }: Unsealed, signature: Uint8Array, hints: Uint8Array = noHints): Uint8Array {
  return memory.subarray(0, putBytes(memory, putBytes(memory, end, signatureTag, signature), hintsTag, hints));
}

const noHints = new Uint8Array(0);

const refuse = (reason: string): Checked<never> => ({ ok: false, reason });

/** The reason to refuse a message of another configuration: its sender may have entered the next one already. */
export const otherConfiguration = "another configuration";

/**
 * Opens one frame. Refuses oversized, malformed or non-canonical bytes, a domain tag that does not fit the message,
 * another cluster's id, and a signer that is not the sender named in the body. Reasons come from a fixed set, so they
 * can be counted. The views in the result share memory with `frame`.
 */
export function open(frame: Uint8Array, cluster: Digest, configuration: Digest = cluster): Checked<Opened> {
  const sealed = partsOf(frame);
  if (!sealed.ok) return sealed;
  const content = proto.Signed.decode(sealed.value.signed);
  const list = listOf(content.body as Body | undefined);
  return check(sealed.value, content, list, { cluster, configuration });
}

/** A message whose carried commands stay in the frame: the lists in its body are empty. */
type OpenedInPlace = { readonly opened: Opened; readonly carried: Carried };

/** Like `open`, with the same verdicts and reasons, but creates no object for each carried command. */
export function openInPlace(
  frame: Uint8Array,
  cluster: Digest,
  configuration: Digest = cluster,
): Checked<OpenedInPlace> {
  const vote = readVote(frame, configuration);
  if (vote !== undefined) return { ok: true, value: { opened: vote, carried: nothingCarried } };
  const sealed = partsOf(frame);
  if (!sealed.ok) return sealed;
  const { signed } = sealed.value;
  const carrier = findCarried(signed, signed.byteOffset - frame.byteOffset);
  const carried = carrier?.carried ?? nothingCarried;
  const outcome = check(sealed.value, carrier?.rest ?? proto.Signed.decode(signed), carried, {
    cluster,
    configuration,
  });
  return outcome.ok ? { ok: true, value: { opened: outcome.value, carried } } : outcome;
}

export const otherCluster = "another cluster";

type Ids = { readonly cluster: Digest; readonly configuration: Digest };

type Sealed = { readonly signed: Uint8Array; readonly signature: Signature };

function partsOf(frame: Uint8Array): Checked<Sealed> {
  if (frame.length > frameBytesMax) return refuse("frame too large");
  if (!isCanonical(frame, envelopeShape)) return refuse("malformed envelope");
  const { signed, signature } = proto.Envelope.decode(frame);
  if (signature.length !== 64) return refuse("signature is not 64 bytes");
  if (!isCanonical(signed, signedShape)) return refuse("malformed or non-canonical message");
  return { ok: true, value: { signed, signature: signature as Signature } };
}

function listOf(body: Body | undefined): List {
  switch (body?.$case) {
    case "commandBatch":
    case "relay":
      return { count: body.value.commands.length, terms: nothingCarried.terms };
    case "appendEntries":
    case "syncResponse":
    case "logResponse": {
      const { entries } = body.value;
      return { count: entries.length, terms: Float64Array.from(entries, ({ term }) => term) };
    }
    default:
      return nothingCarried;
  }
}

function check({ signed, signature }: Sealed, content: proto.Signed, list: List, ids: Ids): Checked<Opened> {
  if (content.body === undefined) return refuse("message without body");
  if (content.domain !== domainOf[content.body.$case]) return refuse("domain tag of another message");
  if (isOfConfiguration(content.body.$case) && content.cluster.length === 32) {
    if (!sameBytes(content.cluster, ids.configuration)) return refuse(otherConfiguration);
  } else if (!sameBytes(content.cluster, ids.cluster)) return refuse(otherCluster);
  // Only here do decoded values get their branded types; the checks below justify it.
  const body = content.body as Body;
  const flaw = flawOf(body, list, signed.length);
  if (flaw !== undefined) return refuse(flaw);
  if (content.signer !== senderOf(body)) return refuse("signer is not the sender named in the body");
  return { ok: true, value: { signed, signature, signer: content.signer, body } };
}

/** The id in the body that must equal the signer's. */
export function senderOf(body: Body): number {
  switch (body.$case) {
    case "command":
    case "commandBatch":
    case "hello":
    case "query":
    case "logRequest":
    case "configurationRequest":
    case "snapshotRequest":
      return body.value.client;
    case "appendEntries":
    case "part":
      return body.value.leader;
    case "requestVote":
      return body.value.candidate;
    case "requestVoteResponse":
      return body.value.voter;
    default:
      return body.value.node;
  }
}

/** Decodes a message; undefined unless the bytes are its canonical form. */
export function decode<T>(codec: proto.MessageFns<T>, bytes: Uint8Array): T | undefined {
  try {
    const message = codec.decode(bytes);
    return sameBytes(codec.encode(message).finish(), bytes) ? message : undefined;
  } catch {
    return undefined; // the protobuf runtime throws on malformed input
  }
}
