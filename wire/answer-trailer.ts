/**
 * The last row of a node's answer. Programs that share a key may use one request number for different commands, so the trailer says
 * which command each result belongs to. It also names the node's leader.
 *
 *   Result { request 0, index 0, outcome = u32 (leader + 1, or 0 if there is none) || a tag for each row before }     big-endian
 *   tag = the first 6 bytes of the command's leaf hash
 *
 * No command has the number 0. Answers in stored receipts from before version 0.4 lack this row.
 * Source: docs/reference/wire-format.md, CommandResponse.
 *
 * It is a row and not a field, since released clients refuse unknown fields but ignore results for unused numbers. Six
 * bytes suffice, because the key's own holders make the commands, so a tag only has to withstand accidents.
 */
import type { ResponseReader } from "./response-reader.ts";
import type { NodeId } from "./types.ts";

const leaderBytes = 4;
const tagBytes = 6;

/** The tag of the command whose leaf hash begins at `at`. */
export function tagAt(leaves: Uint8Array, at: number): number {
  return numberAt(leaves, at, tagBytes);
}

/** The trailer's outcome. */
export function encodeTrailer(leader: NodeId | undefined, tags: readonly number[]): Uint8Array {
  const bytes = new Uint8Array(leaderBytes + tags.length * tagBytes);
  putNumber(bytes, 0, leaderBytes, leader === undefined ? 0 : leader + 1);
  for (let row = 0; row < tags.length; row++) putNumber(bytes, leaderBytes + row * tagBytes, tagBytes, tags[row] ?? 0);
  return bytes;
}

/** The trailer's outcome in a frame that `reader` has just read; undefined if the frame has no trailer. */
export function trailerOf(reader: ResponseReader, frame: Uint8Array): Uint8Array | undefined {
  const last = reader.count - 1;
  const trailer = frame.subarray(reader.outcomeStarts[last], reader.outcomeEnds[last]);
  return reader.requests[last] === 0 && trailer.length === leaderBytes + last * tagBytes ? trailer : undefined;
}

export function leaderIn(trailer: Uint8Array): NodeId | undefined {
  const number = numberAt(trailer, 0, leaderBytes);
  return number === 0 ? undefined : ((number - 1) as NodeId);
}

export function tagIn(trailer: Uint8Array, row: number): number {
  return numberAt(trailer, leaderBytes + row * tagBytes, tagBytes);
}

function numberAt(bytes: Uint8Array, start: number, length: number): number {
  let value = 0;
  for (let at = start; at < start + length; at++) value = value * 256 + (bytes[at] ?? 0);
  return value;
}

function putNumber(bytes: Uint8Array, start: number, length: number, value: number): void {
  // A byte keeps the lowest eight bits of what is stored in it.
  for (let at = start + length - 1, rest = value; at >= start; at--, rest = Math.floor(rest / 256)) bytes[at] = rest;
}
