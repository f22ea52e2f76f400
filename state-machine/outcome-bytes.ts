/**
 * The encoding of outcomes. They travel in signed responses, and a client accepts an outcome when f+1 nodes send equal bytes.
 *
 *   count 0 or 1 (ok) || text || count of changes || changes: text key, side before, side after
 *   side = count 0 (null), or count 1 and a text
 */
import {
  createSink,
  createSource,
  fail,
  faultAtEnd,
  putCount,
  putText,
  roomForCount,
  type Source,
  skipText,
  takeCount,
  takeText,
  writeAscii,
  writtenInPlace,
} from "./canonical-bytes.ts";
import { compareCodePoints } from "./code-points.ts";
import type { Change, Outcome } from "./outcome.ts";

/** The outcome's bytes, in memory of their own. Equal outcomes have equal bytes. */
export function encodeOutcome(outcome: Outcome): Uint8Array {
  return encodeOutcomeInPlace(outcome).slice();
}

/** The same without a copy: the bytes are valid until the next call. */
export function encodeOutcomeInPlace(outcome: Outcome): Uint8Array {
  const sink = createSink();
  // Most outcomes are ASCII: one call of the platform then writes all their texts, and only the counts are left.
  const put = writeAscii(sink, textsOf(outcome)) ? skipText : putText;
  putCount(sink, outcome.ok ? 1 : 0);
  put(sink, outcome.text);
  putCount(sink, outcome.diff.length);
  for (const { key, before, after } of outcome.diff) {
    put(sink, key);
    putCount(sink, before === null ? 0 : 1);
    if (before !== null) put(sink, before);
    putCount(sink, after === null ? 0 : 1);
    if (after !== null) put(sink, after);
  }
  return writtenInPlace(sink);
}

/** All texts in the places that they have if they are ASCII, with spaces for flags and counts. */
function textsOf({ text, diff }: Outcome): string {
  let all = sideOf(text) + roomForCount(diff.length);
  for (const { key, before, after } of diff) all += roomForCount(key.length) + key + sideOf(before) + sideOf(after);
  return all;
}

function sideOf(text: string | null): string {
  return text === null ? " " : roomForCount(text.length, 1) + text;
}

export type DecodedOutcome =
  { readonly ok: true; readonly outcome: Outcome } | { readonly ok: false; readonly reason: string };

/** Total: reads what `encodeOutcome` wrote, and refuses any other bytes with a reason. Keeps no reference to `bytes`. */
export function decodeOutcome(bytes: Uint8Array): DecodedOutcome {
  const source = createSource(bytes);
  const outcome = takeOutcome(source);
  if (!outcome.ok && outcome.diff.length > 0) fail(source, "a failed command with changes");
  for (const [i, { key, before, after }] of outcome.diff.entries()) {
    const previous = outcome.diff[i - 1];
    if (previous !== undefined && compareCodePoints(previous.key, key) >= 0) fail(source, "keys out of order");
    if (before === after) fail(source, "a change that changes nothing");
  }
  const reason = faultAtEnd(source);
  return reason === null ? { ok: true, outcome } : { ok: false, reason };
}

/** Reads the parts of an outcome, without checking that they make sense together. */
export function takeOutcome(source: Source): Outcome {
  const ok = takeFlag(source);
  const text = takeText(source);
  const count = takeCount(source);
  const diff: Change[] = [];
  for (let i = 0; i < count && source.fault === null; i++)
    diff.push({ key: takeText(source), before: takeSide(source), after: takeSide(source) });
  return { ok, text, diff };
}

/** Whether the bytes of an outcome report success; reads only the first one. */
export function saysOk(bytes: Uint8Array): boolean {
  return bytes[0] === 1;
}

function takeSide(source: Source): string | null {
  return takeFlag(source) ? takeText(source) : null;
}

function takeFlag(source: Source): boolean {
  const flag = takeCount(source);
  if (flag > 1) fail(source, "a flag that is neither 0 nor 1");
  return flag === 1;
}
