/**
 * The one function by which tests wait:
 *
 *     const status = await eventually("the node's status", () => cluster.status(0));
 *
 * It has no deadline, since any deadline is too short on some machine. If the wait never ends, the runner ends the
 * file at its limit and quotes `what` (together/watch-run.ts).
 */
import { recordWait } from "./together/waits.ts";

/** A test may replace the timers later, to own the clock of the code that it tests. */
const { setTimeout, setInterval, clearInterval } = globalThis;

/** Most waits end before they are first recorded. */
const recordEveryMs = 1000;

type Answer<T> = T | undefined | false;

/** Asks until the answer is neither undefined nor false. If `what` is a function, it can add the latest findings. */
export async function eventually<T>(
  what: string | (() => string),
  ask: () => Answer<T> | Promise<Answer<T>>,
): Promise<T> {
  const wait = recordWait();
  const recording = setInterval(() => wait.goesOn(typeof what === "string" ? what : what()), recordEveryMs).unref();
  try {
    // A status costs a node some milliseconds, so long waits ask less often.
    for (let pauseMs = 5; ; pauseMs = Math.min(1.25 * pauseMs, 500)) {
      const answer = await ask();
      if (answer !== undefined && answer !== false) return answer;
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  } finally {
    clearInterval(recording);
    wait.ends();
  }
}
