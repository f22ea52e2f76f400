/** Settings, variants, and the arithmetic of generators and cores. */

import test from "ava";
import { summarize } from "../../bench/data/series.ts";
import { nameOf } from "../../bench/data/traits.ts";
import { sweepSettings, variantsOf, withOneLayout } from "../../bench/experiment/sweep.ts";
import { commandsInFlight, generatorOf, mergeTallies, partOf, type Tally } from "../../bench/load/generator.ts";
import { keepOpen, loadFiguresOf } from "../../bench/load/keep-open.ts";
import { busyMetric, extentsOf, generatorNotes, measureFlood } from "../../bench/load/measure-flood.ts";
import { type Driver, demoOf, demoPayload } from "../../bench/load/workloads.ts";
import { loadTitle } from "../../bench/report/titles.ts";
import { sharedWorkloadOf } from "../../bench/testbed/local-generators.ts";
import { readNodeSettings } from "../../bench/testbed/node-settings.ts";
import { byThread } from "../../bench/testbed/thread-times.ts";
import { equalWorkSettings } from "../../bench/verbs/cores/equal-work.ts";
import { aboveIdealNotes, limitNotes, rowsOf, threadRows } from "../../bench/verbs/cores/figures.ts";
import { mergedFigures, sliceCountOf, slicesOf } from "../../bench/verbs/cores/slices.ts";
import { ownClock } from "../own-clock.ts";

test("a setting in the environment is applied or refused, and a flag overrides it", (t) => {
  const env = { JUNO_CONSENSUS_BATCH_COMMANDS_MAX: "5" };
  t.deepEqual([...readNodeSettings([], env)], [["consensus.batchCommandsMax", ["5"]]]);
  t.deepEqual([...readNodeSettings(["consensus.batchCommandsMax=6,7"], env).values()], [["6", "7"]]);
  for (const name of ["JUNO_CONSENSUS_BATCH", "JUNO_CONSENSUS_TICK_MS", "JUNO_NODE_DATA", "JUNO_CLIENT_TRUST"])
    t.throws(() => readNodeSettings([], { [name]: "x" }), { message: new RegExp(name) });
});

test("the comma of a range makes no sweep", (t) => {
  const valuesOf = (text: string) => [...readNodeSettings([`consensus.electionTimeoutMs=${text}`], {}).values()].flat();
  t.deepEqual(valuesOf("500,900"), ["500,900"]);
  t.deepEqual(valuesOf("[500,900],[700,800]"), ["[500,900]", "[700,800]"]);
});

test("variants are all combinations, named by what differs", (t) => {
  const settings = readNodeSettings(["consensus.tickMs=5,6", "threads.layout=single"], {});
  const variants = variantsOf({ nodes: [4, 7], down: [1] }, { settings });
  t.is(variants.length, 4);
  t.is(nameOf(variants[2]?.traits), "nodes=7, tickMs=5");
  t.deepEqual(variants[2], {
    traits: { swept: { nodes: "7", tickMs: "5" } },
    nodes: 7,
    down: 1,
    set: ["consensus.tickMs=5", "threads.layout=single"],
  });
});

test("all sizes get the layout of the largest, unless the user chooses", (t) => {
  const unset = { settings: new Map() };
  const sizes = [1, 64].map((nodes) => ({ nodes, set: [] }));
  // On its own, the lone node would spread over these eight processors.
  const variants = withOneLayout(sizes, unset, 8);
  t.like(variants, [{ layout: "single" }, { layout: "single" }]);
  t.regex(loadTitle(sweepSettings({ nodes: [1, 64] }, variants)), /all sizes in the layout single/);
  t.truthy(variantsOf({ nodes: [1, 4] }, unset)[0]?.layout);
  t.is(variantsOf({ open: [1, 4] }, unset)[0]?.layout, undefined);
  t.deepEqual(withOneLayout(sizes, { settings: readNodeSettings(["threads.layout=single,spread"], {}) }, 8), sizes);
});

test.serial("a flood lasts for its time, and counts the answers that it waits for", async (t) => {
  const clock = ownClock(t);
  t.deepEqual(extentsOf({ quick: false }).settings, { seconds: 10, warmUpSecondsMax: 120 });
  let sent = 0;
  const send = (count: number): Promise<void> => {
    sent += count;
    return clock.after(30);
  };
  const flood = keepOpen({ open: 3, perMessage: 2 }, { seconds: 0.5 }, send, new AbortController().signal);
  // Each place sends 17 messages, the last one after 480 ms.
  t.like(await clock.advanceThrough(flood), { commands: 102, commandsPerSecond: 200 });
  t.is(sent, 102);
});

