/**
 * Commit certificates that wait to share the sync of a later write: no message of this node depends on them, and other
 * nodes have them too. Of certificates that are close together, only the newest is written. The reader serves only what is on the disk, so
 * a certificate does not wait while a client waits for it.
 *
 * Gain: with one client, a simulated node syncs twice for a command instead of three times. Test:
 * test/actors/consensus.test.ts
 */
import type { Effect } from "../consensus/protocol.ts";

type LogWrite = Extract<Effect, { kind: "write" }>;

export type HeldWrites = {
  writes: LogWrite[];
  /** How long the oldest of them has waited. */
  ticks: number;
  /** Index of the last commit certificate that was released. */
  commitIndex: number;
  /** The highest index that a client of the reader has waited for. No certificate is held back until one covers it. */
  awaitedIndex: number;
};

/** The most ticks that a write waits. */
const heldTicksMax = 5;
/** A certificate alone lets this many ticks pass before it takes part in another write. */
const aloneTicksMin = 2;
/** The log keeps a certificate at least this often, since nodes that catch up get chunks that end in one. */
const entriesApartMax = 256;

export function createHeldWrites(): HeldWrites {
  return { writes: [], ticks: 0, commitIndex: 0, awaitedIndex: 0 };
}

/** Holds a write back if it may wait; returns false if it may not. */
export function hold(held: HeldWrites, effect: LogWrite): boolean {
  if (held.awaitedIndex > held.commitIndex || !isOnlyCommit(effect)) return false;
  if ((effect.write.commit?.index ?? 0) <= held.commitIndex + entriesApartMax) held.writes = [];
  held.writes.push(effect);
  return true;
}

/** Returns a write that may not wait, after the held writes that have to come before it or should share its sync. */
export function releaseWith(held: HeldWrites, effect: LogWrite): readonly LogWrite[] {
  const { commit } = effect.write;
  if (commit === undefined && held.ticks < aloneTicksMin) return [effect];
  const writes = [...releaseAll(held), effect];
  held.commitIndex = commit?.index ?? held.commitIndex;
  return writes;
}

export function releaseAll(held: HeldWrites): readonly LogWrite[] {
  const { writes } = held;
  held.commitIndex = writes.at(-1)?.write.commit?.index ?? held.commitIndex;
  held.writes = [];
  held.ticks = 0;
  return writes;
}

/** A client of the reader waits for the entry at `index`: returns the writes that must not wait any longer. */
export function releaseAwaited(held: HeldWrites, index: number): readonly LogWrite[] {
  held.awaitedIndex = Math.max(held.awaitedIndex, index);
  return index > held.commitIndex ? releaseAll(held) : [];
}

/** A tick has passed: returns the writes that have waited long enough. */
export function releaseLate(held: HeldWrites): readonly LogWrite[] {
  return held.writes.length > 0 && ++held.ticks >= heldTicksMax ? releaseAll(held) : [];
}

function isOnlyCommit({ write, release }: LogWrite): boolean {
  return release.length === 0 && write.commit !== undefined && Object.keys(write).length === 1;
}
