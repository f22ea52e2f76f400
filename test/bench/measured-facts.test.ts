/** A result says what was measured: how long floods took, which hosts were disturbed, and on which cores and threads. */
import { join } from "node:path";
import test from "ava";
import { at } from "../../bench/data/at.ts";
import { convertRunFile } from "../../bench/data/convert-run-file.ts";
import { mustHave } from "../../bench/data/must-have.ts";
import { readRun } from "../../bench/data/read-run.ts";
import type { RunFile } from "../../bench/data/run-file.ts";
import { summarize } from "../../bench/data/series.ts";
import { placement, setupLine } from "../../bench/data/setup.ts";
import { lengthFigures } from "../../bench/experiment/figures.ts";
import { loadFiguresOf } from "../../bench/load/keep-open.ts";
import { machineLine } from "../../bench/report/charts.ts";
import { warningsOf } from "../../bench/report/findings.ts";
import { captioned } from "../../bench/report/save-run.ts";
import { publishedFolder } from "../../bench/report/write-pages.ts";
import { type UsedHost, watchHosts } from "../../bench/testbed/remote/host-usage.ts";
import { throughputBenchmark } from "../../bench/verbs/throughput.ts";

const published = mustHave(readRun(join(publishedFolder, "throughput.json")));
const captionOf = (file: RunFile): string =>
  Object(captioned(at(throughputBenchmark.pictures(file), 0), file).spec.title).subtitle.join(" ");

test("a caption gives the longest flood if it is well above its planned length", (t) => {
  const captionAfter = (seconds: number): string => {
    const figures = lengthFigures(loadFiguresOf(1000 * seconds, 1000, {}));
    const rows = figures.map(([metric, unit, value]) => ({
      series: "",
      xName: "nodes",
      x: 4,
      run: 1,
      metric,
      unit,
      value,
    }));
    const summary = [...published.summary.filter(({ unit }) => unit !== "s"), ...summarize(rows)];
    return captionOf({ ...published, settings: { ...published.settings, seconds: 8 }, summary });
  };
  t.notRegex(captionAfter(9.9), /longest flood/);
  t.regex(captionAfter(10), /runs of 8 s.*the longest flood took 10\.0 s/);
});

test("a caption names the layout once, if the run file has it", (t) => {
  const { conditions: _, ...older } = published;
  const shared = { ...published, settings: { ...published.settings, sharedLayout: "single" } };
  t.regex(captionOf(published), /Layout of threads: single\./);
  t.is(captionOf(shared).match(/layout/gi)?.length, 1);
  t.notRegex(captionOf(convertRunFile(older)), /layout/i);
});

test("cores are told from hardware threads", (t) => {
  const setup = { ...published.setup, cores: 128, physicalCores: 64 };
  for (const line of [machineLine(setup, false), setupLine(setup), placement(128, 64)])
    t.regex(line, / 64 cores \(128 hardware threads\)/);
  t.regex(machineLine({ ...published.setup, cores: 128 }, false), /^A machine with 128 cores: /);
});

/** A connection to a machine whose two processors are always busy. Between two readings, it uses `ownMs` of their 2,000 ms. */
function busyHost(ssh: string, machine: string, ownMs: number): UsedHost {
  let seconds = 0;
  const read: UsedHost["read"] = async () => {
    seconds++;
    const totals = { coresBusyMs: 2000 * seconds, coresIdleMs: 0, ownMs: ownMs * seconds, atMs: 1000 * seconds };
    return { machine, processors: 2, ...totals };
  };
  return { ssh, read };
}

test("the warning of other programs names the host, and spares one that is listed several times", async (t) => {
  const since = await watchHosts([
    busyHost("north", "a", 500),
    busyHost("north", "a", 500),
    busyHost("me@north", "a", 1000),
    busyHost("west", "b", 500),
  ]);
  const otherProgramsByHost = await since();
  t.deepEqual(otherProgramsByHost, { "north and me@north": 0, west: 0.75 });
  const observation = { ...at(published.conditions?.observations ?? [], 0), otherPrograms: 0.75, otherProgramsByHost };
  for (const load of ["flood", "sustained"] as const) {
    const conditions = { clusters: [], warmUps: [], observations: [{ ...observation, load }], parts: [] };
    t.deepEqual(
      warningsOf({ ...published, conditions }).map(({ short }) => short),
      ["Other programs used up to 75 % of the host west."],
    );
  }
});