test("generators share a load, and their percentiles come from all latencies together", (t) => {
  t.deepEqual(
    [0, 1, 2].map((place) => partOf(7, { place, places: 3 })),
    [3, 2, 2],
  );
  const tally = (count: number, us: number, busy: number): Tally => ({
    ...loadFiguresOf(count, count, { [us]: count }),
    late: {},
    unanswered: 0,
    busy,
  });
  t.like(mergeTallies([tally(2, 90_000, 0.5), tally(98, 1000, 0.25)], { batched: false, seconds: 1 }), {
    commandsPerSecond: 100,
    p50Ms: 1,
    p99Ms: 90,
    busy: 0.5,
    busySum: 0.75,
  });
  const row = { series: "a", xName: "nodes", x: 4, run: 1, metric: busyMetric, unit: "%", value: 90 };
  t.deepEqual(generatorNotes([row]), []);
  t.regex(generatorNotes([{ ...row, value: 91 }]).join(), /generator was the limit \(a, nodes 4\)/);
});

test("a run has a generator for every two processors, and each has a key", (t) => {
  const countsOf = (flags: object, processors: number) => {
    const { generators = 1, keys } = sharedWorkloadOf({ quick: false, ...flags }, {}, processors);
    return [generators, keys];
  };
  const demo = { workload: "demo" };
  for (const processors of [1, 2, 3])
    t.deepEqual(sharedWorkloadOf({ quick: false, ...demo }, {}, processors), demoOf(1));
  t.deepEqual(countsOf(demo, 4), [2, 2]);
  t.deepEqual(countsOf(demo, 16), [8, 8]);
  t.deepEqual(countsOf({}, 64), [8, 256]);
  t.deepEqual(countsOf({ payload: [10] }, 8), [4, 256]);
  t.deepEqual(countsOf({ ...demo, keys: 1 }, 16), [1, 1]);
  t.deepEqual(countsOf({ keys: 3 }, 16), [3, 3]);
  const own = { workload: "examples/workload/scores.mjs" };
  t.deepEqual(countsOf(own, 16), [1, 256], "its variables may count commands");
  t.deepEqual(countsOf({ ...own, generators: 12 }, 2), [12, 256]);
  t.throws(() => countsOf({ keys: 2, generators: 3 }, 16), { message: /use --keys 3 or more/ });
});

test("the commands in flight do not depend on the machine", (t) => {
  for (const [keys, inFlight] of [
    [undefined, 8192],
    [1, 8192],
    [8, 256],
  ])
    for (const processors of [2, 16]) {
      const workload = sharedWorkloadOf({ quick: false, workload: "demo", ...(keys && { keys }) }, {}, processors);
      t.is(commandsInFlight(workload, { batched: false }), inFlight ?? 0);
    }
});

test("a flood's rate counts the time until its last generator ends", (t) => {
  const tally = (count: number, rate: number): Tally => ({
    ...loadFiguresOf(count, rate, {}),
    late: {},
    unanswered: 0,
    busy: 0,
  });
  const all = [tally(100, 100), tally(100, 50), tally(0, 0)];
  t.is(mergeTallies(all, { batched: false, count: 200 }).commandsPerSecond, 100);
  t.is(mergeTallies(all, { rate: 200, seconds: 1 }).commandsPerSecond, 150);
});

test.serial("generators send exactly the commands of a steady rate that they cannot share evenly", async (t) => {
  const clock = ownClock(t);
  const driver = { workload: demoOf(4), senders: [], next: () => demoPayload, send: () => clock.after(1) };
  const { signal } = new AbortController();
  const generators = Array.from({ length: 4 }, () => generatorOf(driver, signal));
  for (const rate of [3, 10]) {
    const flood = measureFlood({ generators, signal, cpuMs: async () => 0 }, { rate, seconds: 1 });
    t.like(await clock.advanceThrough(flood), { commands: rate });
  }
});

