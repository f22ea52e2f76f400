/** Each verb that takes a workload measures one with intended refusals. */
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import test, { type ExecutionContext } from "ava";
import { mustHave } from "../../bench/data/must-have.ts";
import { readRun } from "../../bench/data/read-run.ts";
import type { RunFile } from "../../bench/data/run-file.ts";
import { startBenchCluster } from "../../bench/testbed/bench-cluster.ts";
import { namespacesObstacle } from "../../bench/testbed/links/network-namespace.ts";
import { isNear, leftNothing } from "./bench-measured.ts";
import { benchFolders, runBench, runBenchHere } from "./bench-process.ts";
import { rowsOf } from "./bench-run-file.ts";

const withHosts = namespacesObstacle() === undefined ? test.serial : test.serial.skip;
const allowed = "export const allowRefusals = true;";
const setup = `export const setup = ({ ledger }) => ledger.sendAll(["CreateAccount Ann"]);`;
/** Any four requests of a generator in a row have one refusal. */
const everyFourth = `${setup} let count = 0;
  export const next = () => \`AdjustAccount \${count++ % 4 === 0 ? "Nobody" : "Ann"} 1%1\`;`;

async function run(t: ExecutionContext, source: string, line: string, runner = runBenchHere) {
  const folders = benchFolders(t);
  const workload = join(folders.temporary, "..", "load.mjs");
  writeFileSync(workload, source);
  const result = await runner(folders, [...line.split(" "), "--quick", "--workload", workload, "--out", folders.out]);
  leftNothing(t, folders);
  return { ...result, out: folders.out };
}

/** Checks the table, the JSON and the pictures of a run that has refused `percent` of each measurement. */
async function measuredWith(
  t: ExecutionContext,
  line: string,
  { source = everyFourth, percent = 25, within = 1e-9, reason = /Nobody/, runner = runBenchHere } = {},
): Promise<RunFile & { readonly stdout: string }> {
  const { code, stdout, stderr, out } = await run(t, allowed + source, line, runner);
  t.is(code, 0, stderr);
  const file = mustHave(readRun(out));
  const totals = rowsOf(file.rows, "total throughput");
  const successes = rowsOf(file.rows, "successful throughput");
  for (const [place, { value }] of rowsOf(file.rows, "refused share").entries()) {
    isNear(t, value, percent, within);
    isNear(t, successes[place].value, totals[place].value * (1 - value / 100));
  }
  t.regex(file.refusals.reasons[0].reason, reason);
  t.regex(stdout, /all\/s +successful\/s +refused, %\n.*\d/);
  const pictures = [...stderr.matchAll(/^Picture: (.*)\.png$/gm)].map(([, path]) => `${path}.svg`);
  t.true(pictures.includes(join(out, `${file.benchmark}-refusals.svg`)));
  for (const text of [stdout, ...[...pictures, join(out, "figures.md")].map((path) => readFileSync(path, "utf8"))]) {
    t.regex(text, /[\d.]+ % of all requests were refused\. The most frequent reason/);
    t.regex(text, reason);
    t.notRegex(text, /NaN|undefined|Infinity/);
  }
  return { ...file, stdout };
}

test.serial("without the export, a refusal ends the run, and the message names the export", async (t) => {
  const { code, stderr } = await run(t, everyFourth, "flood -n 1 --keys 1 --commands 8");
  t.is(code, 1);
  t.regex(stderr, /load\.mjs: a command was refused: .*Nobody.*`export const allowRefusals = true`/);
});

test.serial("throughput: batches and single commands of two generators, without the warm-up", async (t) => {
  const line = "throughput -n 1 --keys 2 --generators 2 --commands 64 --runs 1 --audit";
  const { refusals, rows } = await measuredWith(t, line, { runner: runBench });
  t.like(refusals, { requests: 128, refused: 32 });
  const ratesOf = (metric: string) => rowsOf(rows, metric).map(({ value }) => value);
  t.deepEqual(ratesOf("total throughput"), ratesOf("throughput"));
});

test.serial("latency: refused queries count too", async (t) => {
  const source = `${setup} let count = 0;
    const requests = ["lost", "1", "lost"].map((query) => ({ module: "demo/juno", query }));
    export const next = () => [...requests, "AdjustAccount Ann 1%1", "AdjustAccount Nobody 1%1"][count++ % 5];`;
  const line = "latency -n 1 --keys 1 --rates 10,20 --seconds 1 --warm-up 0 --runs 1";
  const { refusals } = await measuredWith(t, line, { source, percent: 60, reason: /lost/ });
  t.like(refusals, { requests: 30, refused: 18, reasons: [{ count: 12 }, { count: 6 }] });
});

test.serial("a comparison judges the successful commands", async (t) => {
  const { comparison } = await measuredWith(t, "flood -n 1 --keys 1 --commands 32 --runs 3 --against .");
  t.is(comparison.loads[0].figures[0].metric, "successful throughput");
  t.is(comparison.loads[0].refusesMore, undefined);
});

test.serial("a variant that refuses everything is not called faster", async (t) => {
  const source = `${allowed} ${setup}
    export const next = ({ payload }) => \`AdjustAccount \${payload > 10 ? "Nobody" : "Ann"} 1%1\`;`;
  const { stdout, stderr } = await run(t, source, "flood -n 1 --keys 1 --commands 16 --runs 3 --payload 10,20");
  // Noise can make it slower.
  t.regex(stdout, /^Verdict: (.*payload=20 refuses more \(100 % against 0 %\)|payload=20 is slower)/m, stderr);
});

test.serial("cores: commands that were signed beforehand", async (t) => {
  const line = "cores --only validator --cores 1 --keys 1 --commands 128 --runs 1 --set threads.layout=single";
  await measuredWith(t, line, { runner: runBench });
});

test.serial("a flood under a fault", async (t) => {
  const source = `export const next = () => "AdjustAccount Nobody 1%1";`;
  await measuredWith(t, "flood --fault kill --keys 1 --open 1 --warm-up 0 --runs 1", { source, percent: 100 });
});

test.serial("bench against", async (t) => {
  await measuredWith(t, `against ${resolve(".")} --nodes 1 --keys 1 --commands 32 --runs 3`);
});

test.serial("a running cluster, in floods and at a steady rate", async (t) => {
  const { signal } = new AbortController();
  await using cluster = await startBenchCluster({ nodes: 1, engine: "simd", set: [], signal });
  const line = `cluster ${cluster.layout.dir} --yes`;
  // The ten commands that go one at a time have two or three refusals.
  await measuredWith(t, `${line} --commands 16`, { within: 0.21 });
  t.like((await measuredWith(t, `${line} --rates 20`)).refusals, { requests: 20, refused: 5 });
});

withHosts("hosts in network namespaces (needs root and iproute2)", async (t) => {
  const source = `export const next = () => "AdjustAccount Nobody 1%1";`;
  await measuredWith(t, "hosts --nodes 1 --mbit 100 --keys 1 --commands 16", { source, percent: 100 });
});
