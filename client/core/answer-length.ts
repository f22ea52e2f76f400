/**
 * Decides whether the client asks for short answers. The wish holds for a whole connection, so it is made only while no command needs
 * its rows and events. If a node learns of its end too late, such a command ignores the short result, and is sent again.
 */
import type { AnswerLength } from "../../wire/short-answers.ts";
import type { Job } from "./command.ts";
import type { Pump } from "./pump.ts";

export type LengthWish = {
  /** What the nodes were asked for last; undefined if they never were. */
  asked: AnswerLength | undefined;
  isLastJobShort: boolean;
  /** When a command last needed a whole answer. */
  wholeAt: number;
};

/** The time without such a command before short answers are asked for, so that a mixed load does not send a HELLO with each command. */
export const calmMs = 1_000;

export function createLengthWish(): LengthWish {
  return { asked: undefined, isLastJobShort: false, wholeAt: Number.NEGATIVE_INFINITY };
}

export function addJob(wish: LengthWish, { isShort }: Job, now: number): void {
  wish.isLastJobShort = isShort;
  if (!isShort) wish.wholeAt = now;
}

/** True if the wish has changed, so that the nodes have to be told. To be called after `addJob`, and at each tick. */
export function updateWish(wish: LengthWish, pump: Pump, now: number): boolean {
  const isWanted = wish.isLastJobShort && now - wish.wholeAt >= calmMs;
  if (isWanted === (wish.asked === "short")) return false;
  if (isWanted && needsWhole(pump)) {
    wish.wholeAt = now;
    return false;
  }
  wish.asked = isWanted ? "short" : "whole";
  return true;
}

function needsWhole({ queue, numbered, blocked }: Pump): boolean {
  return (
    blocked.length > 0 ||
    queue.values().some(({ isShort }) => !isShort) ||
    numbered.values().some(({ job }) => !job.isShort)
  );
}
