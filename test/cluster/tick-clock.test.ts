import test from "ava";
import { startClock, stopClock, whileAwake } from "../../cluster/threads/consensus/tick-clock.ts";
import { ownClock } from "../own-clock.ts";

test.serial("a sleeping clock delivers its ticks before an event, then ticks singly while there is work", async (t) => {
  const time = ownClock(t);
  const counts: number[] = [];
  let idle = 1_000_000;
  const clock = startClock({ tickMs: 2, idleTicks: () => idle, onTicks: (count) => counts.push(count) });
  t.teardown(() => stopClock(clock));
  await time.advance(30);
  t.deepEqual(counts, []);
  whileAwake(clock, () => {
    t.deepEqual(counts, [15]);
    idle = 0;
  });
  await time.advance(6);
  t.deepEqual(counts, [15, 1, 1, 1]);
});

test("a thread that oversleeps gets only the idle ticks before its next event", (t) => {
  const counts: number[] = [];
  const clock = startClock({ tickMs: 2, idleTicks: () => 3, onTicks: (count) => counts.push(count) });
  // Any longer pause has the same effect.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 30);
  whileAwake(clock, () => t.deepEqual(counts, [3]));
  stopClock(clock);
});

test.serial("the tick of a thread that was stopped or busy reports its lag", (t) => {
  const time = ownClock(t);
  const ticks: { count: number; lag: number }[] = [];
  const clock = startClock({ tickMs: 2, idleTicks: () => 0, onTicks: (count, lag) => ticks.push({ count, lag }) });
  t.teardown(() => stopClock(clock));
  time.jump(31);
  t.deepEqual(ticks, [{ count: 1, lag: 14.5 }]);
});
