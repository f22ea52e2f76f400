/** Findings and pictures follow from the traits of measurements, and not from their labels. */
import { join } from "node:path";
import test from "ava";
import { mustHave } from "../../bench/data/must-have.ts";
import { withTraits } from "../../bench/data/old-labels.ts";
import { readRun } from "../../bench/data/read-run.ts";
import type { RunFile } from "../../bench/data/run-file.ts";
import type { WithTraits } from "../../bench/data/traits.ts";
import { limitsOf, warningsOf } from "../../bench/report/findings.ts";
import type { Report } from "../../bench/report/report.ts";
import { publishedFolder } from "../../bench/report/write-pages.ts";
import { coresBenchmark } from "../../bench/verbs/cores.ts";
import { faultsBenchmark, floodBenchmark } from "../../bench/verbs/flood.ts";
import { hostSizesReport, hostsReport } from "../../bench/verbs/hosts.ts";
import { latencyBenchmark, sizesBenchmark } from "../../bench/verbs/latency.ts";
import { peersBenchmark } from "../../bench/verbs/peers.ts";
import { recoveryBenchmark } from "../../bench/verbs/recovery.ts";
import { separateBenchmark } from "../../bench/verbs/throughput.ts";
import { savedRun } from "./saved-run.ts";

const backwards = (label: string): string => [...label].reverse().join("");

/** Spells the label of everything that has traits backwards. */
function reworded(run: RunFile): RunFile {
  const inEach = <Item extends WithTraits>(items: readonly Item[], field: string): Item[] =>
    items.map((item) => {
      const label = item[field];
      return item.traits === undefined ? item : { ...item, [field]: backwards(label) };
    });
  const field = run.benchmark === "peers" ? "x" : "series";
  const [rows, samples, summary] = [run.rows, run.samples, run.summary].map((items) => inEach(items, field));
  const conditions = Object.entries(run.conditions).map(([kind, items]) => [kind, inEach(items, "name")]);
  return { ...run, rows, samples, summary, conditions: Object.fromEntries(conditions) };
}

/** All but the texts: the limits, the warnings, and each picture's points and the measurements of its caption. */
function decisionsOf(run: RunFile, { pictures }: Report): object {
  return {
    limits: limitsOf(run).map(({ resource, share }) => [resource, share]),
    warnings: warningsOf(run).map(({ short }) => short),
    pictures: pictures(run).map(({ name, spec, shows = () => true }) => ({
      name,
      numbers: JSON.stringify(spec).match(/"(x|y|value|min|max)":[\d.e-]+/g),
      shown: run.conditions.observations.map(shows),
    })),
  };
}

const published = [
  floodBenchmark,
  faultsBenchmark,
  latencyBenchmark,
  peersBenchmark,
  recoveryBenchmark,
  hostSizesReport,
].map((report): [RunFile, Report] => [mustHave(readRun(join(publishedFolder, `${report.name}.json`))), report]);
const saved = [hostsReport, sizesBenchmark, separateBenchmark].map(
  (report) => [savedRun(report.name), report] as const,
);
const ofLayouts = [mustHave(readRun("test/bench/run-of-layouts.json")), coresBenchmark] as const;

for (const [run, report] of [...published, ...saved, ofLayouts])
  test(`other labels change no finding and no point of a picture: ${report.name}`, (t) => {
    t.notDeepEqual(reworded(run).summary, run.summary);
    t.deepEqual(decisionsOf(reworded(run), report), decisionsOf(run, report));
  });

test("a run file that has traits gets no further ones from its labels", (t) => {
  const run = mustHave(readRun(join(publishedFolder, "latency.json")));
  const withoutTraits = { ...run.rows[0], series: "cores=1", traits: undefined };
  t.is(withTraits({ ...run, rows: [withoutTraits, ...run.rows] }).rows[0].traits, undefined);
});
