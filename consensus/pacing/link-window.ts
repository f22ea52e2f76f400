/**
 * Limits a leader's uncommitted bytes, and a follower's relayed ones, to what the links have lately carried in half an election timeout.
 * On a narrow link, more would take longer than the followers wait. Source: docs/internals/batching.md, Narrow links.
 */
import type { LogIndex } from "../../wire/types.ts";
import type { State } from "../state.ts";
import { bytesOf, lastIndex, slice } from "../tail.ts";

/** Three copies take 0.15 s at 10 Mbit/s. */
const windowBytesMin: number = 64 * 1024;

export function windowBytes({ carriedBytes }: State): number {
  return Math.max(windowBytesMin, carriedBytes);
}

/**
 * To be called at each tick. Time with little under way says nothing about the links. Relays count too: a follower that gets batches late
 * commits each at once, so its log is hardly ever open.
 */
export function fadeCarried(state: State): void {
  const { pool, config } = state;
  if (unreplicatedBytes(state) + pool.relayedBytes < windowBytesMin / 4) return;
  state.carriedBytes *= Math.max(0, 1 - 2 / config.electionTimeoutTicksMin);
}

/** A quorum has the entries up to the lock, so they wait for processors and disks, and no longer in links. */
function unreplicatedBytes({ tail, lock, term }: State): number {
  if (lock?.term !== term || lock.index <= tail.base) return tail.bytes;
  return bytesOf(slice(tail, (lock.index + 1) as LogIndex, lastIndex(tail)));
}

/** `bytes` have just left the uncommitted log. */
export function addCarried(state: State, bytes: number): void {
  const { tail, config } = state;
  if (tail.bytes + bytes < windowBytesMin / 4) return;
  state.carriedBytes = Math.min(state.carriedBytes + bytes, 2 * config.windowBatches * config.batchBytesMax);
}
