/** Reads the head of a frame: enough to check its signature, at a cost that does not depend on the frame's size. */
import { signatureTag, signedTag, signerTag } from "./command-tags.ts";
import { domainOf } from "./domain.ts";
import { type Cursor, enterBytes, readNumber } from "./fields.ts";
import { clusterTag, domainTag } from "./signed-prefix.ts";
import { type BodyCase, type Digest, type Signature, textOfBytes } from "./types.ts";

/** The bytes are views of the frame. */
export type Head = {
  /** By the domain tag; `open` refuses a body of another kind. */
  readonly kind: BodyCase;
  /** The id of the cluster or of a configuration. */
  readonly id: Digest;
  readonly signer: number;
  readonly signed: Uint8Array;
  readonly signature: Signature;
};

const kindByDomain = new Map(Object.entries(domainOf).map(([kind, domain]) => [domain, kind as BodyCase]));
const domainBytesMax = Math.max(...Object.values(domainOf).map(({ length }) => length));

/** Undefined if the frame does not begin like a message. Never throws. */
export function readHead(frame: Uint8Array): Head | undefined {
  const envelope: Cursor = { data: frame, at: 0 };
  const signed = readBytes(envelope, signedTag);
  const signature = readBytes(envelope, signatureTag);
  if (signed === undefined || signature?.length !== 64) return undefined;
  const fields: Cursor = { data: signed, at: 0 };
  const domain = readBytes(fields, domainTag);
  const id = readBytes(fields, clusterTag);
  const signer = readNumber(fields, signerTag, signed.length, 0xffff_ffff);
  if (domain === undefined || domain.length > domainBytesMax || id?.length !== 32 || signer < 0) return undefined;
  const kind = kindByDomain.get(textOfBytes(domain));
  return kind && { kind, id: id as Digest, signer, signed, signature: signature as Signature };
}

function readBytes(cursor: Cursor, tag: number): Uint8Array | undefined {
  const end = enterBytes(cursor, tag, cursor.data.length);
  if (end < 0) return undefined;
  const bytes = cursor.data.subarray(cursor.at, end);
  cursor.at = end;
  return bytes;
}
