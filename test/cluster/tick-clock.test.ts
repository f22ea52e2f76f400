import { setTimeout } from "node:timers/promises";
import test from "ava";
import { startClock, stopClock, whileAwake } from "../../cluster/threads/tick-clock.ts";

test("a sleeping clock delivers its ticks before an event, and then ticks singly while there is work", async (t) => {
  const counts: number[] = [];
  let idle = 1_000_000;
  const clock = startClock({ tickMs: 2, idleTicks: () => idle, onTicks: (count) => counts.push(count) });
  t.teardown(() => stopClock(clock));
  await setTimeout(30);
  t.deepEqual(counts, []);
  whileAwake(clock, () => {
    t.true(counts.length === 1 && (counts[0] ?? 0) >= 10, `${counts}`);
    idle = 0;
  });
  while (counts.length < 4) await setTimeout(2);
  t.deepEqual(counts.slice(1, 4), [1, 1, 1]);
});

test("a thread that oversleeps gets only the idle ticks before its next event", (t) => {
  const counts: number[] = [];
  const clock = startClock({ tickMs: 2, idleTicks: () => 3, onTicks: (count) => counts.push(count) });
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 30);
  whileAwake(clock, () => t.deepEqual(counts, [3]));
  stopClock(clock);
});

const hindrances = {
  stopped: (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms),
  busy: (ms) => {
    for (const end = performance.now() + ms; performance.now() < end;);
  },
};

for (const [name, hinder] of Object.entries(hindrances)) {
  test.serial(`the tick of a ${name} thread reports its lag`, async (t) => {
    const { promise, resolve } = Promise.withResolvers();
    const began = performance.now();
    const clock = startClock({ tickMs: 2, idleTicks: () => 0, onTicks: (count, lag) => resolve({ count, lag }) });
    t.teardown(() => stopClock(clock));
    hinder(31);
    const { count, lag } = await promise;
    t.is(count, 1);
    t.true(lag >= 14 && 2 * (count + lag) <= performance.now() - began, `${lag}`);
  });
}
