/**
 * The outcome of a command that can no longer take effect, because its request number belongs to another command or is
 * below its client's window, or that is not accepted now. Such a result has no log index.
 *
 * Source: docs/reference/wire-format.md, CommandResponse.
 */
import { concatBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { type Digest, sameBytes } from "./types.ts";

/**
 * `void`: the command never took effect and never will. `old`: it will not take effect, but may have long ago.
 * `readOnly`: the cluster accepts no commands now; the same command may be sent again later.
 */
export type Refusal = "void" | "old" | "readOnly";

/** Follows the leaf hash in an outcome that is not `void`. */
const marks: ReadonlyMap<number, Refusal> = new Map([
  [1, "old"],
  [2, "readOnly"],
]);

/** Where the reason begins in a `readOnly` outcome; it goes to the end, in UTF-8. */
export const reasonStart = 33;
/** In UTF-16 units: a longer one is cut off. */
const reasonMax = 200;

/** The outcome for the command with this leaf hash. `reason` says why the cluster is read-only. */
export function encodeRefusal(leaf: Digest, refusal: Refusal, reason = ""): Uint8Array {
  const mark = [...marks].find(([, one]) => one === refusal)?.[0];
  if (mark === undefined) return leaf;
  return concatBytes(leaf, Uint8Array.of(mark), utf8ToBytes(refusal === "readOnly" ? reason.slice(0, reasonMax) : ""));
}

/** Undefined if the outcome is not a refusal of this command. */
export function decodeRefusal(outcome: Uint8Array, leaf: Digest): Refusal | undefined {
  if (!sameBytes(outcome.subarray(0, leaf.length), leaf)) return undefined;
  if (outcome.length === leaf.length) return "void";
  const refusal = marks.get(outcome[leaf.length] ?? 0);
  return refusal === "readOnly" || outcome.length === reasonStart ? refusal : undefined;
}
