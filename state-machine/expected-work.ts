/**
 * The price of a command: a bound of its work for the state machine, which follows from its bytes and its gas. Followers accept only
 * a fixed sum of it, and leaders use it to share time among clients. It has no influence on outcomes.
 *
 * The unit is a microsecond of processor time for a command that uses all it may in the usual way, measured on one machine of 2026.
 * The slowest ways take up to `slowestFactor` times as long.
 */
import { limits } from "../hopper/ir/cost-table.ts";

export const slowestFactor = 10;

const work = {
  /** A text, or anything that is refused at once. */
  least: 10,
  /** For reading a text, or the arguments of a call. */
  byte: 0.1,
  observeAccounts: 2000,
  /** Ten million gas take 50 ms in a plain loop. */
  gas: 0.005,
  /** Even a short source can use up the checker's budget. */
  publish: 150_000,
  sourceByte: 3,
  policy: 1000,
  /** For each byte of keys and signatures: a pair has 100 bytes and takes one check. */
  signatureByte: 1,
} as const;

/** The first byte of `ObserveAccounts`, and the position and value of the letter that tells it from `ObserveAccount`. */
const observe = { first: 0x4f, letters: 15, last: 0x73 } as const;

/** CBOR heads and tags of contract commands: see contract-command.ts. */
const publishOrPolicy = 0x83;
const signed = 0x85;
const call = 0x86;
const publishTag = 0;

/** An application's commands are priced by their size alone, even if they look like those of contracts. */
export function expectedWorkIn(cluster: { readonly application?: unknown }): typeof expectedWork {
  return cluster.application === undefined ? expectedWork : (_, start, end) => work.least + work.byte * (end - start);
}

/** The payload is [start, end) of `data`. Total, for any bytes. */
export function expectedWork(data: Uint8Array, start: number, end: number): number {
  switch (data[start]) {
    case publishOrPolicy:
      return data[start + 1] === publishTag
        ? work.publish + work.sourceByte * (end - start)
        : work.policy + work.byte * (end - start);
    case signed:
      return workOfSigned(data, start, end);
    case call:
      return (
        work.least + work.byte * (end - start) + work.gas * Math.min(gasOf({ data, at: start + 2, end }), limits.gas)
      );
    default:
      return workOfText(data, start, end);
  }
}

function workOfText(data: Uint8Array, start: number, end: number): number {
  let at = start;
  while (at < end && (data[at] ?? 0) <= 0x20) at++;
  const isObserve = data[at] === observe.first && data[at + observe.letters - 1] === observe.last;
  return work.least + work.byte * (end - start) + (isObserve ? work.observeAccounts : 0);
}

/** [3, command, until, keys, signatures], where the command is a byte string. */
function workOfSigned(data: Uint8Array, start: number, end: number): number {
  const cursor = { data, at: start + 2, end };
  const length = argumentOf(cursor);
  const innerEnd = Math.min(cursor.at + length, end);
  // A signed command never contains another one.
  const inner = data[cursor.at] === signed ? 0 : expectedWork(data, cursor.at, innerEnd);
  return inner + work.signatureByte * (end - innerEnd);
}

type Cursor = { readonly data: Uint8Array; at: number; readonly end: number };

/** [1, module, command, [argument], gas, ...]; the cursor is in front of the module. */
function gasOf(cursor: Cursor): number {
  skipString(cursor);
  skipString(cursor);
  for (let left = argumentOf(cursor); left > 0 && cursor.at < cursor.end; left--) skipString(cursor);
  return argumentOf(cursor);
}

function skipString(cursor: Cursor): void {
  const length = argumentOf(cursor);
  cursor.at += length;
}

/** The number in a CBOR head: a value, a length or a count. Bytes past the end read as 0. */
function argumentOf(cursor: Cursor): number {
  const { data, end } = cursor;
  const low = (data[cursor.at++] ?? 0) & 0x1f;
  if (low < 24) return low;
  let value = 0;
  for (let left = 2 ** (low - 24); left > 0 && low < 28; left--) {
    value = value * 256 + (cursor.at < end ? (data[cursor.at] ?? 0) : 0);
    cursor.at++;
  }
  return value;
}
