/** Measures for how long this gateway's commands wait while it sees no commit. This needs no node's status. */
import { countWait, createStallWatch, type Observation, stalledMsOf } from "../cluster/status/stall.ts";
import { electionTimeoutMsDefault } from "../config/settings/node-keys.ts";

export type OwnStall = Disposable & {
  /** Undefined until the wait is a stall. */
  readonly stalledMs: () => number | undefined;
};

const tickMs = 1000;

/** A gateway does not know the validators' timeouts. It assumes the defaults, multiplied by `timeoutScale`. */
export function watchOwnStall(observe: () => Observation, timeoutScale = 1): OwnStall {
  const watch = createStallWatch();
  const timer = setInterval(() => countWait(watch, observe(), 1, performance.now()), tickMs).unref();
  const timeoutTicks = (timeoutScale * electionTimeoutMsDefault[1]) / tickMs;
  return {
    stalledMs: () => stalledMsOf(watch, tickMs, timeoutTicks),
    [Symbol.dispose]: () => clearInterval(timer),
  };
}
