/** Recognizes a latency that is only a lower bound, since commands had no answer when the wait ended. */
import { drainSeconds } from "./generator.ts";

/** An unanswered command counts with at least the last wait, which a histogram rounds down by up to a thousandth. */
const unansweredMsMin = 0.998 * 1000 * drainSeconds;

/** A percentile below the wait of every unanswered command is exact, however long those would have taken. */
export function isLowerBound(ms: number, unanswered: number): boolean {
  return unanswered > 0 && ms >= unansweredMsMin;
}
