/**
 * Checks that untrusted bytes are in canonical form: fields in ascending order, shortest varints, no default values, no
 * unknown fields, no list longer than allowed. Such bytes decode to one message, and that message encodes to the same
 * bytes. So equal messages have equal bytes, and decoding never builds more than the limits allow.
 *
 * The check is one pass that allocates nothing. Decoding and encoding again would show the same without a table of
 * fields, but takes five times as long as checking the signature.
 *
 * Why Protobuf: other languages need no hand-written codec, and libraries of CBOR and MessagePack differ in what they
 * accept. The table of fields follows juno.proto by hand. Since unknown fields are refused, a new field needs a new
 * version of the format, unless it goes only to peers that have asked for it.
 */
import { certificateBytesMax, commandsPerMessageMax, proofsPerMessageMax, validatorsMax } from "./limits.ts";

/** All fields have the same properties in the same order, since V8 reads such objects fastest. */
type Field = (
  | { readonly type: "uint32" | "uint64" | "bool" | "text" | "bytes"; readonly shape: undefined }
  | { readonly type: "message"; readonly shape: Shape }
) & {
  /** The most items of a list; undefined for a field that occurs once. */
  readonly countMax: number | undefined;
  readonly bytesMax: number;
};

/** A message's fields by number, as in juno.proto. Fields with a `countMax` are lists. */
type Shape = {
  readonly fields: readonly (Field | undefined)[];
  /** At most one field from this number on may be present: protobuf's oneof. */
  readonly oneofFrom: number;
};

const unlimited = Number.POSITIVE_INFINITY;

function field(type: Exclude<Field["type"], "message">, countMax?: number): Field {
  return { type, shape: undefined, countMax, bytesMax: unlimited };
}

function message(shape: Shape, countMax?: number, bytesMax = unlimited): Field {
  return { type: "message", shape, countMax, bytesMax };
}

const uint32 = field("uint32");
const uint64 = field("uint64");
const bool = field("bool");
const bytes = field("bytes");

/** A message whose fields are numbered from 1. */
function shape(...fields: Field[]): Shape {
  return { fields: [undefined, ...fields], oneofFrom: Number.POSITIVE_INFINITY };
}

const certificateField = (inner: Shape): Field => message(inner, undefined, certificateBytesMax);

const point = shape(uint64, uint64, bytes);
const endorsements = message(shape(uint32, bytes), validatorsMax);
const certificate = certificateField(shape(uint64, uint64, bytes, endorsements));
const timeoutCertificate = certificateField(shape(uint64, endorsements));
const electionProof = certificateField(shape(uint64, uint32, message(point), endorsements));
const entries = message(shape(uint64, bytes), commandsPerMessageMax);
const commands = field("bytes", commandsPerMessageMax);
const results = message(shape(uint64, uint64, bytes), commandsPerMessageMax);
const configurationProofs = message(shape(bytes, message(shape(uint64, bytes)), certificate), proofsPerMessageMax);
const vote = shape(uint64, uint32, uint64, bytes);
const termProofs = [timeoutCertificate, electionProof, certificate, certificate];
const ping = shape(uint64, uint32, uint32, bool, bool, bool, ...termProofs);

/** The shape of `Envelope`. */
export const envelopeShape: Shape = shape(bytes, bytes);

/** The shape of `Signed`. */
export const signedShape: Shape = {
  oneofFrom: 10,
  fields: Object.assign([undefined, field("text"), bytes, uint32], {
    10: message(shape(uint32, uint64, bytes)), // Command
    11: message(shape(uint32, commands)), // CommandBatch
    12: message(shape(uint32, uint32)), // Hello
    13: message(shape(uint32, uint32, results, bool)), // CommandResponse
    14: message(shape(uint32, commands)), // Relay
    15: message(shape(uint32, uint64, uint64, bytes)), // Query
    16: message(shape(uint32, uint32, uint64, uint64, bytes)), // QueryResponse
    17: message(shape(uint32, uint32, uint64)), // ConfigurationRequest
    18: message(shape(uint32, uint64, configurationProofs, uint64, uint64, field("text"), uint32)), // ConfigurationResponse
    20: message(shape(uint64, uint32, uint64, bytes, entries, bytes, electionProof)), // AppendEntries
    21: message(vote), // AppendEntriesResponse
    22: message(shape(uint64, uint32, uint64, bytes, uint64)), // Nack
    23: message(vote), // CommitVote
    24: message(shape(uint64, uint32)), // Timeout
    25: message(shape(uint64, uint32, certificate, timeoutCertificate)), // RequestVote
    26: message(shape(uint64, uint32, uint32, message(point), bool, certificate)), // RequestVoteResponse
    27: message(shape(uint32, uint64, message(point))), // SyncRequest
    28: message({ ...shape(uint32, uint64, bytes, entries, certificate, certificate), oneofFrom: 5 }), // SyncResponse
    29: message(shape(uint32, uint32, uint64, uint32)), // SnapshotRequest
    30: message(shape(uint32, uint64, uint32, bytes)), // SnapshotResponse
    31: message(shape(uint32, uint32, uint64, uint32)), // LogRequest
    32: message(shape(uint32, uint64, bytes, entries, certificate, uint64)), // LogResponse
    33: message({ ...ping, oneofFrom: 7 }), // Ping
    34: message(shape(uint64, uint32, uint64, uint32, bytes, bytes)), // Part
  }),
};

