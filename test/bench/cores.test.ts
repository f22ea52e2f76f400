/** The plan, the end of a series and the pictures of `juno bench cores`, on machines of any size. */
import { join } from "node:path";
import test from "ava";
import { ceilingMetric } from "../../bench/data/metrics.ts";
import { mustHave } from "../../bench/data/must-have.ts";
import { readRun } from "../../bench/data/read-run.ts";
import type { RunFile } from "../../bench/data/run-file.ts";
import { ofMetric, summarize } from "../../bench/data/series.ts";
import { loadFiguresOf } from "../../bench/load/keep-open.ts";
import { renderSvg } from "../../bench/report/draw-picture.ts";
import { aboveIdealNotes, rowsOf, withSpeedUpsOfMedians } from "../../bench/verbs/cores/figures.ts";
import { pictures } from "../../bench/verbs/cores/pictures.ts";
import { endingThread } from "../../bench/verbs/cores/sizes.ts";
import { madeUpRun, plannedOn } from "./made-up-cores.ts";

test("the short run takes about five minutes on every machine, and goes from one core to all", (t) => {
  for (const hasMasks of [true, false])
    for (const cores of [2, 3, 4, 5, 6, 8, 10, 12, 14, 16, 20, 24, 32, 36, 48, 64, 96, 128, 256]) {
      const { plan, seconds, parts } = plannedOn(cores, hasMasks);
      const where = `${cores} cores, masks ${hasMasks}: ${plan.counts} in ${seconds} s`;
      t.true(seconds > 200 && seconds < 360, where);
      t.deepEqual([plan.counts[0], plan.counts.at(-1)], [1, cores > 4 ? cores - 1 : cores], where);
      t.true(plan.counts.length >= Math.min(5, cores - 1) && plan.nodeCounts.length >= 2, where);
      t.deepEqual([parts, plan.runs], [["validator", "pool"], 3]);
    }
});

test("a node is measured only as far as it has threads, and the pool on all cores", (t) => {
  const { counts, nodeCounts } = plannedOn(64, true, { seconds: 5 }).plan;
  t.deepEqual(counts, [1, 2, 3, 4, 8, 16, 32, 63]);
  t.deepEqual(nodeCounts, [1, 2, 3, 4, 8, 16]);
});

test("sizes that the flags give are kept", (t) => {
  const cores = [1, 2, 3, 5, 8, 13, 21, 34, 55];
  t.like(plannedOn(64, true, { cores }).plan, { counts: cores, nodeCounts: cores });
  t.like(plannedOn(64, true, { seconds: 20 }).plan.extents, { measured: { seconds: 20 }, warmUp: "steady" });
  t.deepEqual(plannedOn(64, true, { warmUp: 7 }).plan.extents.warmUp, { seconds: 7 });
  t.deepEqual(plannedOn(8, true, { runs: 9 }).plan.extents, plannedOn(8, true).plan.extents);
  t.is(plannedOn(64, true, { only: ["cluster"] }).plan.extents.measured.seconds, 10);
});

test("without masks, the base is the layout single with one verifying thread, whatever the settings", (t) => {
  const nodesOf = (set: string[]) =>
    plannedOn(16, false, { set }).experiment.treatments.map(({ variant }) => {
      const own = new Set(variant.set.filter((setting) => !setting.startsWith("consensus.")));
      return `${[...own].sort().join(" ")}: ${variant.traits?.threads}`;
    });
  const base = "threads.layout=single: 1";
  t.deepEqual(nodesOf(["threads.layout=spread"]), [base, ...[1, 2, 4].map((n) => `threads.layout=spread: ${n}`)]);
  t.deepEqual(nodesOf(["threads.layout=single"]), [base, "threads.layout=single: 2", "threads.layout=single: 4"]);
  t.deepEqual(nodesOf(["threads.layout=single", "verifier.threads=8"]), [
    base,
    "threads.layout=single verifier.threads=8: 8",
  ]);
  const { summary } = madeUpRun(16, false);
  const firsts = ofMetric(summary, "speed-up").filter(({ x }) => x === 1);
  t.deepEqual(
    firsts.map(({ series, median }) => `${series}: ${median.toFixed(1)}`),
    ["one validator, single: 1.0", "one validator, spread: 2.1", "verifier pool: 1.0", "independent processes: 1.0"],
  );
  t.deepEqual(aboveIdealNotes(summary), []);
});

