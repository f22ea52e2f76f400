/** The load of the last seconds, and the meter of an actor's time. */
import test from "ava";
import { busyMsOf, createBusyMeter, startMeter, stopMeter } from "../../../actors/runtime/busy-meter.ts";
import { busiestThread, fullestMailbox, type Load } from "../../../cluster/status/bottleneck.ts";
import { addSample, type LoadSample, loadOf, loadWindowMs } from "../../../cluster/status/recent-load.ts";

function sample(seconds: number, threads: LoadSample["threads"], mailboxes = {}): LoadSample {
  const actors = { applier: { busy: (threads.applier ?? 0) / 2, thread: "applier" } };
  return { atMs: 1000 * seconds, threads, actors, mailboxes };
}

function loadAfter(earlier: readonly LoadSample[], now: LoadSample): Load {
  return loadOf([...earlier, now].reduce(addSample, []), now);
}

test("the busiest thread is that of the last seconds, not of the node's life", (t) => {
  const earlier = [sample(0, { applier: 0, log: 0 }), sample(100, { applier: 90, log: 1 })];
  const load = loadAfter(earlier, sample(104, { applier: 91, log: 3, "verify-9": 3 }));
  t.deepEqual(load.threads, { applier: 0.25, log: 0.5, "verify-9": 0.75 });
  t.deepEqual(load.actors, { applier: { busy: 0.125, thread: "applier" } });
  t.deepEqual(busiestThread({ load, mailboxes: {} }), { name: "verify-9", share: 0.75 });
});

test("a queue that was full for seconds stays the fullest in the moment in which it is empty", (t) => {
  const earlier = [0, 1, 2, 3, 4].map((seconds) => sample(seconds, {}, { log: seconds < 3 ? 1 : 0, applier: 0.6 }));
  const load = loadAfter(earlier, sample(5, {}, { log: 0.3, applier: 0 }));
  t.deepEqual(load.mailboxes, { log: 0.1, applier: 0.4 });
  t.is(fullestMailbox({ load, mailboxes: {} })?.name, "applier");
});

test("the first status has a load of zero, and frequent questions keep few samples", (t) => {
  t.deepEqual(loadAfter([], sample(7, { applier: 5 })).threads, { applier: 0 });
  const kept = Array.from({ length: 10_000 }, (_, ms) => sample(ms / 1000, {})).reduce(addSample, []);
  t.true(kept.length < 20);
  t.true(9_999 - Number(kept[0]?.atMs) >= loadWindowMs);
});

test("a meter counts mail that is still being handled, and mail within mail only once", (t) => {
  const meter = createBusyMeter();
  t.true(startMeter(meter, 100));
  stopMeter(meter, 130);
  t.is(busyMsOf(meter, 500), 30);
  t.true(startMeter(meter, 1000));
  t.false(startMeter(meter, 1005));
  t.is(busyMsOf(meter, 9000), 8030);
  stopMeter(meter, 9010);
  t.is(busyMsOf(meter, 20_000), 8040);
});
