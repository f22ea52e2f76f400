/** Encodes the applier's state between commands, for checkpoints and for operators who request its hash. */

import type { Digest, LogIndex } from "../../wire/types.ts";
import type { State } from "./applier-state.ts";
import { beginCheckpoint, compareWithAgreed, encodePiece } from "./checkpoints.ts";
import { compareStates } from "./disagreement.ts";
import { reportsOf } from "./reported-states.ts";
import { freezeSnapshot } from "./snapshot.ts";
import { beginHash, dropWanted, hashPiece, interruptHash, wantHash } from "./state-hash.ts";

export function startCheckpoint(
  { io, clients, results, checkpoints, hashes, tree }: State,
  index: LogIndex,
  logHash: Digest,
): void {
  interruptHash(hashes);
  checkpoints.isBounded = io.machine.boundsStorage?.() ?? false;
  // `logHash` may be a view of a large piece of the log.
  const moment = { index, logHash: logHash.slice() as Digest, clients, results, tree, machine: io.machine.freeze() };
  beginCheckpoint(checkpoints, index, freezeSnapshot(moment), io.checkpoint(index));
}

/** During a checkpoint the hash has to wait: the state machine can be frozen only once. */
export function startHash({ io, checkpoints, hashes, appliedIndex }: State): void {
  if (checkpoints.underWay !== undefined) {
    wantHash(hashes, appliedIndex, appliedIndex);
    return;
  }
  try {
    beginHash(hashes, appliedIndex, io.machine.freeze(), io.hashState(appliedIndex));
  } catch (error) {
    if (io.hashFailed === undefined) throw error;
    dropWanted(hashes, appliedIndex);
    io.hashFailed(appliedIndex, error);
  }
}

/** Keeps encoding from delaying commands. Times are in milliseconds. */
export type Pace = {
  /** When an entry was last applied. */
  appliedAt: number;
  /** Until then, nothing is encoded. */
  restUntil: number;
};

export function createPace(): Pace {
  return { appliedAt: Number.NEGATIVE_INFINITY, restUntil: 0 };
}

/** The most milliseconds and pieces in a slice, since commands come first. */
const sliceMs = 1;
const slicePieces = 16;
/**
 * While commands arrive, encoding and hashing rest this many times as long as they have worked. All nodes of a machine make a
 * checkpoint at the same time, and would otherwise keep its processors busy.
 */
const restFactor = 4;
const restMsMax = 25;
/** Commands arrive if an entry was applied this recently. On a saturated machine, batches are hundreds of milliseconds apart. */
const recentMs = 500;
/** Time to wait for the disk before looking again. */
const busyMs = 10;

/** Milliseconds until there is something to encode; undefined if nothing is in progress. */
export function encodeWait({ io, checkpoints, hashes, pace }: State): number | undefined {
  const { underWay } = checkpoints;
  if (underWay === undefined && hashes.underWay === undefined && !hashes.overdue) return undefined;
  return underWay?.sink.isBusy() === true ? busyMs : Math.max(0, pace.restUntil - io.now());
}

/** Encodes the next slice of a checkpoint or of a requested hash. */
export function encode(state: State): void {
  const { io, pace } = state;
  const startedAt = io.now();
  if (startedAt < pace.restUntil) return;
  let endedAt = startedAt;
  for (let pieces = 0; pieces < slicePieces && endedAt < startedAt + sliceMs; pieces++) {
    if (!encodeNext(state)) break;
    endedAt = io.now();
  }
  pace.restUntil = endedAt + restMs(pace, endedAt - startedAt, endedAt);
}

/** The pause after a slice of work on a checkpoint, which ends now. */
export function restMs({ appliedAt }: Pace, workedMs: number, now: number): number {
  return now < appliedAt + recentMs ? Math.min(restFactor * workedMs, restMsMax) : 0;
}

/** Returns false if there is nothing to do now. */
function encodeNext(state: State): boolean {
  const { checkpoints, hashes } = state;
  const { underWay } = checkpoints;
  if (underWay !== undefined) {
    if (underWay.sink.isBusy()) return false;
    encodePiece(checkpoints);
  } else if (hashes.underWay !== undefined) hashPiece(hashes);
  else if (hashes.overdue) startHash(state);
  else return false;
  return true;
}

/** Compares this node's last checkpoints with the one that validators agree on. */
export function compare(state: State): void {
  const { checkpoints, reports, io } = state;
  compareStates(state);
  const judged = compareWithAgreed(checkpoints, io.machine.agreed());
  if (judged.kind === "other") io.diverged(judged.index, judged.isNewest, judged.hashes);
  if (judged.kind === "same" && judged.isNewest) io.agreed(judged.own.index, reportsOf(reports, judged.own));
}
