/** Benchmarks with `--processes`. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { readRun, renderComparison } from "../../bench/compare.ts";
import { mustHave } from "../../bench/harness/bench-cluster.ts";
import { availableProcessors } from "../../config/available-processors.ts";
import { sampleRun } from "../bench/sample-run.ts";
import { leftNothing } from "../e2e/bench-measured.ts";
import { benchFolders, runBenchHere } from "../e2e/bench-process.ts";
import { rowsOf } from "../e2e/bench-run-file.ts";

test.serial("a run names its processes, counts each once, and leaves out what it cannot measure", async (t) => {
  const folders = benchFolders(t);
  const line = "throughput -n 1,7 --processes 1 --quick --workload demo --commands 2000 --audit --out";
  const { code, stderr } = await runBenchHere(folders, [...line.split(" "), folders.out]);
  t.is(code, 0, stderr);
  t.is(stderr.match(/^audit: the log is valid/gm)?.length, 2);
  const run = mustHave(readRun(folders.out));
  t.is(run.settings.processes, 1);
  t.deepEqual(
    run.conditions?.clusters.map(({ processes, layouts }) => [processes, ...layouts]),
    [
      [1, "single"],
      [1, "single"],
    ],
  );
  t.false(run.rows.some(({ metric }) => metric === "estimated ceiling"));
  for (const { series, x, value } of rowsOf(run.rows, "CPU per command and node")) {
    const rate = rowsOf(run.rows, "throughput").find((row) => row.series === series && row.x === x)?.value ?? 0;
    t.true(
      (value * Number(x) * rate) / 1e6 < availableProcessors() + 0.5,
      `${x} nodes have used more processors than there are`,
    );
  }
  t.regex(readFileSync(join(folders.out, "throughput.svg"), "utf8"), /with --processes 1/);
  t.regex(renderComparison(sampleRun("throughput"), run), /the setting processes differs: not given before, 1 after/);
  leftNothing(t, folders);
});

test.serial("a flood reports the memory of processes", async (t) => {
  const folders = benchFolders(t);
  const line = "flood --processes 1 --quick --workload demo --commands 500 --out";
  const { code, stdout, stderr } = await runBenchHere(folders, [...line.split(" "), folders.out]);
  t.is(code, 0, stderr);
  t.regex(stdout, /greatest memory of a process/);
  t.notRegex(stdout, /memory of a node/);
});