/** True if the bytes are the canonical form of a message of this shape. Never throws. */
export function isCanonical(data: Uint8Array, ofShape: Shape): boolean {
  return scan(data, 0, data.length, ofShape);
}

function scan(data: Uint8Array, start: number, end: number, ofShape: Shape): boolean {
  let at = start;
  let previous = 0;
  let count = 0;
  while (at < end) {
    const tagEnd = varintEnd(data, at, end, 5);
    if (tagEnd < 0) return false;
    const tag = smallVarint(data, at, tagEnd);
    at = tagEnd;
    const number = Math.floor(tag / 8);
    const wireType = tag % 8;
    const field = ofShape.fields[number];
    if (field === undefined || number < previous) return false;
    if (previous >= ofShape.oneofFrom && number !== previous) return false;
    const { countMax } = field;
    if (number === previous) {
      if (countMax === undefined) return false;
      count++;
    } else count = 1;
    if (countMax !== undefined && count > countMax) return false;
    previous = number;
    if (field.type === "uint32" || field.type === "uint64" || field.type === "bool") {
      if (wireType !== 0) return false;
      const valueEnd = varintEnd(data, at, end, field.type === "uint64" ? 8 : 5);
      if (valueEnd < 0 || !scalarFits(data, at, valueEnd, field.type)) return false;
      at = valueEnd;
      continue;
    }
    if (wireType !== 2) return false;
    const lengthEnd = varintEnd(data, at, end, 4);
    if (lengthEnd < 0) return false;
    const length = smallVarint(data, at, lengthEnd);
    at = lengthEnd;
    if (length > end - at) return false;
    if (field.shape !== undefined) {
      if (length > field.bytesMax) return false;
      if (!scan(data, at, at + length, field.shape)) return false;
    } else if (length === 0 && countMax === undefined)
      return false; // an empty field is a default value
    else if (field.type === "text" && !isAscii(data, at, at + length)) return false;
    at += length;
  }
  return true;
}

/** Other texts do not occur, and UTF-8 that is not valid would decode to another text. */
function isAscii(data: Uint8Array, start: number, end: number): boolean {
  for (let i = start; i < end; i++) if ((data[i] ?? 0) >= 0x80) return false;
  return true;
}

/** The end of a varint of at most `bytesMax` bytes in its shortest form, or -1. */
function varintEnd(data: Uint8Array, at: number, end: number, bytesMax: number): number {
  for (let i = at; i < end && i < at + bytesMax; i++) {
    const byte = data[i] ?? 0;
    if (byte >= 0x80) continue;
    return byte === 0 && i > at ? -1 : i + 1;
  }
  return -1;
}

function smallVarint(data: Uint8Array, at: number, end: number): number {
  let value = 0;
  for (let i = end - 1; i >= at; i--) value = value * 128 + ((data[i] ?? 0) & 0x7f);
  return value;
}

/**
 * True for a value that is not the default and fits the type. 64-bit numbers stay below 2^53, which every language
 * holds exactly.
 */
function scalarFits(data: Uint8Array, at: number, end: number, type: "uint32" | "uint64" | "bool"): boolean {
  const value = smallVarint(data, at, end);
  if (value === 0) return false;
  if (type === "bool") return value === 1;
  return value <= (type === "uint32" ? 0xffff_ffff : Number.MAX_SAFE_INTEGER);
}
