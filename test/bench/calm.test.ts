/** The rule that ends the load of a timeline, on computed answers. */
import test from "ava";
import { at } from "../../bench/data/at.ts";
import { waitMetric } from "../../bench/data/metrics.ts";
import type { Row } from "../../bench/data/series.ts";
import { nameOf, type Traits } from "../../bench/data/traits.ts";
import { calmLatencyMsOf, endingAt, hasCalmEnd, levelMsOf, type Outage } from "../../bench/faults/calm.ts";
import { renderSvg } from "../../bench/report/draw-picture.ts";
import { renderResult } from "../../bench/report/result-table.ts";
import { calmMetrics, calmWarnings } from "../../bench/verbs/faults/calm-report.ts";
import { recoveryBenchmark } from "../../bench/verbs/recovery.ts";
import { sampleRun } from "./sample-run.ts";

const faultMs = 4000;
const usual: Outage = {
  faultMs,
  settledMs: faultMs,
  calmLatencyMs: 100,
  afterMsMin: 0,
  settleMsMax: 60_000,
  calmWithinMs: 30_000,
};

/** How the load ends, and how long after the fault. `latencyOf` gets the time from the fault at which a command was due. */
function endOf(latencyOf: (ms: number) => number, changes: Partial<Outage> = {}, everyMs = 100): [string, number] {
  for (let nowMs = faultMs; ; nowMs += 100) {
    const all = Array.from({ length: Math.floor(nowMs / everyMs) + 1 }, (_, number) => number * everyMs).map(
      (dueMs) => ({ dueMs, answeredMs: dueMs + latencyOf(dueMs - faultMs) }),
    );
    const answers = all.filter(({ answeredMs }) => answeredMs <= nowMs);
    const unanswered = all.filter(({ answeredMs }) => answeredMs > nowMs).map(({ dueMs }) => dueMs);
    const ending = endingAt(nowMs, { answers, unanswered }, { ...usual, ...changes });
    if (ending !== undefined) return [ending, nowMs - faultMs];
  }
}

const outageOf = (lengthMs: number) => (ms: number) => (ms >= 0 && ms < lengthMs ? lengthMs - ms + 101 : 10);

test("the load ends two seconds after an outage of any length, at any rate", (t) => {
  for (const lengthMs of [0, 2000, 9000, 20_000])
    for (const everyMs of [20, 100, 1000]) {
      const [ending, ms] = endOf(outageOf(lengthMs), {}, everyMs);
      t.is(ending, "calm");
      t.true(ms >= lengthMs + 1900 - everyMs && ms <= lengthMs + 2100, `${ms} after ${lengthMs}`);
    }
});

test("the load goes on while the backlog drains, and through a second outage", (t) => {
  t.deepEqual(
    endOf((ms) => (ms < 0 ? 10 : Math.max(10, 2100 - ms / 4))),
    ["calm", 10_000],
  );
  t.deepEqual(
    endOf((ms) => Math.max(outageOf(1000)(ms), outageOf(3000)(ms - 2500))),
    ["calm", 7500],
  );
});

test("calm counts only after the cluster has reacted, and a gradual fault gets its least time", (t) => {
  t.deepEqual(endOf(outageOf(0), { settledMs: faultMs + 7000 }), ["calm", 9100]);
  t.deepEqual(endOf(outageOf(0), { afterMsMin: 12_000 }), ["calm", 12_000]);
  t.deepEqual(endOf(outageOf(0), { settledMs: undefined }), ["not calm", 60_000]);
});

test("a latency that stays higher ends the load in bounded time, and not calm", (t) => {
  const endings = [99, 100, 101, Infinity].map((latencyMs) => endOf(() => latencyMs));
  t.deepEqual(endings, [
    ["calm", 2100],
    ["calm", 2100],
    ["not calm", 30_000],
    ["not calm", 30_000],
  ]);
});

