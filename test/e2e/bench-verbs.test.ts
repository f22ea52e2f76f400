/** Runs each verb of `juno bench` in its quickest form, and checks its files and figures. */

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import type { Setup } from "../../bench/data/setup.ts";
import { startBenchCluster } from "../../bench/testbed/bench-cluster.ts";
import { usableProcessors } from "../../bench/testbed/cpu-mask.ts";
import { serialThreads } from "../../bench/testbed/thread-times.ts";
import type { Verdict } from "../../bench/verbs/check/judge.ts";
import { ratioGroups } from "../../bench/verbs/check/ratios/groups.ts";
import { isNear, leftNothing, measured, valuesOf } from "./bench-measured.ts";
import { benchFolders, runBench, runBenchHere } from "./bench-process.ts";
import { oneOf, readRunFile, rowsOf } from "./bench-run-file.ts";

const bounds = new URL("../../bench/bounds.json", import.meta.url);

test.serial("first, and a comparison of its runs", async (t) => {
  const folders = benchFolders(t);
  const { rows, settings, summary } = await measured(t, "first --quick --nodes 1 --commands 50 --runs 2", { folders });
  t.like(settings, { nodes: 1, commands: 50, runs: 2, alone: 50 });
  t.true(rows.every(({ value }) => value > 0));
  t.deepEqual(
    summary.map(({ metric, runs }) => `${metric}: ${runs}`),
    [
      "batch test:50: 2",
      "many test:50: 2",
      "one command at a time, p50: 2",
      "one command at a time, p99: 2",
      "CPU of all nodes, batch: 2",
      "CPU of all nodes, many: 2",
      "CPU of all nodes, one at a time: 2",
    ],
  );
  const p99 = rowsOf(rows, "one command at a time, p99");
  t.true(rowsOf(rows, "one command at a time, p50").every(({ value }, run) => value <= (p99[run]?.value ?? 0)));

  const same = await runBenchHere(folders, ["compare", folders.out, join(folders.out, "first.json")]);
  t.is(same.code, 0, same.stderr);
  t.is(same.stdout.match(/ 1\.00 x/g)?.length, summary.length);
  t.notRegex(same.stdout, /Warning|apart {2}/);
  const foreign = new URL("../../docs/benchmarks/micro.json", import.meta.url).pathname;
  const other = await runBenchHere(folders, ["compare", folders.out, foreign]);
  t.is(other.code, 2);
  t.regex(other.stderr, /is of first, .*micro\.json of micro/);
});

test.serial("throughput", async (t) => {
  const line = "throughput --nodes 4 --down 1 --audit --quick --commands 50 --runs 1 --keys 3 --accounts 7";
  const { rows, settings } = await measured(t, line);
  t.like(settings, { workload: "money", keys: 3, accounts: 7, down: 1, audit: true });
  for (const series of ["client batching (batch test)", "leader batching (many test)"]) {
    t.true(oneOf(rows, "throughput", series) > 0 && oneOf(rows, "CPU per command and node", series) > 0);
    t.true(oneOf(rows, "latency p50 in the flood", series) <= oneOf(rows, "latency p99 in the flood", series));
    t.true(oneOf(rows, "leader's bytes per command", series) > 2 * 64, "two followers get each signature");
    const commands = oneOf(rows, "commands in the flood", series);
    t.true(commands >= 50);
    isNear(t, commands / oneOf(rows, "length of the flood", series), oneOf(rows, "throughput", series));
  }
  t.is(rows.length, 22);
});

const withMasks = usableProcessors().ok ? test.serial : test.serial.skip;

