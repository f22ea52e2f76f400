/** `juno bench` stops early on Ctrl-C, which leaves only what was measured. */

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { namespacesObstacle } from "../../bench/testbed/links/network-namespace.ts";
import { findEtcd } from "../../bench/testbed/peers/etcd-cluster.ts";
import { type BenchFolders, benchFolders, hasNodes, processesOf, runBench } from "./bench-process.ts";

type When = (folders: BenchFolders, stderr: string) => boolean;

const isMeasuring = (part: string) => (folders: BenchFolders) =>
  processesOf(folders).some((command) => command.includes(part));
const hasBegun: When = (_, stderr) => stderr.includes("all nodes and the client") || stderr.includes("load before");

/**
 * Runs that are too long to end by themselves, and when to press Ctrl-C. One verb stands for all that are stopped at the same place: the
 * start of an ordinary cluster.
 */
const longRuns: readonly (readonly [line: string, when: When, where: string, obstacle?: string | undefined])[] = [
  ["first --nodes 1 --commands 1000000", hasNodes, "in a cluster"],
  ["hosts --quick --nodes 1", hasNodes, "in a cluster with a network of its own", namespacesObstacle()],
  ["check --quick --runs 100", hasBegun, "at the engines"],
  ["cores --seconds 3600 --cores 1 --only pool", isMeasuring("cores-part"), "in a process of its own"],
  ["micro --engine sodium --sizes 1 --runs 100", hasBegun, "between two parts"],
  ["hopper --accounts 100000 --runs 100", hasBegun, "between two blocks"],
  [
    "peers --runs 100",
    isMeasuring("--initial-cluster"),
    "in a cluster of etcd",
    findEtcd().ok ? undefined : "etcd is not installed",
  ],
];
const onLinux = process.platform === "linux" ? test.serial : test.serial.skip;

for (const [line, when, where, obstacle] of longRuns) {
  const [verb = "", ...flags] = line.split(" ");
  (obstacle === undefined ? onLinux : test.serial.skip)(
    `Ctrl-C ends juno bench ${verb} ${where}, and leaves no process, no folder, no file (${obstacle ?? "needs Linux"})`,
    async (t) => {
      const folders = benchFolders(t);
      const out = verb === "check" ? [] : ["--out", folders.out];
      const { pid, code, stderr, stdout } = await runBench(folders, [verb, ...flags, ...out], (text) =>
        when(folders, text),
      );
      t.is(code, 1, stderr);
      t.true(stderr.includes(`${verb}: stopped; nothing was written`), stderr);
      t.is(stdout, "");
      t.deepEqual(processesOf(folders), []);
      t.deepEqual(readdirSync(folders.temporary), []);
      t.false(existsSync(folders.out));
      t.deepEqual(networksOf(pid), []);
    },
  );
}

onLinux("Ctrl-C keeps what was measured, and prints it first (needs Linux)", async (t) => {
  const folders = benchFolders(t);
  const line = "latency --via library --workload demo --nodes 1 --rates 50 --seconds 1 --warm-up 0 --runs 100 --out";
  const { code, stdout } = await runBench(folders, [...line.split(" "), folders.out], (text) =>
    text.includes("run 1 of"),
  );
  t.is(code, 1);
  t.regex(stdout, /^ +offered\/s .*p50.* ms\nlibrary +50 [\s\S]*ERROR: interrupted/);
  const { rows, errors, settings } = JSON.parse(readFileSync(join(folders.out, "latency.json"), "utf8"));
  t.true(rows.length > 0 && errors.length === 1);
  t.true(settings.flags.includes("workload=demo") && settings.flags.includes("rates=50"));
  t.deepEqual([processesOf(folders), readdirSync(folders.temporary)], [[], []]);
});

/** Network namespaces that a process has made. */
function networksOf(pid: number): string[] {
  if (!existsSync("/run/netns")) return [];
  return readdirSync("/run/netns").filter((name) => name.startsWith(`juno-bench-${pid}-`));
}
