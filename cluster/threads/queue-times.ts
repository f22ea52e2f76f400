/** Measures how long commands wait in a queue, from its length alone. It assumes that they leave in the order of their arrival. */
import { performance } from "node:perf_hooks";
import { createHistogram, type Histogram, observe } from "../status/histogram.ts";

export type QueueTimes = {
  /** Counts each command. */
  readonly histogram: Histogram;
  /** The waiting commands in groups that arrived together, oldest first. */
  readonly groups: { count: number; readonly at: number }[];
  waiting: number;
};

export function createQueueTimes(): QueueTimes {
  return { histogram: createHistogram(0.000125, 18), groups: [], waiting: 0 };
}

/** `arrived` commands have entered since the last call, and `waiting` are left. Reads the clock only if something has changed. */
export function watchQueue(
  times: QueueTimes,
  arrived: number,
  waiting: number,
  clock: { now(): number } = performance,
): void {
  if (arrived === 0 && waiting === times.waiting) return;
  const now = clock.now();
  const { groups } = times;
  // Commands also return to a queue, as when a leader drops entries.
  const entered = Math.max(arrived, waiting - times.waiting);
  if (entered > 0) groups.push({ count: entered, at: now });
  let leaving = times.waiting + entered - waiting;
  times.waiting = waiting;
  let emptied = 0;
  for (let group = groups[0]; leaving > 0 && group !== undefined; group = groups[emptied]) {
    const count = Math.min(leaving, group.count);
    observe(times.histogram, now - group.at, count);
    leaving -= count;
    group.count -= count;
    if (group.count === 0) emptied++;
  }
  if (emptied > 0) groups.splice(0, emptied);
}

/** Forgets the waiting commands without counting them. */
export function clearQueue(times: QueueTimes): void {
  if (times.waiting === 0) return;
  times.groups.length = 0;
  times.waiting = 0;
}
