/** `juno bench` stops early on Ctrl-C, which leaves only what was measured, and on wrong flags, with a message that names valid values. */

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { namespacesObstacle } from "../../bench/links/network-namespace.ts";
import { findEtcd } from "../../bench/peers/etcd-cluster.ts";
import { type BenchFolders, benchFolders, hasNodes, processesOf, runBench, runBenchHere } from "./bench-process.ts";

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

const wrong: readonly (readonly [args: readonly string[], code: number, advice: RegExp])[] = [
  [["first", "--nodes", "65"], 2, /nodes: must be a whole number from 1 to 64/],
  [["first", "--engine", "fast"], 2, /one of \(simd\|sodium\|openssl\|noble\)/],
  [["throughput", "--nodes", "4,4"], 2, /must name each value once/],
  [["cores", "--cores", "1024"], 1, /--cores 1024: only \d+ may be used here; ask for that many at most/],
  [["flood", "--keys", "9", "--accounts", "8"], 1, /use --accounts 9 or more/],
  [["flood", "--workload", "demo", "--accounts", "8"], 1, /leave out --accounts/],
  [["check", "--only", "keys,kees"], 2, /must name some of engines, keys, /],
  [["cluster", "/nowhere/config.toml"], 2, /\/nowhere\/config\.toml/],
  [["flood", "--every", "1"], 2, /every: must be a whole number from 10 /],
  [["latency", "--rates", "0"], 2, /rates: must be a whole number from 1 /],
  [["recovery", "--nodes", "3"], 1, /use --nodes 4 or more/],
  [["recovery", "--fault", "lie"], 2, /must name some of kill, freeze, slow, equivocate, /],
  [["recovery", "--fault", "forge", "--set", "log.keepEntries=1000000"], 1, /leave out log.keepEntries/],
  [["flood", "--fault", "forge", "--nodes", "4,3"], 1, /use --nodes 4 or more/],
  [["flood", "--fault", "forge", "--down", "1"], 1, /leave out --down or --fault/],
  [["flood", "--fault", "forge", "--hosts", "/nowhere/hosts.toml"], 1, /leave out --fault or --hosts/],
  [["flood", "--fault", "forge", "--commands", "9"], 1, /use --seconds instead/],
  [["flood", "--fault", "forge", "--seconds", "4"], 1, /use --seconds 5 or more/],
  [["flood", "--fault", "forge", "--workload", "balances"], 1, /a workload that has commands/],
  [["flood", "--fault", "censor", "--application", "store.mjs"], 1, /leave it out of --fault/],
  [["micro", "--sizes", "9000"], 2, /8192/],
  [["flood", "--quik"], 2, /did you mean --quick/],
  [["hopper", "--accounts", "1"], 2, /accounts: must be a whole number from 2 /],
  [["compare", "/nowhere/a.json", "/nowhere/b.json"], 2, /\/nowhere\/a\.json/],
  [["check", "--bounds", "/nowhere/bounds.json"], 2, /\/nowhere\/bounds\.json/],
  [["flood", "--set", "consensus.batchCommandMax=5"], 1, /did you mean .*batchCommandsMax/],
  [["first", "--set", "consensus.batchCommandsMax=5,6"], 1, /give one value/],
  [["flood", "--down", "2"], 1, /use --nodes 7 or more/],
  [["flood", "--out", join(process.execPath, "out")], 1, /name another folder with --out/],
  [["flood", "--workload", "lost.mjs"], 1, /lost\.mjs: no such file/],
  [["flood", "--workload", "money", "--payload", "9"], 1, /have a fixed size/],
  [["flood", "--application", "store.mjs"], 1, /give them with --workload/],
  [["frist"], 2, /did you mean `first`/],
];

test.serial("a wrong flag is refused with the valid values, before anything starts", async (t) => {
  const folders = benchFolders(t);
  for (const [args, code, advice] of wrong) {
    const end = await runBenchHere(folders, args);
    t.is(end.code, code, `${args.join(" ")}: ${end.stderr}`);
    t.regex(end.stderr, advice, args.join(" "));
    t.is(end.stdout, "");
    t.deepEqual(readdirSync(folders.temporary), []);
  }
});
