/**
 * Reads what a row of a node's answer says about one command, and decides whether that command may be signed again. The library, the
 * gateway and the SDK all use these two rules.
 *
 * Source: docs/internals/requests.md, Request ids.
 */
import { tagAt, tagIn } from "./answer-trailer.ts";
import { decodeRefusal, encodeRefusal, type Refusal } from "./refusal.ts";
import type { ResponseReader } from "./response-reader.ts";
import type { Digest, LogIndex } from "./types.ts";

/** A result, or with index 0 a refusal. */
export type Claim = { readonly index: LogIndex; readonly outcome: Uint8Array; readonly refusal: Refusal | undefined };

/** A frame that `reader` has just read, with its trailer if it has one. */
export type ReadAnswer = {
  readonly reader: ResponseReader;
  readonly frame: Uint8Array;
  readonly trailer: Uint8Array | undefined;
};

/**
 * The claim about the command with this leaf hash, in a row with that command's number. The result of another command proves that
 * the number is used, and so counts as the refusal `void`. The refusal of another command says nothing: undefined.
 */
export function claimIn({ reader, frame, trailer }: ReadAnswer, row: number, leaf: Digest): Claim | undefined {
  const index = (reader.indexes[row] ?? 0) as LogIndex;
  const outcome = frame.subarray(reader.outcomeStarts[row], reader.outcomeEnds[row]);
  if (index === 0) {
    const refusal = decodeRefusal(outcome, leaf);
    return refusal === undefined ? undefined : { index, outcome, refusal };
  }
  if (trailer === undefined || tagIn(trailer, row) === tagAt(leaf, 0)) return { index, outcome, refusal: undefined };
  return voidClaim(leaf);
}

/** The claim that another command has used this one's number. */
export function voidClaim(leaf: Digest): Claim {
  return { index: 0 as LogIndex, outcome: encodeRefusal(leaf, "void"), refusal: "void" };
}

/** Numbers that a command may lose to other programs before its caller gets an error. */
export const lostNumbersMax = 20;

/** Whether a command gets a new number and signature, after f+1 validators agree on this refusal. `lost` counts its earlier numbers. */
export function maySignAgain(refusal: Refusal | undefined, lost: number): boolean {
  return refusal === "void" && lost < lostNumbersMax;
}
