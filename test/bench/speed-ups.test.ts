/** A slow start must not count towards a speed-up, and a run must report a speed-up above the ideal. */
import test from "ava";
import { type Summary, summarize } from "../../bench/data/series.ts";
import { nameOf } from "../../bench/data/traits.ts";
import { leadInOf } from "../../bench/experiment/run-experiment.ts";
import { blocksOf } from "../../bench/experiment/treatment.ts";
import { threadsObstacle } from "../../bench/testbed/thread-times.ts";
import type { CoresFigure } from "../../bench/verbs/cores/cores-part.ts";
import { aboveIdealNotes, excessNotes, rowsOf } from "../../bench/verbs/cores/figures.ts";
import { mergedFigures, turnOf } from "../../bench/verbs/cores/slices.ts";
import { plannedOn } from "./made-up-cores.ts";

test("a cluster is never suspended, unless it is compared with other clusters", (t) => {
  const namesOf = (hasMasks: boolean): string[][] => {
    const { experiment } = plannedOn(2, hasMasks, { only: ["validator", "cluster", "threads"], set: [] });
    return blocksOf(experiment.treatments).map((block) => block.map(({ variant }) => nameOf(variant.traits)));
  };
  const layouts = ["single", "packed", "spread"].map((layout) => `one validator, ${layout}`);
  // Without /proc, a run leaves out the part `threads`.
  const threads = threadsObstacle() === undefined ? [["4 nodes, spread"]] : [];
  t.deepEqual(namesOf(true), [layouts, ["4 nodes"], ...threads]);
  t.deepEqual(namesOf(false)[0]?.slice(-2), ["4 nodes, verifying threads=1", "4 nodes, verifying threads=2"]);
});

test("a slow start does not raise the speed-up of work that scales perfectly", (t) => {
  const speedUpOf = (run: number, firstRates: readonly number[]): number => {
    const { leadIn, slices } = turnOf([1, 2], { rounds: 2, run });
    const figures = slices.map(({ count }, place) => ({
      series: String(count),
      unit: "commands/s",
      value: count * (firstRates[leadIn.length + place] ?? 100),
    }));
    const rates = new Map(mergedFigures(figures).map(({ series, value }) => [series, value]));
    return Number(rates.get("2")) / Number(rates.get("1"));
  };
  t.deepEqual([speedUpOf(1, [70]), speedUpOf(2, [70])], [2, 2]);
  t.deepEqual([speedUpOf(1, [50, 60]), speedUpOf(2, [50, 60])], [2.5, 1.6], "a longer one affects both sides in turn");
});

test("the flood after a suspension has a message for each key", (t) => {
  const flood = { batched: true, batch: 16, open: 128, seconds: 10 };
  t.deepEqual(
    [16, 256].map((keys) => leadInOf(flood, keys).count),
    [2000, 4096],
  );
  t.is(leadInOf({ ...flood, count: 50 }, 256).count, 50);
});

test("each speed-up above the ideal is reported with the cost of a command on both sides", (t) => {
  const figures = (value: number, cpuUs: number): CoresFigure[] => [
    { series: "4 nodes", unit: "commands/s", value, cpuUs },
  ];
  const summaryAt = (rate: number): Summary[] =>
    summarize(
      rowsOf(
        new Map([
          [1, figures(1000, 990)],
          [2, figures(rate, 900)],
        ]),
        1,
      ),
    );
  t.deepEqual(excessNotes(summaryAt(2140)), [
    "4 nodes: the speed-up of 2.14 is above the ideal of 2. CPU per command is 900.0 µs with 2 cores, and 990.0 µs with 1.",
  ]);
  const summaries = [1990, 2000, 2010, 2140].map(summaryAt);
  t.deepEqual(
    summaries.map((summary) => excessNotes(summary).length),
    [0, 0, 1, 1],
  );
  t.deepEqual(
    summaries.map((summary) => aboveIdealNotes(summary).length),
    [0, 0, 0, 1],
  );
});
