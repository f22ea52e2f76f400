/**
 * Tells a leader whether whole copies of its batches would fill its link. Sockets cannot: the operating system takes megabytes at once.
 *
 * So the leader compares the two rounds of a batch. Both wait for the same distances, disks and processors, but only the first one waits
 * for the batch's bytes. Both end with a quorum, so f slow followers change neither. Source: docs/internals/consensus.md, Large batches
 * in parts.
 */
import type { LogIndex } from "../../wire/types.ts";
import type { Leader, State } from "../state.ts";
import { lastIndex } from "../tail.ts";
import { processorWorkOf } from "./command-cost.ts";
import { tickMsOf } from "./round-work.ts";

export type LinkLoad = {
  /** One batch is timed at a time, so that one pause spoils only one measurement. */
  timed: Timed | undefined;
  /** Rises with each batch that has found the link full, and falls with each other one. */
  score: number;
  isFull: boolean;
};

type Timed = {
  readonly end: LogIndex;
  readonly cutTick: number;
  replicatedTick: number | undefined;
  /** How many times as many bytes whole copies would have taken; 1 if the batch went whole. */
  readonly wholeFactor: number;
  /** The time that followers need to check this batch and those before it. */
  readonly checkMs: number;
};

/** The link counts as full from the first score on, until the score is 0. The wide gap keeps a leader from changing its mind often. */
const scoreOfFull = 3;
const scoreMax = 32;
/** With two batches in flight, commands gather for 40 ms by default. The link has time for them meanwhile. */
const linkMsMin = 50;

export function createLinkLoad(): LinkLoad {
  return { timed: undefined, score: 0, isFull: false };
}

/** To be called when the leader has appended a batch that is large enough for parts. */
export function timeLargeBatch({ tail, tick }: State, { linkLoad }: Leader, wholeFactor: number): void {
  const end = lastIndex(tail);
  const checkMs = processorWorkOf(end - tail.base, tail.bytes) / 1000;
  linkLoad.timed ??= { end, cutTick: tick, replicatedTick: undefined, wholeFactor, checkMs };
}

/** A quorum has acknowledged the log up to `index`. */
export function endFirstRound({ role, tick }: State, index: LogIndex): void {
  const timed = role.kind === "leader" ? role.linkLoad.timed : undefined;
  if (timed !== undefined && index >= timed.end) timed.replicatedTick ??= tick;
}

/** To be called after each commit. */
export function endSecondRound({ tail, tick, config }: State, { linkLoad }: Leader): void {
  const { timed } = linkLoad;
  if (timed === undefined || tail.base < timed.end) return;
  linkLoad.timed = undefined;
  const { cutTick, replicatedTick = tick, wholeFactor, checkMs } = timed;
  // The second round is one hop. The first has two, or three with parts, and ticks may overstate it by one.
  const hopMs = (tick - replicatedTick) * tickMsOf(config);
  const hops = wholeFactor > 1 ? 3 : 2;
  const linkMs = (replicatedTick - cutTick - 1) * tickMsOf(config) - hops * hopMs - checkMs;
  // The link stays busy only if the batches in flight take it longer than both rounds take without them.
  const wasFull = wholeFactor * linkMs > linkMsMin + 3 * hopMs;
  linkLoad.score = Math.min(scoreMax, Math.max(0, linkLoad.score + (wasFull ? 1 : -1)));
  linkLoad.isFull = linkLoad.score >= (linkLoad.isFull ? 1 : scoreOfFull);
}
