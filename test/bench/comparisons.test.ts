/** The statistics and the words of comparisons, with seeded series from a machine that drifts. */

import test from "ava";
import { type Comparison, comparisonOf } from "../../bench/data/comparison.ts";
import { pairOf, studentQuantile } from "../../bench/data/ratio-interval.ts";
import { nameOf } from "../../bench/data/traits.ts";
import type { Turn } from "../../bench/data/turn.ts";
import { runsOf, variantsOf } from "../../bench/experiment/sweep.ts";
import { orderOf } from "../../bench/experiment/take-turns.ts";
import { createRandom, type Random } from "../../bench/load/random.ts";
import { verdictLines } from "../../bench/report/comparison-report.ts";
import { downSettings } from "../../bench/report/region-report.ts";
import { readNodeSettings } from "../../bench/testbed/node-settings.ts";
import { renderComparison } from "../../bench/verbs/compare.ts";
import { sampleRun } from "./sample-run.ts";

/** `gain` is the true ratio. The others are logarithms: a turn's noise, the trend from turn to turn, and a cluster's lasting luck. */
type Trial = { runs: number; loads: number; gain: number; noise: number; trend: number; luck: number };
const usual: Trial = { runs: 10, loads: 1, gain: 1, noise: 0.05, trend: 0.01, luck: 0.02 };

function treatmentsOf(loads: number) {
  const open = Array.from({ length: loads }, (_, load) => load + 1);
  return variantsOf({ against: ".", open }, { settings: new Map() }).map((variant) => ({
    name: nameOf(variant.traits),
    variant,
  }));
}

/** The machine's speed also wanders, and another program disturbs one turn in twenty. */
function turnsOf({ runs, loads, gain, noise, trend, luck }: Trial, random: Random): Turn[] {
  const uniform = () => (1 + random.below(2 ** 30)) / 2 ** 30;
  const normal = () => Math.sqrt(-2 * Math.log(uniform())) * Math.cos(2 * Math.PI * uniform());
  const treatments = treatmentsOf(loads);
  const lucks = new Map<string, number>();
  const turns: Turn[] = [];
  let speed = 0;
  for (let run = 1; run <= runs; run++) {
    for (const { name, variant } of orderOf(treatments, run, random)) {
      const cluster = `${name} ${pairOf(run, runs)}`;
      if (!lucks.has(cluster)) lucks.set(cluster, luck * normal());
      speed += trend + noise * normal();
      const disturbance = random.below(20) === 0 ? 8 * noise : 0;
      const rate = Math.exp(speed + lucks.get(cluster) + noise * normal() - disturbance);
      const figures = [["throughput", "commands/s", variant.side.isSecond ? gain * rate : rate]] as const;
      turns.push({ side: variant.side, name, run, figures });
    }
  }
  return turns;
}

function repeated(changes: Partial<Trial>, count: number): Comparison[] {
  const random = createRandom(1);
  const trial = { ...usual, ...changes };
  return Array.from({ length: count }, () => comparisonOf(turnsOf(trial, random), { runs: trial.runs }));
}

const shareWith = (all: Comparison[], ...verdicts: string[]): number =>
  all.filter(({ loads }) => loads.some(({ verdict }) => verdicts.includes(verdict))).length / all.length;

for (const [title, changes] of Object.entries({
  "by default": {},
  "with three runs": { runs: 3 },
  "with forty runs": { runs: 40 },
  "on a busy machine": { noise: 0.2 },
  "on a quiet machine, where only the clusters differ": { noise: 0.005, trend: 0 },
  "on a machine that keeps slowing down": { noise: 0.01, trend: -0.08 },
  "with six loads": { loads: 6, noise: 0.2 },
}))
  test(`equal sides differ in about one of twenty comparisons at most: ${title}`, (t) => {
    const share = shareWith(repeated(changes, 600), "higher", "lower");
    t.log(share);
    t.true(share <= 0.06);
  });

test("the default runs find a loss of a fifth, and never take it for no change", (t) => {
  const all = repeated({ gain: 0.8, runs: runsOf({ against: ".", quick: false, json: false, seed: 1 }) }, 300);
  t.log(shareWith(all, "lower"));
  t.true(shareWith(all, "lower") >= 0.9);
  t.is(shareWith(all, "higher", "same"), 0);
});