test("one late command in twenty is calm, but not more", (t) => {
  const endingWith = (lateEvery: number) => endOf((ms) => (ms % (10 * lateEvery) === 0 ? 500 : 10), {}, 10)[0];
  t.deepEqual([21, 20, 18].map(endingWith), ["calm", "calm", "not calm"]);
});

test("a load whose last commands turn out to be late has no calm end", (t) => {
  const endWith = (lateCount: number): boolean => {
    const answers = Array.from({ length: 100 }, (_, i) => ({
      dueMs: 9000 - 20 * i,
      answeredMs: 9000 - 20 * i + (i < lateCount ? 500 : 10),
    }));
    return hasCalmEnd({ answers, unanswered: [] }, 9000, usual);
  };
  t.deepEqual([4, 5, 6].map(endWith), [true, true, false]);
});

test("a span without commands is not calm", (t) => {
  t.is(endingAt(10_000, { answers: [], unanswered: [] }, usual), undefined);
});

test("a cluster that was overloaded before the fault gets load only until it commits again", (t) => {
  t.deepEqual(
    [20, 600, 1000, 1001, undefined].map((levelMs) => calmLatencyMsOf(levelMs, 1000)),
    [65, 1000, 1000, undefined, 1000],
  );
  t.deepEqual(
    endOf(() => 3000, { calmLatencyMs: undefined }),
    ["not calm", 5100],
  );
});

test("the level before a fault leaves out the start of the load, single spikes, and commands that the fault has caught", (t) => {
  const latencyOf = (dueMs: number) => (dueMs < 1000 || dueMs === 3000 || dueMs > 3700 ? 900 : 10);
  const answers = Array.from({ length: 50 }, (_, i) => ({ dueMs: 100 * i, answeredMs: 100 * i + latencyOf(100 * i) }));
  t.is(levelMsOf(answers, 2000, faultMs), 10);
  t.is(levelMsOf([], 2000, faultMs), undefined);
});

function rowsOf(traits: Traits, run: number, values: Record<string, number>): Row[] {
  const same = { series: nameOf(traits), traits, xName: "", x: "", run, unit: "ms" };
  return Object.entries(values).map(([metric, value]) => ({ ...same, metric, value }));
}

test("each variant has its own panel, and the caption names the load and the runs that were not calm", async (t) => {
  const variants = ["4", "7"].map((nodes): Traits => ({ fault: "kill", swept: { nodes } }));
  const calm = (start: number, end: number) => ({
    [waitMetric]: 9,
    [calmMetrics.start]: start,
    [calmMetrics.end]: end,
  });
  const rows = [
    ...[1, 2, 3].flatMap((run) => rowsOf(at(variants, 0), run, calm(1, 1))),
    ...[calm(1, 0), calm(0, 0), calm(1, 0)].flatMap((values, place) => rowsOf(at(variants, 1), place + 1, values)),
  ];
  const samples = variants.flatMap((traits, place) => rowsOf(traits, 1, { latency: 111 * (place + 1) }));
  const settings = { nodes: [4, 7], delay: 5, workload: "payload", payload: 64, rate: 50, runs: 3, binMs: 50 };
  const run = sampleRun("recovery", { rows, samples, settings });
  t.deepEqual(calmWarnings(rows), [
    "In runs 1 and 3 (kill, nodes=7), the load ended while latency was well above its level before the fault.",
    "In run 2 (kill, nodes=7), the cluster did not sustain the rate even before the fault; use a lower --rate.",
  ]);
  t.notRegex(renderResult(run, recoveryBenchmark.headline), /^calm/m);
  const { spec } = at(recoveryBenchmark.pictures(run), 0);
  const lines = Object(spec).concat.map((panel) => panel.layer[0].data.values.map(({ y }) => y));
  t.deepEqual(lines, [[111], [222]]);
  const svg = await renderSvg(spec);
  t.regex(svg, />The leader is killed \(nodes=4\): .*>The leader is killed \(nodes=7\): /s);
  t.regex(svg, />50 a second of texts that a contract discards, from 1 key, payload=64, delay=5; 3 runs/);
  t.regex(svg, />Warning: In runs 1 and 3 /);
});
