/**
 * Reads answers to clients in place: finds the offsets of their results without creating objects. Every validator
 * answers every command, and f+1 answers are enough, so of most results a client needs only the request number.
 *
 * Accepts every CommandResponse with results that `open` accepts, and nothing else. Source: docs/reference/wire-format.md.
 */
import { signatureTag, signedTag, signerTag } from "./command-tags.ts";
import { type Cursor, enterBytes, readNumber } from "./fields.ts";
import { commandsPerMessageMax, frameBytesMax } from "./limits.ts";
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
import type { Digest } from "./types.ts";

/** The result of the last `read` that returned true. Offsets count from the start of the bytes given to `read`. */
export type ResponseReader = {
  /** Reads a frame; false if it is no answer with results. Never throws. */
  read(frame: Uint8Array): boolean;
  node: number;
  client: number;
  leading: boolean;
  /** Range of the bytes that the node signed, and the start of its 64-byte signature. */
  signedStart: number;
  signedEnd: number;
  signatureStart: number;
  /** Columns of the results, with `count` rows. */
  count: number;
  readonly requests: number[];
  readonly indexes: number[];
  readonly outcomeStarts: number[];
  readonly outcomeEnds: number[];
};

const uint32Max = 0xffff_ffff;

export function createResponseReader(cluster: Digest): ResponseReader {
  const prefix = signedPrefix("commandResponse", cluster);
  const cursor: Cursor = { data: prefix, at: 0 };

  function read(frame: Uint8Array): boolean {
    const end = frame.length;
    if (end > frameBytesMax) return false;
    cursor.data = frame;
    cursor.at = 0;
    const signedEnd = enterBytes(cursor, signedTag, end);
    if (signedEnd < 0 || end - signedEnd !== 66) return false;
    if (frame[signedEnd] !== signatureTag || frame[signedEnd + 1] !== 64) return false;
    reader.signedStart = cursor.at;
    reader.signedEnd = signedEnd;
    reader.signatureStart = signedEnd + 2;
    if (signedEnd - cursor.at < prefix.length) return false;
    for (let i = 0; i < prefix.length; i++) if (frame[cursor.at + i] !== prefix[i]) return false;
    cursor.at += prefix.length;
    const signer = readNumber(cursor, signerTag, signedEnd, uint32Max);
    if (signer < 0 || enterBytes(cursor, responseTag, signedEnd) !== signedEnd) return false;
    return readBody(reader, cursor, signedEnd) && reader.node === signer;
  }

  const reader: ResponseReader = {
    read,
    node: 0,
    client: 0,
    leading: false,
    signedStart: 0,
    signedEnd: 0,
    signatureStart: 0,
    count: 0,
    requests: [],
    indexes: [],
    outcomeStarts: [],
    outcomeEnds: [],
  };
  return reader;
}

function readBody(reader: ResponseReader, cursor: Cursor, end: number): boolean {
  reader.node = readNumber(cursor, nodeTag, end, uint32Max);
  reader.client = readNumber(cursor, clientTag, end, uint32Max);
  if (reader.node < 0 || reader.client < 0) return false;
  reader.count = 0;
  while (cursor.at < end && cursor.data[cursor.at] === resultsTag) {
    const resultEnd = enterBytes(cursor, resultsTag, end);
    if (resultEnd < 0 || reader.count === commandsPerMessageMax || !readResult(reader, cursor, resultEnd)) return false;
  }
  const leading = readNumber(cursor, leadingTag, end, 1);
  reader.leading = leading === 1;
  return leading >= 0 && cursor.at === end && reader.count > 0;
}

function readResult(reader: ResponseReader, cursor: Cursor, end: number): boolean {
  const request = readNumber(cursor, requestTag, end, Number.MAX_SAFE_INTEGER);
  const index = readNumber(cursor, indexTag, end, Number.MAX_SAFE_INTEGER);
  if (request < 0 || index < 0) return false;
  // An empty outcome is absent in canonical form.
  if (cursor.at < end && (enterBytes(cursor, outcomeTag, end) !== end || cursor.at === end)) return false;
  const row = reader.count++;
  reader.requests[row] = request;
  reader.indexes[row] = index;
  reader.outcomeStarts[row] = cursor.at;
  reader.outcomeEnds[row] = end;
  cursor.at = end;
  return true;
}