test("a full thread ends a series, but not at its first count", (t) => {
  const endAt = (count: number, commandsPerSecond: number, busy: number) =>
    endingThread(count, [1, 2, 4], { commandsPerSecond, ceiling: 100, busy });
  t.deepEqual(
    [endAt(2, 84, 0.5), endAt(2, 86, 0.5), endAt(2, 50, 0.9), endAt(1, 99, 0.9)],
    [undefined, "node", "generator", undefined],
  );
});

/** Answers 1,000 commands in a second, of which its applier works for this long. */
function clusterWithApplier(ms: number) {
  let floods = 0;
  const flood = async () => {
    floods++;
    return { ...loadFiguresOf(1000, 1000, {}), late: {}, unanswered: 0, busy: 0.1 };
  };
  const reading = () => ({
    status: { cpuMs: 2000 * floods, peers: [], counters: {} },
    threadsMs: { applier: ms * floods, verify0: 990 * floods },
    coresBusyMs: 0,
    coresIdleMs: 0,
  });
  return Object({ pids: [], generators: [flood], cpuMs: async () => 0, readings: async () => [reading()] });
}

test("nodes beyond the end of a series get no turn, unless the user has named their counts", async (t) => {
  const measuredWith = async (flags: object) => {
    const { experiment, results } = plannedOn(16, false, { ...flags, set: ["threads.layout=single"] });
    for (const run of [1, 2])
      for (const { variant, isSkipped, measure } of experiment.treatments)
        if (!isSkipped?.()) await measure(clusterWithApplier(variant.traits?.threads === 1 ? 500 : 900), run);
    const xOf = (name: string) => results.rows.filter(({ metric }) => metric === name).map(({ x }) => x);
    return { counts: xOf("load generator busy"), ceilings: xOf(ceilingMetric), notes: results.notes };
  };
  t.deepEqual(await measuredWith({}), {
    counts: [1, 2, 1, 2],
    ceilings: [2, 2],
    notes: ["one validator, single: the series ends at 2 verifying threads, where one thread of a node limits it."],
  });
  t.deepEqual(await measuredWith({ cores: [1, 2, 4] }), { counts: [1, 2, 4, 1, 2, 4], ceilings: [4, 4], notes: [] });
});

async function textsOf(file: RunFile) {
  const drawn = pictures(file).filter(({ name }) => name === "cores" || name === "cores-speed-up");
  const svg = (await Promise.all(drawn.map(({ spec }) => renderSvg(spec)))).join("");
  return { svg, texts: Array.from(svg.matchAll(/<text(?![^>]*opacity="0")[^>]*>([^<]+)</g), ([, text]) => text) };
}

test("a large machine's picture has logarithmic axes, each count, the ceiling and the second hardware threads", async (t) => {
  const file = madeUpRun(64, true, 32);
  const { svg, texts } = await textsOf(file);
  t.is(svg.match(/[XY]-axis titled '[^']+' for a log scale/g)?.length, 4);
  for (const text of [...[file.settings.cores].flat().map(String), "ceiling: 131,579/s", "second hardware threads →"])
    t.true(texts.includes(text), text);
  t.notRegex((await textsOf(madeUpRun(8, true))).svg, /hardware threads/);
});

test("two numbers of cores get bars, which name the layouts by their threads", async (t) => {
  const { svg, texts } = await textsOf(mustHave(readRun(join(import.meta.dirname, "run-of-layouts.json"))));
  t.notRegex(svg, /"line mark"/);
  for (const text of ["one thread: 1 core", "three threads: 2 cores", "a thread for each actor: estimated ceiling"])
    t.true(texts.includes(text), text);
});

test("a shown speed-up is the ratio of the median rates, within the range of the runs' own ratios", (t) => {
  const figures = (value) => [{ series: "one validator, spread", unit: "commands/s", value }];
  const rows = [
    [100, 200],
    [200, 220],
    [150, 300],
  ].flatMap(([one, two], i) =>
    rowsOf(
      new Map([
        [1, figures(one)],
        [2, figures(two)],
      ]),
      i + 1,
    ),
  );
  const [, speedUp] = ofMetric(withSpeedUpsOfMedians(summarize(rows)), "speed-up");
  t.like(speedUp, { x: 2, median: 220 / 150, min: 1.1, max: 2 });
});
