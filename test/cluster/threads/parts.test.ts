/** Small parts of a node's threads. */
import test from "ava";
import type { Post } from "../../../actors/mailbox.ts";
import { createHistogram, durationsOf, observe } from "../../../cluster/status/histogram.ts";
import { createCommitTimes, watchCommits } from "../../../cluster/threads/consensus/commit-times.ts";
import { clearQueue, createQueueTimes, watchQueue } from "../../../cluster/threads/queue-times.ts";

// Only where a segment ends is looked at.
const segment = (first: number, count: number) => ({ first, entries: { count } });
const append = (first: number, count: number) =>
  ({ to: "log", mail: { kind: "write", write: { append: segment(first, count) }, release: [] } }) as unknown as Post;
const commit = (first: number, count: number) =>
  ({ to: "receiver", mail: { kind: "committedUpTo", index: first + count - 1 } }) as unknown as Post;

test("an entry counts once, when it is committed; a displaced one never", (t) => {
  const times = createCommitTimes();
  watchCommits(times, [append(1, 5), append(6, 5)], 0);
  watchCommits(times, [commit(1, 5)], 2);
  t.is(times.histogram.sum, 0.002);
  // Another leader's entries take the place of the second write's.
  watchCommits(times, [append(6, 2)], 100);
  watchCommits(times, [commit(6, 2)], 101);
  t.is(times.histogram.sum, 0.003);
  t.deepEqual(times.open, []);
});

test("each command counts with its own wait in a queue", (t) => {
  const times = createQueueTimes();
  const watch = (ms: number, arrived: number, waiting: number) =>
    watchQueue(times, arrived, waiting, { now: () => ms });
  const counted = () => [
    times.histogram.counts.reduce((sum, count) => sum + count),
    Math.round(1000 * times.histogram.sum),
  ];
  watch(0, 1, 0);
  t.deepEqual(counted(), [1, 0], "one that leaves at once");
  watch(10, 3, 3);
  watch(12, 2, 5);
  watch(20, 0, 1);
  t.deepEqual(counted(), [5, 3 * 10 + 8]);
  // Two commands return to the queue.
  watch(21, 0, 3);
  watch(22, 0, 0);
  t.deepEqual(counted(), [8, 38 + 10 + 2 * 1]);
  watch(30, 4, 4);
  clearQueue(times);
  watchQueue(times, 0, 0, { now: () => t.fail("nothing has changed") });
  t.deepEqual([counted(), times.groups], [[8, 50], []]);
});

test("a duration counts in the first class that holds it, and none is lost", (t) => {
  const histogram = createHistogram(0.001, 3);
  for (const ms of [0, 1, 1.5, 2, 4, 4.1, 9000]) observe(histogram, ms);
  const { bounds, counts, sum } = durationsOf(histogram);
  t.deepEqual(
    [bounds, counts],
    [
      [0.001, 0.002, 0.004],
      [2, 2, 1, 2],
    ],
  );
  t.is(Number(sum.toFixed(6)), 9.0126);
});