test.serial("queries and commands of a mixed load are counted and timed separately, over all generators", async (t) => {
  const clock = ownClock(t);
  const commandMs = 200;
  const mixedDriver = (): Driver => {
    let sent = 0;
    const send: Driver["send"] = (_, count, onPart) => {
      const isQuery = sent++ % 5 > 0;
      const answered = isQuery ? Promise.resolve() : clock.after(commandMs);
      onPart?.(isQuery ? "queries" : "commands", count, answered);
      return answered;
    };
    return { workload: demoOf(2), senders: [], next: () => demoPayload, send };
  };
  const { signal } = new AbortController();
  const generators = [generatorOf(mixedDriver(), signal), generatorOf(mixedDriver(), signal)];
  for (const offer of [
    { batched: false, open: 4, count: 20 },
    { rate: 20, seconds: 1 },
  ]) {
    const { kinds } = await clock.advanceThrough(measureFlood({ generators, signal, cpuMs: async () => 0 }, offer));
    t.like(kinds, { commands: { commands: 4 }, queries: { commands: 16 } });
    t.deepEqual([kinds?.commands.p50Ms, kinds?.queries.p50Ms].map(Number).map(Math.round), [commandMs, 0]);
  }
  t.deepEqual(await generators[0]?.answered?.(), { all: 10, commands: 2, queries: 8 }, "of the flood");
});

test("speed-ups are over the fewest cores, and the busiest serial thread sets the ceiling", (t) => {
  const figures = (pool: number, alone: number) => [
    { series: "verifier pool", unit: "1/s", value: pool },
    { series: "independent processes", unit: "1/s", value: alone },
  ];
  const rows = rowsOf(
    new Map([
      [16, figures(60, 80)],
      [2, figures(10, 10)],
    ]),
    1,
  );
  const valuesOf = (name: string) => rows.filter(({ metric }) => metric === name).map(({ value }) => value);
  t.deepEqual(
    [valuesOf("speed-up"), valuesOf("rate / independent processes")],
    [
      [1, 1, 6, 8],
      [1, 0.75],
    ],
  );
  const us = { ...byThread(() => 0), verifier: 700, applier: 200, log: 100 };
  t.regex(
    limitNotes(threadRows({ series: "a", run: 1 }, us, 10)).join(),
    /the applier thread allows 50,000\/s .* verifier\.threads is at least 4\. .* verifier 70 %, applier 20 %/,
  );
});

test("nodes accept the settings for a speed-up at every size, and the user's own take precedence", (t) => {
  const settingsOf = (own: string[], nodes: number) =>
    Object.fromEntries(readNodeSettings(equalWorkSettings(own, { nodes, fewestCores: 1 }), {}));
  t.deepEqual(settingsOf([], 4), {
    "consensus.checkpointEntries": [String(2 ** 40)],
    "consensus.timeoutScale": ["10"],
  });
  t.like(settingsOf([], 64), { "consensus.timeoutScale": ["60"] });
  const own = ["consensus.checkpointEntries=500", "consensus.timeoutScale=2"];
  t.deepEqual(equalWorkSettings(own, { nodes: 4, fewestCores: 1 }), own);
});

test("slices cancel a slow processor and a steady change of the machine's speed", (t) => {
  const speeds = new Map([
    [4, 80],
    [7, 100],
  ]);
  const slices = slicesOf([1, 2], sliceCountOf({ seconds: 6 }, 1.5), [...speeds.keys()]);
  const figures = slices.map(({ count, mask = [] }, i) => ({
    series: String(count),
    unit: "1/s",
    value: mask.reduce((sum, processor) => sum + (speeds.get(processor) ?? 0) + 3 * i, 0),
  }));
  const [one, two] = mergedFigures(figures).map(({ value }) => value);
  t.is(two, 2 * (one ?? 0));
  t.deepEqual(slicesOf([1], 2, [4, 7]), Array(2).fill({ count: 1, mask: [4] }), "the other may feed the validator");
  const extents = [{ seconds: 1 }, { seconds: 5 }, { seconds: 10 }, { count: 50 }, { count: 50, seconds: 10 }];
  t.deepEqual(
    extents.map((extent) => sliceCountOf(extent, 1.5)),
    [1, 2, 6, 1, 1],
  );
});

test("a speed-up above the ideal gets a warning", (t) => {
  const figures = (value: number) => [{ series: "4 nodes", unit: "commands/s", value }];
  const notesAt = (rate: number) =>
    aboveIdealNotes(
      summarize(
        rowsOf(
          new Map([
            [2, figures(100)],
            [4, figures(rate)],
          ]),
          1,
        ),
      ),
    );
  t.deepEqual(notesAt(200), []);
  t.regex(notesAt(250).join(), /above the ideal is not scaling/);
});
