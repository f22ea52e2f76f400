/**
 * The one way from the log to the applier, for entries of any source. While the applier has room, committed entries go to it from
 * memory. Otherwise they stay in the store, and are read again when it has room. So a node can fetch and vote far ahead of its
 * state machine, and its memory does not depend on the distance.
 *
 * Rule  entries never take both ways at once, since the applier could get them out of order
 */
import { lastOf, type Segment } from "../../wire/entries.ts";
import type { LogIndex } from "../../wire/types.ts";
import type { Effect } from "../protocol.ts";
import { bytesOf } from "../tail.ts";

type Stretch = { readonly first: LogIndex; end: LogIndex; bytes: number };

export type ApplierGate = {
  /** The applier gets no more while it has this many bytes of commands. */
  readonly bytesMax: number;
  /** Entries that the applier has got and not reported as applied, and the sum of their bytes. */
  passed: Stretch[];
  passedBytes: number;
  /** True if those came from the store. */
  isFromStore: boolean;
  /** Later entries, which are only in the store. */
  readonly stored: Stretch[];
};

/** Enough that the applier never waits in a flood: it is several times what a leader has uncommitted. */
export const applierBytesMax: number = 32 * 1024 * 1024;
/** The store is read in so many parts of `bytesMax`, and the applier reports after each. */
const parts = 16;
/** More work than this, in microseconds, comes from the store too: in small slices, between which the applier answers its host. */
const wholeWorkMax = 2_000_000;

export function createApplierGate(bytesMax: number = applierBytesMax): ApplierGate {
  return { bytesMax, passed: [], passedBytes: 0, isFromStore: false, stored: [] };
}

/** Passes on entries that were just committed, now or later. With `wantsReport`, an `applied` event follows them. */
export function passCommitted(
  gate: ApplierGate,
  segments: readonly Segment[],
  { work, wantsReport }: { readonly work: number; readonly wantsReport: boolean },
): Effect[] {
  const [first, last] = [segments[0], segments.at(-1)];
  if (first === undefined || last === undefined) return [];
  const { stored, bytesMax } = gate;
  const stretch = { first: first.first, end: lastOf(last), bytes: bytesOf(segments) };
  const isOpen = stored.length === 0 && !gate.isFromStore;
  if (isOpen && gate.passedBytes < bytesMax && work <= wholeWorkMax) {
    pass(gate, stretch);
    const tell = wantsReport || gate.passedBytes >= bytesMax / parts;
    return [tell ? { kind: "apply", segments, tell } : { kind: "apply", segments }];
  }
  const newest = stored.at(-1);
  if (newest === undefined || newest.bytes >= bytesMax / parts) stored.push(stretch);
  else Object.assign(newest, { end: stretch.end, bytes: newest.bytes + stretch.bytes });
  // The store has to wait for a report on the entries from memory.
  return isOpen && gate.passed.length > 0 ? [{ kind: "apply", segments: [], tell: true }] : passStored(gate);
}

/** The applier has applied all entries up to `index`. */
export function passMore(gate: ApplierGate, index: LogIndex): Effect[] {
  gate.passed = gate.passed.filter(({ end }) => end > index);
  gate.passedBytes = gate.passed.reduce((sum, { bytes }) => sum + bytes, 0);
  if (gate.passed.length === 0) gate.isFromStore = false;
  return passStored(gate);
}

function passStored(gate: ApplierGate): Effect[] {
  const effects: Effect[] = [];
  while (gate.passed.length === 0 || (gate.isFromStore && gate.passedBytes < gate.bytesMax)) {
    const stretch = gate.stored.shift();
    if (stretch === undefined) break;
    gate.isFromStore = true;
    pass(gate, stretch);
    effects.push({ kind: "applyStored", first: stretch.first, last: stretch.end });
  }
  return effects;
}

function pass(gate: ApplierGate, stretch: Stretch): void {
  gate.passed.push(stretch);
  gate.passedBytes += stretch.bytes;
}
