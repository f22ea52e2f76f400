/** Sweeps of `juno bench` whose variants take turns or fail, and systems that lack something. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import test from "ava";
import { mustHave } from "../../bench/data/must-have.ts";
import { readRun } from "../../bench/data/read-run.ts";
import { writeRunFile } from "../../bench/data/run-file.ts";
import { sampleRun } from "../bench/sample-run.ts";
import { isNear, leftNothing, measured } from "./bench-measured.ts";
import { type BenchFolders, benchFolders, runBench, runBenchHere } from "./bench-process.ts";
import { oneOf, rowsOf } from "./bench-run-file.ts";

function floodOf(folders: BenchFolders, source: string): string[] {
  const file = join(folders.temporary, "..", "load.mjs");
  writeFileSync(file, source);
  return [..."flood -n 1 --quick --commands 20 --keys 2 --workload".split(" "), file, "--out", folders.out];
}

const withoutTools: typeof runBenchHere = (folders, args) =>
  runBench(folders, args, undefined, ["env", `PATH=${folders.temporary}`]);

test.serial(
  "a mixed load over delayed links: a failing variant is named, the others take turns, and a complete run stays",
  async (t) => {
    const folders = benchFolders(t);
    const [complete = ""] = writeRunFile(folders.out, sampleRun("flood"));
    const before = readFileSync(complete, "utf8");
    const source = `
    import * as scores from ${JSON.stringify(resolve("examples/workload/scores.mjs"))};
    export const setup = ({ publish }) => publish(${JSON.stringify(resolve("examples/workload/scores.hop"))});
    export const next = (turn) => turn.number % 2 ? { module: "scores", query: turn.payload > 500 ? "lost" : "1" } : scores.next(turn);`;
    const flags = "--payload 10,900,20 --delay 30 --runs 2 --audit --set log.level=info --set consensus.timeoutScale=2";
    const { code, stderr } = await runBenchHere(folders, [...floodOf(folders, source), ...flags.split(" ")]);
    t.is(code, 1);
    t.regex(stderr, /^Estimated duration: /m);
    t.deepEqual(stderr.match(/^run \d/gm), ["run 1", "run 1", "run 2", "run 2"], stderr);
    t.is(readFileSync(complete, "utf8"), before);
    const aside = join(folders.out, "incomplete");
    const { errors, rows } = mustHave(readRun(aside));
    t.is(errors.length, 1, "the audits count no queries");
    t.true(rowsOf(rows, "latency p50").every(({ value }) => value >= 60));
    t.regex(
      readFileSync(join(aside, "flood.svg"), "utf8"),
      /(Limited by|the limit is) .*Incomplete: payload=900: load.mjs: a query was refused/,
    );
    t.regex(readFileSync(join(aside, "figures.md"), "utf8"), /^Conditions: .*timeoutScale 2/m);
    t.regex(readFileSync(join(aside, "flood-nodes.log"), "utf8"), /payload=900, node0 <==\n./);
    leftNothing(t, folders);
  },
);

test.serial("generator threads share the demo's flood, and the log has exactly what they count", async (t) => {
  const folders = benchFolders(t);
  const line = "throughput -n 1 --quick --workload demo --generators 2 --commands 51 --audit --out";
  const { code, stdout, stderr } = await runBench(folders, [...line.split(" "), folders.out]);
  t.is(code, 0, stderr);
  // Two floods, and a warm-up of twice their size.
  t.regex(stderr, /exactly the 306 commands/);
  t.regex(stdout, /^settings .*keys 2; generators 2; /m);
  t.like(mustHave(readRun(folders.out)).settings, { keys: 2, generators: 2, inFlight: 8192 });
  leftNothing(t, folders);
});

test.serial("each generator thread sends with its own keys, and a failure in one ends the run", async (t) => {
  const folders = benchFolders(t);
  const source = `
    import { threadId } from "node:worker_threads";
    const keys = new Set();
    export function next({ key, number }) {
      keys.add(key);
      if (key === 1 && number === 10) throw new Error(\`keys \${[...keys]} on \${threadId > 0 ? "a worker" : "the main thread"}\`);
      return \`CreateAccount Key\${key}Number\${number}\`;
    }`;
  const { code, stderr } = await runBench(folders, [...floodOf(folders, source), "--generators", "2"]);
  t.is(code, 1);
  t.regex(stderr, /^flood: load\.mjs: next: keys 1 on a worker \(line 6\)$/m);
  leftNothing(t, folders);
});

test.serial("a flood's picture has the table's answers, and a mixed load has figures for each kind", async (t) => {
  const folders = benchFolders(t);
  const file = join(folders.temporary, "..", "mixed.mjs");
  const query = `{ module: "demo/juno", query: "1" }`;
  writeFileSync(
    file,
    `export const next = ({ number }) => number % 4 ? ${query} : "CreateAccount A" + crypto.randomUUID().slice(-12);`,
  );
  const line = `flood -n 1 --quick --commands 40 --keys 1 --open 2 --audit --workload ${file}`;
  const { rows, samples } = await measured(t, line, { folders });
  t.is(oneOf(rows, "share of queries"), 75);
  isNear(t, oneOf(rows, "throughput of queries"), 0.75 * oneOf(rows, "throughput"));
  isNear(t, oneOf(rows, "throughput of commands"), 0.25 * oneOf(rows, "throughput"));
  for (const kind of ["commands", "queries"]) t.true(oneOf(rows, `latency p50 of ${kind}`) > 0);
  for (const [series, count] of Object.entries({ all: 40, commands: 10, queries: 30 })) {
    const rates = rowsOf(samples, "throughput", series);
    // The samples' clock has whole milliseconds.
    const answered = (errorMs: number) =>
      rates.reduce(
        (sum, { x, value }, i) => sum + (value * (Number(x) - Number(rates[i - 1]?.x ?? 0) + errorMs)) / 1000,
        0,
      );
    t.true(answered(-1) <= count && count <= answered(1), `${series}: ${answered(0)} of ${count}`);
  }
});

test.serial("a workload's wrong syntax and its missing await get one line, and leave nothing", async (t) => {
  const folders = benchFolders(t);
  const syntax = await runBenchHere(folders, floodOf(folders, "export function next() {\n  return 1 +;\n}"));
  t.regex(syntax.stderr, /^flood: load\.mjs: .* \(line 2\)\n$/m);
  const forgetful = "export function setup({ publish }) { publish('lost.hop'); }\nexport const next = () => 'a';";
  const { code, stderr } = await runBench(folders, floodOf(folders, forgetful));
  t.is(code, 1);
  t.regex(stderr, /\nflood: load\.mjs: ENOENT.*await missing\?\)\n$/);
  t.false(existsSync(folders.out));
  leftNothing(t, folders);
});

test.serial("without taskset, cores varies verifying threads", async (t) => {
  const line =
    "cores --quick --only validator,threads --workload demo --cores 1 --commands 50 --set threads.layout=single";
  const { rows, notes } = await measured(t, line, { run: withoutTools, pictures: ["cores", "cores-speed-up"] });
  t.like(rowsOf(rows, "rate"), [{ xName: "verifying threads", x: 1 }]);
  t.regex(notes.join(), /varies verifying threads and layouts/);
  t.notRegex(notes.join(), /a cluster's threads/, "a part that was left out gets no note");
});

test.serial("a run that cannot measure fails at once", async (t) => {
  const folders = benchFolders(t);
  const skipped = await withoutTools(folders, ["hosts"]);
  t.true(skipped.code === 1 && skipped.stderr.includes("nothing was measured"), skipped.stderr);
  const { code, stderr } = await runBench(folders, ["flood", "--keys", "64"], undefined, [
    "sh",
    "-c",
    'ulimit -n 200 && exec "$@"',
    "sh",
  ]);
  t.true(code === 1 && stderr.includes("open files, but the limit is 200"), stderr);
});

test.serial("a frozen leader is replaced, and the latency over time shows the wait", async (t) => {
  const { rows, samples, conditions } = await measured(t, "recovery --quick --rate 20 --warm-up 0 --fault freeze");
  t.true(conditions?.clusters.every(({ elections, handOvers }) => elections + handOvers > 0));
  // Only answers after the fault count. A sample gives the time at which its command was due to within 50 ms.
  const longestAfter = (ms: number) =>
    Math.max(...rowsOf(samples, "latency").map(({ x, value }) => (Number(x) + value > ms ? value : 0)));
  t.true([longestAfter(0), longestAfter(-50)].includes(oneOf(rows, "longest wait of a command", "freeze")));
});
