/** Small parts of benchmarks. */

import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import test from "ava";
import { type Row, summarize } from "../../bench/data/series.ts";
import { askProcess } from "../../bench/testbed/measuring-process.ts";
import { readThreadTimes, serialThreads, threadOf, threadsObstacle } from "../../bench/testbed/thread-times.ts";
import { gasBenchmark, outliers } from "../../bench/verbs/gas.ts";
import { gasCases } from "../../bench/verbs/parts/gas-cases.ts";
import { runnerOf } from "../../bench/verbs/parts/gas-price.ts";
import { costTable } from "../../hopper/ir/cost-table.ts";
import { rules1 } from "../../hopper/ir/rules.ts";
import { runJuno } from "../cli/juno-process.ts";
import { sampleRun } from "./sample-run.ts";

// `juno bench gas` measures every entry of the cost table, and marks underpriced ones.

test("the quick form measures every entry of the cost table and writes its files", async (t) => {
  const out = mkdtempSync(join(tmpdir(), "juno-gas-test-"));
  t.teardown(() => rmSync(out, { recursive: true, force: true }));
  const { code, stdout, stderr } = await runJuno(["bench", "gas", "--quick", "--gas", "10000", "--json", "--out", out]);
  t.is(code, 0, stderr);
  const file = JSON.parse(stdout);
  t.deepEqual(JSON.parse(readFileSync(join(out, "gas.json"), "utf8")), file);
  t.true(readdirSync(out).includes("gas.csv"));
  const measured = new Set(file.rows.map(({ series }: Row) => series.split(":")[0]));
  t.deepEqual([...measured].sort(), Object.keys(costTable).sort());
  t.is(file.rows.length, gasCases.length);
  t.true(file.rows.every(({ value, unit }: Row) => Number.isFinite(value) && value >= 0 && unit === "ns/gas"));
});

test("gas grows in proportion to the rounds of each case", (t) => {
  for (const one of gasCases) {
    // Later rules charge more after the first mebibyte.
    const run = runnerOf(one, rules1);
    const [none, two, four] = [0, 2, 4].map((rounds) => run(rounds).gas);
    const [first, next] = [(two ?? 0) - (none ?? 0), (four ?? 0) - (two ?? 0)];
    t.true(first > 0, one.name);
    t.true(next > 0.5 * first && next < 2.5 * first, `${one.name}: ${first}, then ${next}`);
  }
});

test("entries above four times the median are marked, in the picture too, worst first", (t) => {
  // The median is 11, so entries above 44 are marked.
  const rows = [10, 45, 11, 9, 60, 44, 10].map((value, i): Row => {
    return { series: `add: ${i}`, xName: "", x: "", run: 1, metric: "processor time", unit: "ns/gas", value };
  });
  t.deepEqual(
    outliers(summarize(rows)).map(({ series }) => series),
    ["add: 4", "add: 1"],
  );
  const [picture] = gasBenchmark.pictures(sampleRun("gas", { rows }));
  t.regex(JSON.stringify(picture?.spec), /Above 4 times the median: underpriced/);
});

const endsItself = [process.execPath, "-e", 'process.kill(process.pid, "SIGINT")'] as const;

test("a Ctrl-C that reaches the measurement first is reported as Ctrl-C, not as a failed measurement", async (t) => {
  const stop = new AbortController();
  const asked = askProcess(endsItself, null, stop.signal);
  const late = sleep(300).then(() => stop.abort("Ctrl-C"));
  t.is(await asked.then(() => "an answer", String), "Ctrl-C");
  await late;
});

test("a measurement that ends by itself without an answer has failed", async (t) => {
  const silent = [process.execPath, "-e", ""] as const;
  await t.throwsAsync(askProcess(silent, null, new AbortController().signal), {
    message: "the measurement ended without an answer",
  });
});

test("threads are recognised by the part of their names that Linux keeps", (t) => {
  t.is(threadOf("node0/receiver"), "receiver");
  t.is(threadOf("node0/commit-tr"), "commit-tracker");
  t.is(threadOf("node12/commit-t"), "commit-tracker");
  t.is(threadOf("node12/consensu"), "consensus");
  t.is(threadOf("node0/verify-3"), "verifier");
  t.is(threadOf("node12/ahead-3"), "ahead");
  t.is(threadOf("node0/log"), "log");
  t.true(serialThreads.includes(threadOf("node0/hasher")));
  t.is(threadOf("node0/lo"), "other");
  t.is(threadOf("V8Worker"), "other");
});

(threadsObstacle() === undefined ? test : test.skip)(
  "a thread that has run calls ahead keeps its time when it ends",
  async (t) => {
    const named = `require("node:fs").writeFileSync("/proc/thread-self/comm", "node0/ahead-0");
    require("node:worker_threads").parentPort.on("message", () => {}).postMessage("named");`;
    const worker = new Worker(named, { eval: true });
    await once(worker, "message");
    const { ahead } = readThreadTimes(process.pid);
    await worker.terminate();
    t.true(ahead > 0);
    t.true(readThreadTimes(process.pid).ahead >= ahead);
  },
);
