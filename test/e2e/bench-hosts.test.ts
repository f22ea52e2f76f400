/** `juno bench hosts`, whose clusters and clients run in network namespaces. */
import { readdirSync } from "node:fs";
import test from "ava";
import { limitsOf } from "../../bench/report/findings.ts";
import { namespacesObstacle } from "../../bench/testbed/links/network-namespace.ts";
import { benchFolders, processesOf, runBench, runBenchHere } from "./bench-process.ts";
import { readRunFile, rowsOf } from "./bench-run-file.ts";

const obstacle = namespacesObstacle();
const withHosts = obstacle === undefined ? test.serial : test.serial.skip;
const needs = obstacle === undefined ? "" : ` (skipped: ${obstacle})`;

withHosts(`each size has a limit, a warm-up and elections of its own${needs}`, async (t) => {
  const folders = benchFolders(t);
  const line = "hosts --quick --nodes 2,4 --commands 200 --open 64 --warm-up 0 --out";
  const { pid, code, stderr } = await runBench(folders, [...line.split(" "), folders.out]);
  t.is(code, 0, stderr);
  const run = readRunFile(t, folders.out, "hosts", ["hosts"]);
  const names = ["nodes=2, 10 Mbit/s, 0 ms, demo", "nodes=4, 10 Mbit/s, 0 ms, demo"];
  t.deepEqual(
    limitsOf(run).map(({ name }) => name),
    names,
  );
  t.deepEqual(
    run.conditions.warmUps.map(({ name }) => name),
    names,
  );
  for (const metric of ["rate", "elections"])
    t.deepEqual(
      rowsOf(run.rows, metric).map(({ x }) => x),
      [2, 4],
    );
  t.is(run.comparison, undefined, "sizes that take no turns are not compared");
  t.deepEqual([processesOf(folders), readdirSync(folders.temporary)], [[], []]);
  t.false(readdirSync("/run/netns").some((name) => name.startsWith(`juno-bench-${pid}-`)));
});

withHosts(`Ctrl-C keeps the figures and the elections of the networks that have ended${needs}`, async (t) => {
  const folders = benchFolders(t);
  const line = "hosts --quick --nodes 1 --workload demo --seconds 1 --warm-up 0 --json --out";
  const { code, stdout } = await runBench(folders, [...line.split(" "), folders.out], (text) =>
    text.includes("run 1 of 1, 100 Mbit/s"),
  );
  t.is(code, 1);
  t.like(rowsOf(JSON.parse(stdout).rows, "elections")[0], { x: "unlimited, 0 ms", traits: { mbit: 0, delayMs: 0 } });
  t.deepEqual([processesOf(folders), readdirSync(folders.temporary)], [[], []]);
});

withHosts(`each network gets its own rate and delay on the same hosts${needs}`, async (t) => {
  const folders = benchFolders(t);
  const line = "hosts --quick --nodes 2 --workload demo --commands 64 --warm-up 0 --json --out";
  const { code, stdout, stderr } = await runBenchHere(folders, [...line.split(" "), folders.out]);
  t.is(code, 0, stderr);
  const { rows, conditions } = JSON.parse(stdout);
  const alone = rowsOf(rows, "latency p50", "demo, one at a time");
  t.deepEqual(
    alone.map(({ x }) => x),
    ["unlimited, 0 ms", "100 Mbit/s, 0 ms", "10 Mbit/s, 0 ms", "unlimited, 40 ms"],
  );
  t.true(alone[3].value > 4 * 40, "a command and its votes pass the relays");
  t.true(conditions.observations.every(({ traits, usage }) => usage.link > 0 === traits.mbit > 0));
});