withMasks("cores (needs taskset)", async (t) => {
  const line = "cores --quick --audit --workload demo --nodes 1 --cores 1 --commands 50 --set threads.layout=spread";
  // As a process, since it changes its own CPU mask.
  const { rows } = await measured(t, line, {
    run: runBench,
    pictures: ["cores", "cores-speed-up", "cores-cluster", "cores-threads"],
  });
  const checkers = ["verifier pool", "independent processes"];
  for (const one of [...checkers, "one validator, spread", "1 nodes, client batching", "1 nodes, leader batching"])
    t.true(oneOf(rows, "rate", one) > 0);
  // On one core, the rate cannot exceed a second divided by the time of one signature.
  for (const one of checkers) t.true(oneOf(rows, "rate", one) * oneOf(rows, "CPU per signature", one) <= 1_020_000);
  for (const one of ["one validator", "client batching"]) {
    const threads = new Map(valuesOf(rows, "time of a thread", one));
    // The hasher starts only with a large batch.
    t.true(serialThreads.every((name) => (name === "hasher" ? threads.has(name) : (threads.get(name) ?? 0) > 0)));
  }
});

test.serial("flood", async (t) => {
  const { rows, samples, settings } = await measured(
    t,
    "flood --nodes 1 --commands 500 --warm-up 0 --runs 1 --every 50 --keys 2 --audit --workload examples/workload/scores.mjs --set consensus.batchCommandsMax=5",
  );
  t.like(settings, {
    nodes: 1,
    commands: 500,
    runs: 1,
    every: 50,
    batched: false,
    workload: "scores.mjs",
    set: ["consensus.batchCommandsMax=5"],
  });
  t.true(oneOf(rows, "batch size, mean") <= 5);
  t.is(oneOf(rows, "commands in the flood"), 500);
  isNear(t, 500 / oneOf(rows, "length of the flood"), oneOf(rows, "throughput"));
  t.true(oneOf(rows, "throughput") > 0 && oneOf(rows, "latency p50") <= oneOf(rows, "latency p99"));
  const memory = rowsOf(samples, "memory", "largest node");
  t.is(oneOf(rows, "greatest memory of a node"), Math.max(...memory.map(({ value }) => value)));
  // All samples together have the flood. Their clock has whole milliseconds.
  const times = memory.map(({ x }) => Number(x));
  const committed = (errorMs: number) =>
    samples
      .filter(({ metric }) => metric === "throughput")
      .reduce((sum, { x, value }, at) => sum + (value * (Number(x) - (times[at] ?? 0) + errorMs)) / 1000, 0);
  t.true(committed(-1) <= 500 && committed(1) >= 500, `${committed(0)} of 500 committed`);
});

test.serial("latency", async (t) => {
  const line = "latency --nodes 1 --rates 50 --seconds 1 --warm-up 0 --runs 1 --keys 2 --accounts 10";
  const { rows, samples, settings } = await measured(t, line, {
    pictures: ["latency", "latency-percentiles", "latency-stages", "latency-gateway"],
  });
  const rate = 50;
  const at = rows.filter(({ x }) => x === rate);
  const percentiles = ["p50", "p90", "p99", "p99.9", "max"].map((name) => oneOf(at, "latency", name));
  t.deepEqual(
    percentiles,
    [...percentiles].sort((a, b) => a - b),
  );
  t.is(oneOf(at, "unanswered"), 0);
  for (const stage of ["syncs and votes", "applying"]) t.true(oneOf(at, "median by stage", stage) > 0, stage);
  const staged = rowsOf(at, "median by stage").reduce((sum, { value }) => sum + value, 0);
  t.true(staged >= oneOf(at, "latency", "p50") - 1e-9, "the rest is shown");
  const answered = oneOf(at, "answered");
  t.true(answered < 2 * rate, `${answered} of ${rate} a second answered`);
  const curve = rowsOf(samples, "percentile curve", `${rate}/s`).map(({ value }) => value);
  t.deepEqual(
    curve,
    [...curve].sort((a, b) => a - b),
  );
  isNear(t, curve.at(-1) ?? 0, oneOf(at, "latency", "max"), 0.01);
  const drainMs = 1000 * Number(settings.drainSeconds);
  for (const way of ["gateway", "gateway with keys"]) {
    t.true(oneOf(rows, "latency by way", `${way}, p50`) <= oneOf(rows, "latency by way", `${way}, p99`));
    // On a busy machine, no answer may come within the one second in which the rate is counted.
    if (process.platform === "linux") t.true(oneOf(rows, "CPU of the gateway per command", way) > 0);
    else t.false(rows.some(({ metric }) => metric === "CPU of the gateway per command"));
    t.true(oneOf(rows, "latency by way", `${way}, p50`) < drainMs, "most commands are answered");
  }
});

