/** Whether a leader's processors are saturated. */
import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import test from "ava";
import { allowedProcessors, createSaturation, processorsOf, timesIn } from "../../../cluster/threads/saturation.ts";

test("a machine is saturated while it was mostly busy between the last two readings", (t) => {
  const clock = { now: 0, busy: 9000, all: 9000 };
  const isSaturated = createSaturation({ now: () => clock.now, times: () => ({ ...clock }) });
  const after = (ms: number, busyMs: number) => {
    Object.assign(clock, { now: clock.now + ms, busy: clock.busy + busyMs, all: clock.all + ms });
    return isSaturated();
  };
  t.false(after(0, 0), "one reading says nothing");
  t.false(after(199, 199));
  t.true(after(1, 1));
  t.true(after(100, 0), "no new reading yet");
  t.false(after(100, 100));
  t.true(after(200, 170));
});

test("a system that reports no times is never saturated", (t) => {
  let now = 0;
  const isSaturated = createSaturation({ now: () => (now += 500), times: () => timesIn("", [0]) });
  t.deepEqual([isSaturated(), isSaturated()], [false, false]);
});

test("only the allowed processors count, and work of a lower priority counts as idle", (t) => {
  const stat = "cpu  9 9 9 9 9 9 9 9 9 9\ncpu0 1 2 4 8 16 32 64 128 1 2\ncpu1 500 0 0 0\ncpu10 0 0 0 700\nintr 5 5\n";
  t.deepEqual(timesIn(stat, [0]), { busy: 229, all: 255 });
  t.deepEqual(timesIn(stat, [1, 10, 11]), { busy: 500, all: 1200 });
});

test("lists of processors", (t) => {
  t.deepEqual(processorsOf("0-2,6"), [0, 1, 2, 6]);
  t.deepEqual(processorsOf("5"), [5]);
  t.throws(() => processorsOf("x"), { instanceOf: RangeError });
});

(process.platform === "linux" ? test : test.skip)("this machine's own files are understood", (t) => {
  t.true(allowedProcessors().length >= availableParallelism());
  const { busy, all } = timesIn(readFileSync("/proc/stat", "latin1"), allowedProcessors());
  t.true(busy > 0 && busy <= all);
});
