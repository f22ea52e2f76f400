/** Who waits for the replica: the sender of much work, or the readers after its answer. */
import { setImmediate as turn } from "node:timers/promises";
import test from "ava";
import { dearOutcomeBytesMin, dearResultsMin } from "../../gateway/limits.ts";
import {
  beforeShowing,
  type Freshness,
  waitForEntry,
  waitForReplica,
  waitUntilFresh,
} from "../../gateway/replica/fresh-reads.ts";
import type { Progress } from "../../gateway/replica/replica.ts";

function replicaAt(applied: number, isBehind = false) {
  const listeners = new Set<() => void>();
  const results = { last: applied };
  const replica = {
    written: { index: 0 },
    timeoutScale: 1000,
    results,
    progress: () => ({ applied: results.last, isReady: true, isBehind }),
    onNews: (listener: () => void) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  } as unknown as Freshness;
  return {
    ...replica,
    waitForEntry: (index: number) => waitForEntry(replica, index),
    apply: (index: number) => {
      results.last = index;
      for (const listener of listeners) listener();
    },
  };
}

const isDone = (promise: Promise<unknown>) => Promise.race([promise.then(() => true), turn(false)]);
const read = (replica: Freshness) => waitUntilFresh(replica, new AbortController().signal);
const many = Array.from({ length: dearResultsMin }, (_, i) => ({ index: 100 - i }));

test("a small answer leaves at once, and the next read waits for its entry", async (t) => {
  const replica = replicaAt(1);
  t.true(await isDone(beforeShowing(replica, [undefined, ...many.slice(0, -1)])));
  const reading = read(replica);
  replica.apply(99);
  t.false(await isDone(reading));
  replica.apply(100);
  t.true(await reading);
});

const dear = {
  "many results": many,
  "a large outcome": [{ index: 100, outcome: new Uint8Array(dearOutcomeBytesMin) }],
};
for (const [what, results] of Object.entries(dear)) {
  test(`an answer with ${what} waits for the replica, and no read does`, async (t) => {
    const replica = replicaAt(1);
    const showing = beforeShowing(replica, results);
    t.false(await isDone(showing));
    t.true(await isDone(read(replica)));
    replica.apply(100);
    t.true(await isDone(showing));
    t.is(replica.written.index, 100);
  });
}

test("no answer waits for a replica that is far behind, but reads still do", async (t) => {
  const replica = replicaAt(1, true);
  t.true(await isDone(beforeShowing(replica, many)));
  const reading = read(replica);
  t.false(await isDone(reading));
  replica.apply(100);
  t.true(await reading);
});

test("a request stops waiting for a replica that a snapshot replaces, but not for one that only stores it", async (t) => {
  const keepsWaiting = (isReady: boolean): Promise<boolean> => {
    let looks = 0;
    const replica = {
      progress: () => ({ stage: "installing", isReady }) as Progress,
      onNews: () => () => undefined,
      timeoutScale: 1,
    };
    return waitForReplica(replica, () => ++looks > 4, 600_000, new AbortController().signal);
  };
  t.deepEqual([await keepsWaiting(false), await keepsWaiting(true)], [false, true]);
});
