/** The parts of `juno bench all` keep the rows that scripts read. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { validatorSeries } from "../../bench/data/metrics.ts";
import { usableProcessors } from "../../bench/testbed/cpu-mask.ts";
import { poolSeries } from "../../bench/verbs/cores/cores-part.ts";
import { benchFolders, runBench } from "./bench-process.ts";

const withMasks = usableProcessors().ok ? test.serial : test.serial.skip;

withMasks("the part cores has the rows of the pool (needs taskset)", async (t) => {
  const folders = benchFolders(t);
  const args = ["all", "--quick", "--runs", "1", "--only", "cores", "--set", "threads.layout=single"];
  const { code, stderr } = await runBench(folders, [...args, "--out", folders.out]);
  t.is(code, 0, stderr);
  const { rows } = JSON.parse(readFileSync(join(folders.out, "cores.json"), "utf8"));
  const rates = rows.filter(({ metric }) => metric === "rate").map(({ series }) => series);
  t.true(rates.includes(poolSeries) && rates.some((series) => series.startsWith(validatorSeries)), rates.join());
});
