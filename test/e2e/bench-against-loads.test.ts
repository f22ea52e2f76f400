/** `--against` with the other verbs and loads, and this checkout on both sides. */
import test, { type ExecutionContext } from "ava";
import { mustHave } from "../../bench/data/must-have.ts";
import { readRun } from "../../bench/data/read-run.ts";
import { leftNothing } from "./bench-measured.ts";
import { benchFolders, runBenchHere } from "./bench-process.ts";

async function compared(t: ExecutionContext, line: string) {
  const folders = benchFolders(t);
  const flags = ["--quick", "--workload", "demo", "--against", ".", "--out", folders.out];
  const { code, stdout, stderr } = await runBenchHere(folders, [...line.split(" "), ...flags]);
  t.is(code, 0, stderr);
  leftNothing(t, folders);
  const judged = [...stdout.matchAll(/^Verdict \((.*?)\): .* Its (.*?) is /gm)].map(
    ([, load, figure]) => `${load}: ${figure}`,
  );
  return { stdout, judged, file: mustHave(readRun(folders.out)) };
}

test.serial("throughput judges both kinds of batching, and twenty runs use two pairs of clusters", async (t) => {
  const { judged, file } = await compared(t, "throughput -n 2 --processes 1 --delay 1 --commands 16 --runs 20");
  t.deepEqual(judged, ["nodes=2, batched: throughput", "nodes=2, single: throughput"]);
  t.is(file.conditions.clusters.length, 4);
});

test.serial("latency judges the median of each rate", async (t) => {
  const { judged } = await compared(t, "latency -n 1 --via gateway --rates 5 --seconds 1 --warm-up 0");
  t.deepEqual(judged, ["gateway, 5/s: latency p50"]);
});

test.serial("both sides suffer a fault", async (t) => {
  const { stdout } = await compared(t, "flood --fault kill --open 1 --runs 1");
  t.regex(stdout, /^kill, other checkout .*\nkill, this checkout /m);
  t.regex(stdout, /^Verdict: cannot tell from fewer than 3 runs/m);
});
