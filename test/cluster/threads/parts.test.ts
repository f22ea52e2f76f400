/** Small parts of a node's threads. */
import test from "ava";
import type { ActorName, Post } from "../../../actors/mailbox.ts";
import { setUpNode } from "../../../cluster/node/node-setup.ts";
import { initCluster } from "../../../cluster/ops/init/init-cluster.ts";
import { createHistogram, durationsOf, observe } from "../../../cluster/status/histogram.ts";
import type { NodeSetup } from "../../../cluster/threads/boot.ts";
import { createCommitTimes, watchCommits } from "../../../cluster/threads/commit-times.ts";
import { type Crew, startCrew } from "../../../cluster/threads/crew.ts";
import { clearQueue, createQueueTimes, watchQueue } from "../../../cluster/threads/queue-times.ts";
import { readNodeConfig } from "../../../config/node-config.ts";
import type { LogIndex } from "../../../wire/types.ts";
import { temporaryFolder } from "../temporary-folder.ts";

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

async function setupIn(dir: string): Promise<NodeSetup> {
  const made = await initCluster({ dir, nodes: 1, clients: 1, basePort: 0, threads: 1 });
  if (!made.ok) throw new Error(made.reason);
  const config = readNodeConfig(made.value.nodes[0]?.config ?? "", {}, {});
  if (!config.ok) throw new Error(config.reason);
  const setup = setUpNode(config.value);
  if (!setup.ok) throw new Error(setup.reason);
  return { ...setup.value, layout: "packed" };
}

type Case = {
  readonly reason: string;
  /** Comes before its time, so the actor throws. */
  readonly call: (controls: Crew["controls"]) => Promise<unknown>;
  readonly actor: ActorName;
  readonly layout: NodeSetup["layout"];
};

const cases: readonly Case[] = [
  {
    reason: "log: replay before the store is open",
    call: ({ log }) => log.replay(1 as LogIndex, 1 as LogIndex),
    actor: "log",
    layout: "packed",
  },
  {
    reason: "the node is still starting",
    call: ({ applier }) => applier.begin(),
    actor: "applier",
    layout: "single",
  },
];

for (const { reason, call, actor, layout } of cases) {
  test(`an actor that throws inside a call ends its node, though nobody waits for the answer: ${actor}`, async (t) => {
    const crew = startCrew({ ...(await setupIn(temporaryFolder(t))), layout }, () => undefined);
    t.teardown(crew.terminate);
    call(crew.controls).catch(() => undefined);
    const next = crew.controls[actor].status().then(() => t.fail("the thread runs on after the failure"));
    const error = await t.throwsAsync(Promise.race([crew.failed, next]));
    t.is(error?.message, reason);
  });
}