test.serial("cluster: steady queries, a workload's mistakes, and Ctrl-C", async (t) => {
  const folders = benchFolders(t);
  await using cluster = await startBenchCluster({
    nodes: 1,
    engine: "simd",
    set: [],
    signal: new AbortController().signal,
  });
  const args = ["cluster", cluster.layout.dir, "--yes", "--quick", "--out", folders.out];
  const announced = async (...flags: string[]) =>
    (await runBenchHere(folders, ["cluster", cluster.layout.dir, ...flags])).stderr;
  t.regex(await announced(), /up to 40,346 transfers/);
  t.regex(await announced("--seconds", "10"), /as many transfers .* 6 floods of 10 s/);
  t.regex(await announced("--commands", "5000"), /up to 40,346 transfers/);
  t.regex(await announced("--commands", "5000", "--warm-up", "5"), /as many transfers .* 6 floods of 5000 commands/);
  const mistakes = [
    ["export const next = () => 'transfer(A->B, 1%1)'", "a command was refused"],
    ["export const next = () => 7", "next: must return a text"],
    ["export const next = () => { throw new Error('empty') }", "next: empty (line 1)"],
    ["export const next = () => '', setup = ({ publish }) => publish('lost.hop')", "setup: ENOENT"],
    ["export const nxet = 1", "must export a function next", 2],
  ] as const;
  for (const [i, [source, reason, expected = 1]] of mistakes.entries()) {
    const file = join(folders.temporary, `load${i}.mjs`);
    writeFileSync(file, source);
    const { code, stderr } = await runBenchHere(folders, [...args, "--workload", file, "--rates", "5"]);
    t.true(code === expected && stderr.includes(`load${i}.mjs: ${reason}`), stderr);
    t.false(existsSync(folders.out), "nothing was counted");
  }
  const steady = await runBenchHere(folders, [...args, ..."--workload balances --accounts 10 --rates 20".split(" ")]);
  t.regex(steady.stdout, /^library +20 /m, steady.stderr);
  t.regex(steady.stderr, /^Picture: .*cluster\.png$/m);
  const stopped = await runBench(
    folders,
    [...args, "--workload", "demo", "--seconds", "1", "--open", "2", "--runs", "100"],
    (text) => text.includes("run 1 of"),
  );
  t.regex(stopped.stdout, /^rate, demo, sending singles [\s\S]*ERROR: interrupted/m);
});

test.serial("history", async (t) => {
  const { rows } = await measured(t, "history --quick --entries 500,1000 --accounts 10");
  for (const task of ["a node's start", "audit", "a new gateway's first balance"]) {
    const [short, long] = rowsOf(rows, "time", task);
    t.true(Number(short?.x) > 500 && Number(long?.x) > 1000);
    isNear(t, oneOf(rows, "time / with the shortest log", task), (long?.value ?? 0) / (short?.value ?? 0));
  }
});

test("recovery, as a process", async (t) => {
  const { rows, samples } = await measured(t, "recovery --quick --rate 50", { run: runBench });
  const gap = oneOf(rows, "gap from the fault to the next commit");
  t.true(gap > 0 && gap <= oneOf(rows, "longest silence") + 1000, `gap ${gap}`);
  t.true(oneOf(rows, "longest wait of a command") > 0);
  const bins = valuesOf(samples, "throughput");
  t.true(
    bins.every(([x], i) => i === 0 || Number(x) === Number(bins[i - 1]?.[0]) + 50),
    "no bin is missing",
  );
  // Each bin of latencies stands for 2.5 commands, and the last may be partly empty.
  const due = 2.5 * valuesOf(samples, "latency").length;
  const answered = bins.reduce((sum, [, value]) => sum + value / 20, 0);
  // On a slow machine, the answers to the two seconds of load before the drawn time may come within it.
  t.true(answered >= Math.floor(due - 2.5) && answered <= due + 2 * 50 + 5, `${answered} answers to ${due} commands`);
});

