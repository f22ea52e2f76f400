/** Benchmarks with `--processes`. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { mustHave } from "../../bench/data/must-have.ts";
import { readRun } from "../../bench/data/read-run.ts";
import { silentSession } from "../../bench/experiment/session.ts";
import { startLoadedCluster } from "../../bench/testbed/bench-cluster.ts";
import { renderComparison } from "../../bench/verbs/compare.ts";
import { availableProcessors } from "../../config/available-processors.ts";
import { sampleRun } from "../bench/sample-run.ts";
import { leftNothing } from "../e2e/bench-measured.ts";
import { benchFolders, runBench, runBenchHere } from "../e2e/bench-process.ts";
import { rowsOf } from "../e2e/bench-run-file.ts";
import { importing } from "../e2e/cluster-processes.ts";
import { writeMutatedActors } from "../loading/bundle.ts";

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

test.serial("an audit counts the last commands, even if the node's stop loses their commit certificate", async (t) => {
  const losing = {
    name: "stop-loses-held-writes",
    breaks: "an orderly stop stores all commits",
    file: "cluster/threads/consensus/consensus-host.ts",
    find: "...releaseHeld(state)",
    replace: "",
  };
  const { NODE_OPTIONS = "" } = process.env;
  t.teardown(() => void Object.assign(process.env, { NODE_OPTIONS }));
  Object.assign(process.env, importing(await writeMutatedActors([losing])));
  const folders = benchFolders(t);
  // With slow ticks, the node holds the certificate back for half a second.
  const slowTicks = "--set consensus.tickMs=100 --set consensus.candidateDelayMs=100";
  const line = `flood -n 1 --quick --workload demo --commands 20 --warm-up 0 --audit ${slowTicks} --out`;
  const { code, stderr } = await runBenchHere(folders, [...line.split(" "), folders.out]);
  t.is(code, 0, stderr);
  t.regex(stderr, /exactly the 20 commands/);
});

test.serial("a flood reports the memory of processes", async (t) => {
  const folders = benchFolders(t);
  const line = "flood --processes 1 --quick --workload demo --commands 500 --out";
  const { code, stdout, stderr } = await runBenchHere(folders, [...line.split(" "), folders.out]);
  t.is(code, 0, stderr);
  t.regex(stdout, /greatest memory of a process/);
  t.notRegex(stdout, /memory of a node/);
});

test.serial(
  "members can be down in shared processes, and the result names each variant's voting and batching",
  async (t) => {
    const folders = benchFolders(t);
    const line = "flood -n 16 --down 5 --delay 0,17 --processes 1 --quick --workload demo --commands 300 --audit --out";
    const { code, stdout, stderr } = await runBenchHere(folders, [...line.split(" "), folders.out]);
    t.is(code, 0, stderr);
    t.is(stderr.match(/^audit: the log is valid/gm)?.length, 2);
    const printed = stdout.replaceAll(/\s+/g, " ");
    t.regex(printed, /votes through the leader \(delay=0\) and to all \(delay=17\)/);
    t.regex(printed, /batch delay (32|64) ms \(delay=0\) and 20 ms \(delay=17\)/);
    t.regex(renderComparison(sampleRun("flood"), mustHave(readRun(folders.out))), /votes differs/);
    leftNothing(t, folders);
  },
);

test.serial("nodes that are down never start, and opening accounts shows its progress", async (t) => {
  const shown: string[] = [];
  const bar = (unit: string, total: number) => (done: number) => void shown.push(`${done} of ${total} ${unit}`);
  const session = { ...silentSession(new AbortController().signal, 1), engine: "simd", set: [], bar };
  const workload = { name: "money", keys: 1, accounts: 1010 };
  await using cluster = await startLoadedCluster({ nodes: 4, down: 1, processes: 1 }, workload, session);
  t.deepEqual(
    cluster.layout.nodes.map(({ dir }) => existsSync(join(dir, "data", "ledger.sqlite"))),
    [true, true, true, false],
  );
  t.true(shown.length > 2);
  t.is(shown.at(-1), "1010 of 1010 accounts opened");
});

test.serial("a sweep whose last size needs too many open files is refused before its first", async (t) => {
  const line = "throughput --workload demo --nodes 4,64 --processes 2";
  const limited = ["sh", "-c", 'ulimit -n 1024 && exec "$@"', "sh"];
  const { code, stderr } = await runBench(benchFolders(t), line.split(" "), undefined, limited);
  t.is(code, 1);
  t.regex(stderr, /32 of 64 nodes .* use more --processes/);
  t.notRegex(stderr, /Estimated duration|nodes=4/);
});
