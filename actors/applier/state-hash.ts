/**
 * Hashes of the state at a given log index, for operators who compare nodes. The state is frozen at that index and
 * encoded between commands. Checkpoints go first, since other nodes wait for them.
 */
import type { LogIndex } from "../../wire/types.ts";
import type { Sink } from "./checkpoints.ts";
import type { FrozenStateMachine } from "./snapshot.ts";

export type StateHashes = {
  /** Requested indexes that are not applied yet, ascending. */
  wanted: readonly LogIndex[];
  /** The lowest of them; 0 if there is none. */
  next: LogIndex;
  /** A hash was requested for an index that has passed: it is made at the next possible one. */
  overdue: boolean;
  underWay:
    | { readonly index: LogIndex; readonly pieces: FrozenStateMachine["pieces"]; readonly sink: Sink }
    | undefined;
};

export function createStateHashes(): StateHashes {
  return { wanted: [], next: 0 as LogIndex, overdue: false, underWay: undefined };
}

/** Requests the hash at index `at`, or at a later one if that has passed. */
export function wantHash(hashes: StateHashes, at: LogIndex, applied: LogIndex): void {
  if (at <= applied) hashes.overdue ||= hashes.underWay === undefined || hashes.underWay.index < at;
  else
    setWanted(
      hashes,
      [...new Set([...hashes.wanted, at])].sort((a, b) => a - b),
    );
}

export function beginHash(hashes: StateHashes, index: LogIndex, machine: FrozenStateMachine, sink: Sink): void {
  dropWanted(hashes, index);
  hashes.underWay = { index, pieces: machine.pieces, sink };
}

/** Forgets the requests up to this index. */
export function dropWanted(hashes: StateHashes, index: LogIndex): void {
  setWanted(
    hashes,
    hashes.wanted.filter((at) => at > index),
  );
  hashes.overdue = false;
}

/** Ends the hash in progress, since the state machine is about to be frozen for another purpose. */
export function interruptHash(hashes: StateHashes): void {
  hashes.overdue ||= hashes.underWay !== undefined;
  hashes.underWay = undefined;
}

export function hashPiece(hashes: StateHashes): void {
  if (hashes.underWay === undefined) return;
  const { pieces, sink } = hashes.underWay;
  const { done, value } = pieces.next();
  if (done !== true) {
    sink.write(value);
    return;
  }
  hashes.underWay = undefined;
  sink.end(new Uint8Array(0));
}

function setWanted(hashes: StateHashes, wanted: readonly LogIndex[]): void {
  hashes.wanted = wanted;
  hashes.next = wanted[0] ?? (0 as LogIndex);
}