test.serial("micro", async (t) => {
  const { rows, settings } = await measured(t, "micro --engine sodium --sizes 1,8 --ms 5 --runs 1", {
    pictures: ["micro", "micro-parts"],
  });
  t.deepEqual(settings.engines, ["sodium"]);
  t.deepEqual(
    valuesOf(rows, "signatures checked", "sodium").map(([x]) => x),
    [1, 8],
  );
  t.true(rows.every(({ value, unit }) => value > 0 && (unit === "µs" || unit === "1/s" || unit === "signatures/s")));
  for (const part of [
    "encode a command",
    "store: append and sync a command",
    "mailbox hop between threads, one mail",
  ]) {
    t.true(oneOf(rows, part) > 0);
  }
});

test.serial("throughput estimates a ceiling for nodes with a thread for each actor", async (t) => {
  const flags = "--quick --nodes 1,2 --commands 200 --workload demo --set threads.layout=spread";
  const { rows, conditions } = await measured(t, `throughput ${flags}`);
  t.deepEqual(
    conditions?.clusters.map(({ layouts }) => layouts),
    [["spread"], ["spread"]],
  );
  t.true(rowsOf(rows, "estimated ceiling").every(({ value }) => value > 0));
  for (const [nodes, bytes] of valuesOf(rows, "leader's bytes per command")) t.is(bytes > 64, nodes === 2);
});

test.serial("hopper", async (t) => {
  const { rows, settings } = await measured(t, "hopper --quick --accounts 100,1000");
  t.like(settings, { accounts: [100, 1000], runs: 2 });
  const found = valuesOf(rows, "transfers by processor time");
  t.deepEqual(
    [...new Set(found.map(([state]) => state))],
    ["std/money, 100 accounts", "std/money, 1,000 accounts", "demo, 2 accounts"],
  );
  t.true(found.length === 6 && found.every(([, value]) => value > 0 && Number.isFinite(value)));
});

test.serial("check exits with 1 if a ratio leaves its bounds, and names only that one", async (t) => {
  const folders = benchFolders(t);
  const names = Object.keys(JSON.parse(readFileSync(bounds, "utf8")));
  const broken = "simd / sodium, batches of 256";
  const wide = names.map((name) => [name, { [name === broken ? "max" : "min"]: 0, why: `of ${name}` }] as const);
  const own = join(folders.temporary, "..", "bounds.json");
  writeFileSync(own, JSON.stringify(Object.fromEntries(wide)));
  // CI runs the groups that need clusters, with their real bounds.
  const only = ["engines", "keys"] as const;
  const flags = ["--quick", "--runs", "1", "--only", only.join(), "--json", "--bounds", own];
  const { code, stdout, stderr } = await runBenchHere(folders, ["check", ...flags]);
  t.is(code, 1, stderr);
  t.deepEqual(stderr.match(/\w+(?= took \d+ s)/g), [...only], "each group is measured once");
  const { setup, verdicts }: { readonly setup: Setup; readonly verdicts: readonly Verdict[] } = JSON.parse(stdout);
  t.is(setup.node, process.version);
  t.deepEqual(
    verdicts.map(({ ratio }) => ratio.name),
    only.flatMap((group) => ratioGroups[group].names),
  );
  t.deepEqual(
    verdicts.filter(({ kept }) => !kept).map(({ ratio }) => ratio.name),
    [broken],
  );
  const measuredRatios = verdicts.flatMap(({ ratio }) => ("median" in ratio ? [ratio] : []));
  t.is(measuredRatios.length, 3);
  for (const { name, median, min, max } of measuredRatios) t.true(min > 0 && min <= median && median <= max, name);
  leftNothing(t, folders);
});

test.serial("all goes on after a part that fails, and names it", async (t) => {
  const folders = benchFolders(t);
  const args = ["all", "--quick", "--runs", "1", "--only", "against,hopper", "--against", folders.temporary];
  const { code, stderr } = await runBenchHere(folders, [...args, "--out", folders.out]);
  t.is(code, 1);
  t.regex(stderr, /repeat them with --only against\n$/);
  readRunFile(t, folders.out, "hopper", ["hopper"]);
});
