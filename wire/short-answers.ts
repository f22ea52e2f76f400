/**
 * Short answers: results without rows and events, for a client that asks for them. Nodes still keep and hash the whole outcome.
 *
 *   Result { request, index 0, outcome = u48 index || short outcome }     big-endian
 *
 * A client that has not asked takes such a row for the refusal of another command, and ignores it. So nobody can make a short result pass
 * for a whole one. Source: docs/reference/wire-format.md, Short answers.
 *
 * Gain: the links carry about half of the bytes. Test: test/client/short-answers.test.ts
 */

import { tagAt, tagIn } from "./answer-trailer.ts";
import { type Claim, claimIn, type ReadAnswer, voidClaim } from "./claim.ts";
import { type Cursor, enterBytes, putVarint, readNumber, readVarint, varintBytes } from "./fields.ts";
import { indexTag, outcomeTag, requestTag, resultsTag } from "./response-tags.ts";
import { putResult } from "./results.ts";
import { slabPiece } from "./slab.ts";
import type { Digest, LogIndex, NodeId, RequestId } from "./types.ts";

export const answerLengths = ["whole", "short"] as const;
export type AnswerLength = (typeof answerLengths)[number];

const highestHelloIds = { short: 0x8fff_ffff, whole: 0x87ff_ffff } as const;
/** As long as a tag, so that `tagAt` reads it. */
const indexBytes = 6;
const lineFeed = 0x0a;
const gasEnding = [..." gas"].map((character) => character.charCodeAt(0));
const forWord = [..." for "].map((character) => character.charCodeAt(0));

/** A client chooses by a further HELLO, which names this id instead of the node's. */
export function helloIdOfLength(length: AnswerLength, node: NodeId): NodeId {
  return (highestHelloIds[length] - node) as NodeId;
}

/** Undefined for any other HELLO. */
export function lengthOfHello(id: NodeId, self: NodeId): AnswerLength | undefined {
  return answerLengths.find((length) => helloIdOfLength(length, self) === id);
}

/**
 * A successful outcome (state-machine/outcome-bytes.ts) without its rows and events. Returns any other bytes as they are, and so does a
 * second call.
 */
export function shortOutcome(outcome: Uint8Array): Uint8Array {
  return shortened(outcome, 0) ?? outcome;
}

/** The short outcome after `room` free bytes, in a slab; undefined unless both together take fewer bytes than the outcome. */
function shortened(outcome: Uint8Array, room: number): Uint8Array | undefined {
  if (outcome[0] !== 1) return undefined;
  const cursor: Cursor = { data: outcome, at: 1 };
  const length = readVarint(cursor, outcome.length, outcome.length);
  if (length < 0 || cursor.at + length >= outcome.length) return undefined;
  const text = withoutEvents(outcome.subarray(cursor.at, cursor.at + length));
  // The last byte is the count of rows.
  const bytes = room + 1 + varintBytes(text.length) + text.length + 1;
  if (bytes >= outcome.length) return undefined;
  const short = slabPiece(bytes);
  short[room] = 1;
  short.set(text, putVarint(short, room + 1, text.length));
  return short;
}

/** A call's first line ends with "for N gas", and each further line is an event. The demo's texts stay whole. */
function withoutEvents(text: Uint8Array): Uint8Array {
  const end = text.indexOf(lineFeed);
  if (end < 0 || !endsWith(text, end, gasEnding)) return text;
  let digits = end - gasEnding.length;
  while ((text[digits - 1] ?? 0) >= 0x30 && (text[digits - 1] ?? 0) <= 0x39) digits--;
  return endsWith(text, digits, forWord) ? text.subarray(0, end) : text;
}

function endsWith(text: Uint8Array, end: number, ending: readonly number[]): boolean {
  return ending.every((byte, i) => text[end - ending.length + i] === byte);
}

/** The results that `putResult` wrote, with each one in its short form if that takes fewer bytes. */
export function shortResults(results: Uint8Array): Uint8Array {
  const into = slabPiece(results.length);
  const cursor: Cursor = { data: results, at: 0 };
  let at = 0;
  while (cursor.at < results.length) {
    const start = cursor.at;
    const end = enterBytes(cursor, resultsTag, results.length);
    if (end < 0) throw new Error("assert: the applier's results are well-formed");
    const request = readNumber(cursor, requestTag, end, Number.MAX_SAFE_INTEGER) as RequestId;
    const index = readNumber(cursor, indexTag, end, Number.MAX_SAFE_INTEGER);
    const outcome = results.subarray(enterBytes(cursor, outcomeTag, end) < 0 ? end : cursor.at, end);
    const short = index === 0 ? undefined : shortened(outcome, indexBytes);
    if (short !== undefined) at = putResult(into, at, request, 0 as LogIndex, withIndex(index, short));
    else {
      into.set(results.subarray(start, end), at);
      at += end - start;
    }
    cursor.at = end;
  }
  return into.subarray(0, at);
}

function withIndex(index: number, bytes: Uint8Array): Uint8Array {
  // A byte keeps the lowest eight bits of what is stored in it.
  for (let at = indexBytes - 1, rest = index; at >= 0; at--, rest = Math.floor(rest / 256)) bytes[at] = rest;
  return bytes;
}

/** Like `claimIn`, for a command whose sender wants a short result. Whole results are shortened, so that they agree with short ones. */
export function shortClaimIn(answer: ReadAnswer, row: number, leaf: Digest): Claim | undefined {
  const claim = claimIn(answer, row, leaf);
  if (claim !== undefined) return claim.index === 0 ? claim : { ...claim, outcome: shortOutcome(claim.outcome) };
  const { reader, frame, trailer } = answer;
  const bytes = frame.subarray(reader.outcomeStarts[row], reader.outcomeEnds[row]);
  const index = tagAt(bytes, 0) as LogIndex;
  // A refusal begins with the leaf hash of its command, and so with that command's tag.
  if (trailer === undefined || bytes.length <= indexBytes || index === 0 || index === tagIn(trailer, row))
    return undefined;
  if (tagIn(trailer, row) !== tagAt(leaf, 0)) return voidClaim(leaf);
  return { index, outcome: bytes.subarray(indexBytes), refusal: undefined };
}
