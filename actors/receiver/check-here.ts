/**
 * Which signatures the receiver checks on its own thread. The verifier pool checks all others, many in one batch.
 *
 * - The first message of a connection, and a greeting: they show which member the connection belongs to.
 * - The own signature of a large message (receiver/gate.ts), or of one with commands of several clients. It is cut into
 *   parts, and a forged one must not cost the verification of all its commands.
 * - A few votes while no others are at the verifier: passing them there and back takes longer than the check.
 */

import { type Counters, tally } from "../mailbox.ts";
import { type Admitted, type CheckItem, senderCheck } from "./admission.ts";
import type { PeerLane } from "./peer-lane.ts";

/** The part of the receiver's state that a check on its thread needs. */
type Checker = {
  readonly io: { readonly checkHere: (check: CheckItem) => boolean };
  readonly counters: Counters;
};

export function checkHere({ io, counters }: Checker, check: CheckItem): boolean {
  tally(counters, "signatures checked");
  tally(counters, "signatures checked here");
  return io.checkHere(check);
}

/** True if the sender's signature is valid; checks it now unless that was done. */
export function isSenderValid(checker: Checker, admitted: Admitted): boolean {
  if (admitted.isSigned) return true;
  const check = senderCheck(admitted);
  return check !== undefined && checkHere(checker, check);
}

/** True if all waiting votes are checked on this thread: they have at most `checksHereMax` signatures. */
export function areVotesCheckedHere({ frames, checks, running }: PeerLane, checksHereMax: number): boolean {
  return frames > 0 && running.length === 0 && checks <= checksHereMax;
}
