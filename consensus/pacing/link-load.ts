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
  /** The last three second rounds. */
  hopsMs: readonly number[];
  /** Rises with each batch that has found the link full, and falls with each other one. */
  score: number;
  isFull: boolean;
};

type Timed = {
  readonly end: LogIndex;
  firstMs: number;
  /** Undefined during the first round. */
  secondMs: number | undefined;
  /** How many times as many bytes whole copies would have taken; 1 if the batch went whole. */
  readonly wholeFactor: number;
  /** The time that followers need to check this batch and those before it. */
  readonly checkMs: number;
};

/**
 * The link counts as full from `scoreOfFull` on, until the score is 0. A leader whose whole copies have filled it gets `scoreMax`, so it
 * does not try them again soon.
 */
const scoreOfFull = 3;
const scoreMax = 64;
/** With two batches in flight, commands gather for 40 ms by default. The link has time for them meanwhile. */
const linkMsMin = 50;

/** With so many validators, whole copies of even the smallest window can take a narrow link so long that the term fails. */
const cautiousFrom = 7;

/** A leader of many validators takes its link for full at first. If it is not, only a few batches take a further hop. */
export function createLinkLoad({ validators }: State): LinkLoad {
  const isFull = validators.length >= cautiousFrom;
  return { timed: undefined, hopsMs: [], score: isFull ? scoreOfFull : 0, isFull };
}

/** To be called when the leader has appended a batch that is large enough for parts. */
export function timeLargeBatch({ tail }: State, { linkLoad }: Leader, wholeFactor: number): void {
  const end = lastIndex(tail);
  const checkMs = processorWorkOf(end - tail.base, tail.bytes) / 1000;
  linkLoad.timed ??= { end, firstMs: 0, secondMs: undefined, wholeFactor, checkMs };
}

/**
 * To be called at each tick. While a tick is late, nobody knows whether the batch waits for the link or for processors. So that time
 * counts only in favour of the present choice.
 */
export function passRoundTime({ role, config }: State, lag: number): void {
  if (role.kind !== "leader" || role.linkLoad.timed === undefined) return;
  const { timed, isFull } = role.linkLoad;
  const ms = (isFull ? 1 + lag : 1) * tickMsOf(config);
  if (timed.secondMs === undefined) timed.firstMs += ms;
  else timed.secondMs += ms;
}

/** A quorum has acknowledged the log up to `index`. */
export function endFirstRound({ role }: State, index: LogIndex): void {
  const timed = role.kind === "leader" ? role.linkLoad.timed : undefined;
  if (timed !== undefined && index >= timed.end) timed.secondMs ??= 0;
}

/** To be called after each commit. */
export function endSecondRound({ tail, config }: State, { linkLoad }: Leader): void {
  const { timed } = linkLoad;
  if (timed === undefined || tail.base < timed.end) return;
  linkLoad.timed = undefined;
  const { firstMs, secondMs = 0, wholeFactor, checkMs } = timed;
  linkLoad.hopsMs = [...linkLoad.hopsMs, secondMs].slice(-3);
  // The second round is one hop. The first has two, or three with parts, and ticks may overstate it by one.
  const hopMs = medianOf(linkLoad.hopsMs);
  const linkMs = firstMs - tickMsOf(config) - (wholeFactor > 1 ? 3 : 2) * hopMs - checkMs;
  // The link stays busy only if the batches in flight take it longer than both rounds take without them.
  addScore(linkLoad, wholeFactor * linkMs > linkMsMin + 3 * hopMs ? 1 : -1);
}

function addScore(linkLoad: LinkLoad, points: number): void {
  const score = Math.min(scoreMax, Math.max(0, linkLoad.score + points));
  const becomesFull = !linkLoad.isFull && score >= scoreOfFull;
  linkLoad.score = becomesFull ? scoreMax : score;
  linkLoad.isFull = becomesFull || (linkLoad.isFull && score > 0);
}

function medianOf(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[(values.length - 1) >> 1] ?? 0;
}
