import { setImmediate as nextTurn } from "node:timers/promises";
import type { Stages } from "../hopper/core/stages.ts";
import { applyMs } from "./limits.ts";

/** The items one by one. Every few milliseconds, the gateway's other requests have their turn. */
export async function* inSlices<T>(items: Iterable<T>): AsyncGenerator<T, void, undefined> {
  let until = performance.now() + applyMs;
  for (const item of items) {
    yield item;
    if (performance.now() < until) continue;
    await nextTurn();
    until = performance.now() + applyMs;
  }
}

/** The same for work that never waits, without a promise for each item. */
export async function eachInSlices<T>(items: Iterable<T>, act: (item: T) => void): Promise<void> {
  let until = performance.now() + applyMs;
  for (const item of items) {
    act(item);
    if (performance.now() < until) continue;
    await nextTurn();
    until = performance.now() + applyMs;
  }
}

/** The result of the steps, which run in the same slices. */
export async function runInSlices<T>(steps: Stages<T>): Promise<T> {
  for (let until = performance.now() + applyMs; ;) {
    const step = steps.next();
    if (step.done) return step.value;
    if (performance.now() < until) continue;
    await nextTurn();
    until = performance.now() + applyMs;
  }
}
