/**
 * Hints: bytes that follow an envelope as a field that is not signed, and help to check signatures. Only members that ask for them get them.
 *
 * In an AE they are the x-coordinate of R for each command, which the leader computed when it checked the command's signature. With them
 * a follower checks at less cost, and no verdict depends on them. In a CMDR they are a path (answer-tree.ts),
 * and in a PART the part itself (parts.ts).
 * Source: docs/reference/wire-format.md, Hints.
 */
import { hintsTag, signatureTag, signedTag } from "./command-tags.ts";
import { bytesFieldBytes, type Cursor, enterBytes, putBytes } from "./fields.ts";

/** Bytes of the hint for one command. */
export const hintBytes = 32;

/** The frame of a message with hints. It begins with the frame without them. */
export function withHints(frame: Uint8Array, hints: Uint8Array): Uint8Array {
  const whole = new Uint8Array(frame.length + bytesFieldBytes(hints));
  whole.set(frame);
  putBytes(whole, frame.length, hintsTag, hints);
  return whole;
}

/** Splits a frame into its envelope and its hints, which are undefined if there are none or anything is malformed. */
export function splitHints(frame: Uint8Array): { readonly envelope: Uint8Array; readonly hints?: Uint8Array } {
  const cursor: Cursor = { data: frame, at: 0 };
  for (const tag of [signedTag, signatureTag]) {
    const end = enterBytes(cursor, tag, frame.length);
    if (end < 0) return { envelope: frame };
    cursor.at = end;
  }
  if (cursor.at === frame.length) return { envelope: frame };
  const envelope = frame.subarray(0, cursor.at);
  const end = enterBytes(cursor, hintsTag, frame.length);
  if (end !== frame.length) return { envelope: frame };
  return { envelope, hints: frame.subarray(cursor.at) };
}
