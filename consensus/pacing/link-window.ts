/**
 * Limits a leader's uncommitted bytes, and a follower's relayed ones, to what the links have lately carried in a part of an election
 * timeout. On a narrow link, more would take longer than the followers wait. Source: docs/internals/batching.md, Narrow links.
 */
import type { LogIndex } from "../../wire/types.ts";
import type { State } from "../state.ts";
import { bytesOf, lastIndex, slice } from "../tail.ts";

/** Three copies take 0.15 s at 10 Mbit/s. */
const windowBytesMin: number = 64 * 1024;
/**
 * Committed bytes fade within this part of the shortest election timeout. The last batch may overshoot the window, so a round can take
 * twice as long. A full link loses packets, and TCP needs the rest of the timeout to repeat them: with 1/2, terms fail on links of
 * 10 Mbit/s. A smaller part gains no rate there, and would starve longer rounds.
 */
const fadePart: number = 1 / 4;

/** How many copies of a large batch a leader's link carries. Whole AEs take many times the bytes of parts. */
export type Copies = {
  /** For the next batch. */
  next: number;
  /** For each uncommitted batch, by its last index. */
  readonly inFlight: Map<LogIndex, number>;
  /** The average over the bytes that were committed lately. */
  carried: number;
};

/** Entries of earlier terms go whole. */
export function createCopies({ validators }: State): Copies {
  return { next: validators.length - 1, inFlight: new Map(), carried: validators.length - 1 };
}

/**
 * A leader that has to send more copies than lately has a smaller window, by that factor. The factor leaves no trace in `carriedBytes`,
 * since a faulty follower can make the copies rise and fall with every batch.
 */
export function windowBytes({ carriedBytes, role }: State): number {
  const isNarrowed = role.kind === "leader" && role.copies.next > role.copies.carried;
  const share = isNarrowed ? role.copies.carried / role.copies.next : 1;
  return Math.max(windowBytesMin, carriedBytes * share);
}

/**
 * To be called at each tick. Time with little under way says nothing about the links. Relays count too: a follower that gets batches late
 * commits each at once, so its log is hardly ever open.
 */
export function fadeCarried(state: State): void {
  const { pool, config } = state;
  if (unreplicatedBytes(state) + pool.relayedBytes < windowBytesMin / 4) return;
  state.carriedBytes *= Math.max(0, 1 - 1 / (fadePart * config.electionTimeoutTicksMin));
}

/** A quorum has the entries up to the lock, so they wait for processors and disks, and no longer in links. */
function unreplicatedBytes({ tail, lock, term }: State): number {
  if (lock?.term !== term || lock.index <= tail.base) return tail.bytes;
  return bytesOf(slice(tail, (lock.index + 1) as LogIndex, lastIndex(tail)));
}

/** `bytes` have just left the uncommitted log. */
export function addCarried(state: State, bytes: number): void {
  const { tail, config, role } = state;
  const isBusy = tail.bytes + bytes >= windowBytesMin / 4;
  if (role.kind === "leader") commitCopies(role.copies, tail.base, isBusy ? bytes / (state.carriedBytes + bytes) : 0);
  if (!isBusy) return;
  state.carriedBytes = Math.min(state.carriedBytes + bytes, 2 * config.windowBatches * config.batchBytesMax);
}

/** The batches up to `index` are committed, and have this weight in the average. */
function commitCopies(copies: Copies, index: LogIndex, weight: number): void {
  let fewest = Number.POSITIVE_INFINITY;
  for (const [end, count] of copies.inFlight) {
    if (end > index) break;
    fewest = Math.min(fewest, count);
    copies.inFlight.delete(end);
  }
  if (Number.isFinite(fewest)) copies.carried += weight * (fewest - copies.carried);
}
