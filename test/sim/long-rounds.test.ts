/** A leader counts on the work that gets done during a round (consensus/pacing/round-work.ts), and only where that helps. */
import test from "ava";
import { isLongForm } from "../search-size.ts";
import type { ClosedLoopClusterOptions } from "./closed-loop-cluster.ts";
import { type ExpensiveFlood, measureFor, prepareFlood, startFlood } from "./expensive-flood.ts";

/** The figures of a steady flood, without the rule and with it. */
function compare(options: ClosedLoopClusterOptions, begin: (flood: ExpensiveFlood) => void = startFlood) {
  const run = (ignoresRounds: boolean) => {
    const flood = prepareFlood({ ...options, ignoresRounds });
    const term = flood.cluster.term();
    begin(flood);
    measureFor(flood, 1000);
    return { ...measureFor(flood, 3000), leaderChanges: flood.cluster.term() - term };
  };
  const figures = { plain: run(true), ruled: run(false) };
  return { ...figures, text: JSON.stringify(figures) };
}

for (const [windowBatches, busyMin] of [
  [4, 0.55],
  [16, 0.9],
] as const) {
  test(`between regions, ${windowBatches} batches keep the applier busy, and others wait one more round at most`, (t) => {
    const { plain, ruled, text } = compare({ roundTripMs: 200, timeoutScale: 4, windowBatches });
    t.true(plain.busy < 0.35 && ruled.busy > busyMin, text);
    t.true(ruled.longestWaitMs < plain.longestWaitMs + 300, text);
    t.is(ruled.leaderChanges, 0);
  });
}

for (const [name, options] of Object.entries({
  "with a thread for each actor": {},
  "with one thread for each node": { processors: { count: 4, slowness: 1 } },
  "whose rounds are long because the processors are full": { processors: { count: 1, slowness: 3 }, timeoutScale: 8 },
})) {
  if (!isLongForm && "processors" in options) continue;
  test(`a quiet client waits no longer on one site ${name}`, (t) => {
    const { plain, ruled, text } = compare({ ...options, windowBatches: 16 });
    t.true(ruled.meanWaitMs < 1.1 * plain.meanWaitMs && ruled.busy > 0.9 * plain.busy, text);
    t.is(ruled.leaderChanges, 0);
  });
}

test("a leader that is elected in a flood does not count its applier's time as a round", (t) => {
  const flood = prepareFlood({ processors: { count: 4, slowness: 1 } });
  const { cluster } = flood;
  measureFor(flood, 50);
  startFlood(flood);
  measureFor(flood, 500);
  const first = cluster.leader();
  cluster.corrupt(first, ({ direction }) => (direction === "out" ? Number.POSITIVE_INFINITY : 0));
  cluster.until(() => ![-1, first].includes(cluster.leader()), 10_000);
  cluster.corrupt(first, () => 0);
  t.true(measureFor(flood, 2000).busy > 0.5);
  t.is(cluster.nodes[cluster.leader()]?.actors?.consensus.core.rounds.own.work, 0);
});

/** One follower is silent, so each round waits for another one, which holds its frames back. */
function delayRounds({ cluster }: ExpensiveFlood, ms: number): void {
  cluster.corrupt((cluster.leader() + 1) % 4, ({ direction }) => (direction === "out" ? Number.POSITIVE_INFINITY : 0));
  cluster.corrupt((cluster.leader() + 2) % 4, ({ direction }) => (direction === "out" ? ms : 0));
}

test("a member that delays the rounds of a flood gets no more work ordered", (t) => {
  const { plain, ruled, text } = compare({ timeoutScale: 4, windowBatches: 16 }, (flood) => {
    startFlood(flood);
    measureFor(flood, 300);
    delayRounds(flood, 300);
  });
  t.true(ruled.busy < 1.1 * plain.busy, text);
});

test("a leader learns of longer rounds while it has little to do, and of shorter ones at once", (t) => {
  const flood = prepareFlood({ timeoutScale: 8, windowBatches: 16 });
  measureFor(flood, 50);
  delayRounds(flood, 300);
  measureFor(flood, 8000);
  startFlood(flood);
  measureFor(flood, 1000);
  const { busy } = measureFor(flood, 2000);
  t.true(busy > 0.8, `${busy}`);
  delayRounds(flood, 0);
  measureFor(flood, 1000);
  const { longestWaitMs } = measureFor(flood, 1000);
  t.true(longestWaitMs < 200, `${longestWaitMs}`);
});
