import { setImmediate as nextTurn } from "node:timers/promises";
import { applyMs } from "./limits.ts";

/** The items one by one. Every few milliseconds, the gateway's other requests have their turn. */
export async function* inSlices<T>(items: Iterable<T>): AsyncGenerator<T, void, undefined> {
  let until = performance.now() + applyMs;
  for (const item of items) {
    if (performance.now() >= until) {
      await nextTurn();
      until = performance.now() + applyMs;
    }
    yield item;
  }
}