test("the advised number of runs usually tells", (t) => {
  // The advice assumes the ratio seen so far. For equal sides that is noise, so it fails more often.
  for (const { failingMax, ...changes } of [
    { gain: 0.8, noise: 0.2, failingMax: 0.25 },
    { noise: 0.1, failingMax: 0.5 },
  ]) {
    const random = createRandom(2);
    const advised = repeated(changes, 100)
      .map(({ loads }) => loads[0].runsNeeded)
      .filter(Boolean);
    const again = advised.map((runs) => comparisonOf(turnsOf({ ...usual, ...changes, runs }, random), { runs }));
    t.log(advised.length, shareWith(again, "unknown"));
    t.true(advised.length > 20 && shareWith(again, "unknown") < failingMax);
  }
});

test("Student's quantiles are those of the tables", (t) => {
  const quantiles = [1, 2, 7, 30].map((freedom) => studentQuantile(0.05, freedom).toFixed(3));
  t.deepEqual(quantiles, ["12.706", "4.303", "2.365", "2.042"]);
  t.is(studentQuantile(0.01, 9).toFixed(3), "3.250");
});

test("each pair of clusters serves at least ten runs", (t) => {
  t.deepEqual([pairOf(19, 19), pairOf(10, 20), pairOf(11, 20), pairOf(29, 29), pairOf(30, 30)], [1, 1, 2, 2, 3]);
});

const run = sampleRun("flood");

/** The lines for a sweep over two values of a setting, in which the second has these ratios. */
function linesFor(ratios: number[], metric = "throughput", unit = "commands/s", region = ""): string {
  const variants = variantsOf({}, { settings: readNodeSettings(["consensus.tickMs=5,50"], {}) });
  const turns = ratios.flatMap((ratio, place) =>
    variants.map(
      ({ side, traits }): Turn => ({
        side,
        name: nameOf(traits),
        run: place + 1,
        figures: [
          [metric, unit, side.isSecond ? ratio : 1],
          ["answered", "commands/s", 1],
        ],
        leaderRegion: side.isSecond ? region : "",
      }),
    ),
  );
  return verdictLines({ ...run, comparison: comparisonOf(turns, { runs: ratios.length }) }).join("\n");
}

test("a verdict names the faster side, or the runs that might tell", (t) => {
  t.regex(
    linesFor([2, 2, 2]),
    /^Verdict: tickMs=50 is faster\. Its throughput is 2.00 \(1.88 to 2.12\) times that of tickMs=5\.$/m,
  );
  t.regex(linesFor([0.5, 0.5, 0.5]), /tickMs=50 is slower/);
  t.regex(linesFor([2, 2, 2], "latency p50", "ms"), /tickMs=50 is slower/);
  t.regex(linesFor([1, 1.01, 0.99]), /tickMs=50 is as fast, within 10 %/);
  t.regex(linesFor([1, 1.2, 1.4]), /cannot tell .* --runs 20 might tell/);
  t.regex(linesFor([0.3, 1, 3]), /cannot tell .* Even --runs 100 may not tell/);
  t.regex(linesFor([2, 2]), /cannot tell from fewer than 3 runs/);
  t.regex(linesFor([2, 2, 2], "latency p50", "ms", "tokyo"), /In 3 of the runs, .* leaders in different regions/);
  t.notRegex(linesFor([0.5, 0.5, 0.5, Number.NaN], "latency p50", "ms"), /faster/, "its worst turn has no latency");
});

test("a result names the regions that are down, and compare notices a difference in them", (t) => {
  const downOf = (names: string[], nodes: number | number[], down: number | number[]) =>
    downSettings({ names, roundTripMs: [] }, { nodes, down });
  t.deepEqual(downOf(["near", "far"], 4, 0), {});
  t.deepEqual(downOf(["near", "far"], [10], [0, 1, 3]), {
    regionsDown: ["1 in far (of 10 nodes)", "2 in far and 1 in near (of 10 nodes)"],
  });
  const text = renderComparison(
    { ...run, settings: downOf(["far", "near"], 4, 1) },
    { ...run, settings: downOf(["near", "far"], 4, 1) },
  );
  t.regex(text, /regionsDown differs: 1 in near before, 1 in far after/);
  t.regex(text, /flood --against CHECKOUT.*\n$/);
});
