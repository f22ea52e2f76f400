/** Results of benchmarks: series, files, comparisons. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { parse } from "csv-parse/sync";
import { convertRunFile } from "../../bench/data/convert-run-file.ts";
import { renderCsv, renderJson, writeRunFile } from "../../bench/data/run-file.ts";
import { type Row, spreadOf, summarize } from "../../bench/data/series.ts";
import { placement, setupLine } from "../../bench/data/setup.ts";
import { createRandom } from "../../bench/load/random.ts";
import { renderTable, shown } from "../../bench/report/result-table.ts";
import { readSetup } from "../../bench/testbed/read-setup.ts";
import { compareSummaries } from "../../bench/verbs/compare.ts";
import { availableProcessors } from "../../config/available-processors.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { sampleRows, sampleRun } from "./sample-run.ts";

const row = (x: number, run: number, value: number, series = "a"): Row => {
  return { series, xName: "nodes", x, run, metric: "throughput", unit: "commands/s", value };
};

test("the median is the one in the middle, or the mean of two", (t) => {
  t.deepEqual(spreadOf([5, 1, 3]), { median: 3, min: 1, max: 5 });
  t.deepEqual(spreadOf([10, 9, 1, 2]), { median: 5.5, min: 1, max: 10 });
  t.deepEqual(spreadOf([7]), { median: 7, min: 7, max: 7 });
  t.throws(() => spreadOf([]), { instanceOf: RangeError });
});

test("runs of the same series, metric and x come to one summary, x ascending", (t) => {
  const rows = [row(7, 1, 30), row(4, 1, 10), row(4, 2, 20), row(4, 1, 99, "b"), row(10, 1, 1), row(4, 3, 90)];
  t.deepEqual(
    summarize(rows).map(({ series, x, median, min, max, runs }) => [series, x, median, min, max, runs]),
    [
      ["a", 4, 20, 10, 90, 3],
      ["a", 7, 30, 30, 30, 1],
      ["a", 10, 1, 1, 1, 1],
      ["b", 4, 99, 99, 99, 1],
    ],
  );
});

test("equal seeds give equal orders, other seeds others", (t) => {
  const items = Array.from({ length: 20 }, (_, i) => i);
  const first = createRandom(1).shuffled(items);
  t.deepEqual(createRandom(1).shuffled(items), first);
  t.notDeepEqual(createRandom(2).shuffled(items), first);
  t.deepEqual(
    [...first].sort((a, b) => a - b),
    items,
  );
});

test("figures are shown with three significant digits", (t) => {
  t.deepEqual([1.234, 12.34, 123.4, 1234, 1_234_567, -0.5, 0].map(shown), [
    "1.23",
    "12.3",
    "123",
    "1,234",
    "1,234,567",
    "-0.50",
    "0.00",
  ]);
});

test("columns are aligned", (t) => {
  t.deepEqual(
    renderTable([
      ["", "median", "unit"],
      ["long name", "1", "ms"],
    ]),
    ["           median  unit", "long name       1  ms"],
  );
});

test("the setup has machine, versions and commit", (t) => {
  const setup = readSetup("sodium", 7);
  t.is(setup.node, process.version);
  t.is(setup.cores, availableProcessors());
  t.is(setup.seed, 7);
  t.regex(setup.commit, /^([0-9a-f]{10,}|unknown)$/);
  t.regex(setup.juno, /^\d+\.\d+\.\d+$/);
  t.regex(setup.startedAt, /^\d{4}-\d\d-\d\dT/);
  t.truthy(setup.packages.piscina);
  t.true(setup.memoryGiB > 0 && setup.cpu.length > 0);
  t.regex(setupLine({ ...setup, commit: "0123456789" }), /engine sodium, commit 0123456789/);
});

test("a setup says which cores are shared, also in an older run file", (t) => {
  t.is(placement(1), "all nodes and the client share one core");
  t.is(placement(2), "all nodes and the client share 2 cores");
  t.is(placement(64), "all nodes and the client share 64 cores");
  const placed = "all nodes and the client on the same 2 cores: not a scaling result";
  const run = sampleRun("flood");
  t.is(convertRunFile({ ...run, setup: { ...run.setup, cores: 2, placed } }).setup.placed, placement(2));
});

test("CSV quotes where necessary, and each line has as many fields as the header", (t) => {
  const file = sampleRun("throughput");
  const setup = { ...file.setup, cpu: 'A "fast", one', placed: "here" };
  const lines = renderCsv(sampleRows, setup).split("\n");
  t.is(lines.pop(), "");
  t.is(lines.length, sampleRows.length + 1);
  const [head = "", first = ""] = lines;
  t.true(head.startsWith("series,xName,x,run,metric,unit,value,startedAt,commit,"));
  t.true(first.startsWith("client batching (batch test),nodes,4,1,throughput,commands/s,10001,"));
  t.true(first.includes(',"A ""fast"", one",'));
  const fields = first.replaceAll(/"(?:[^"]|"")*"/g, "quoted").split(",");
  t.is(fields.length, head.split(",").length);
});

test("the CSV ends with a column for each swept value and each other trait, and repeats no heading", (t) => {
  const { setup, settings } = sampleRun("latency");
  const all: Row["traits"][] = [
    { swept: { open: "8", engine: "simd", rate: "=1+1" }, via: "gateway", percentile: 99.9 },
    { swept: { open: "64" }, stage: 0, fault: "kill", isVictim: true },
    { workload: "demo", cores: 1, rate: 500 },
    undefined,
  ];
  const rows = all.map((traits) => ({ ...sampleRows[0], traits }));
  const [plain = []]: string[][] = parse(renderCsv(sampleRows, setup, settings));
  const [header = [], ...lines]: string[][] = parse(renderCsv(rows, setup, settings));
  t.deepEqual(header.slice(0, plain.length), plain);
  t.is(new Set(header).size, header.length);
  const workloads = lines.map((line) => line[header.indexOf("workload")]);
  t.deepEqual(workloads, ["", "", "demo", ""], "rows that have their own workloads never get that of the settings");
  t.deepEqual(
    [header, ...lines].map((line) => line.slice(plain.length).join()),
    [
      "open,swept_engine,rate,via,percentile,stage,fault,isVictim,trait_cores,trait_rate",
      "8,simd,'=1+1,gateway,99.9,,,,,",
      "64,,,,,sent late,kill,true,,",
      ",,,,,,,,1,500",
      ",,,,,,,,,",
    ],
  );
  t.regex(renderCsv(rows, setup, undefined, ["commit"]), /^series,.*,value,commit,open,swept_engine,.*,trait_cores,/);
});

test("the files hold what was measured", (t) => {
  const folder = mkdtempSync(join(tmpdir(), "juno-bench-test-"));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const file = sampleRun("throughput", { samples: sampleRows.slice(0, 2), notes: ["a note"] });
  const paths = writeRunFile(join(folder, "deep"), file);
  t.deepEqual(
    paths.map((path) => path.slice(folder.length)),
    ["/deep/throughput.json", "/deep/throughput.csv", "/deep/throughput-samples.csv"],
  );
  const [json = "", csv = "", samples = ""] = paths.map((path) => readFileSync(path, "utf8"));
  t.deepEqual(JSON.parse(json), JSON.parse(JSON.stringify(file)));
  t.is(csv.split("\n").length, sampleRows.length + 2);
  t.regex(csv, /,workload,settings,batching\n.*""commands"":5000/);
  t.regex(renderCsv([{ ...sampleRows[0], series: "=a.mjs", x: -50 }], file.setup), /^'=a\.mjs,nodes,-50,/m);
  t.is(samples.split("\n").length, 4);
  t.deepEqual(JSON.parse(renderJson(sampleRun("throughput", { rows: [] }))).rows, []);
});

function folderFor(t: ExecutionContext): string {
  const folder = mkdtempSync(join(tmpdir(), "juno-bench-test-"));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

test("figures differ only if their spreads do not overlap", (t) => {
  const figure = (median: number, min: number, max: number) => ({
    series: "",
    xName: "",
    x: "",
    metric: "rate",
    unit: "1/s",
    runs: 5,
    median,
    min,
    max,
  });
  const only = (a: ReturnType<typeof figure>, b: ReturnType<typeof figure>) => compareSummaries([a], [b])[0];
  t.like(only(figure(10, 9, 11), figure(20, 18, 22)), { ratio: 2, apart: true });
  t.like(only(figure(10, 9, 11), figure(12, 11, 13)), { ratio: 1.2, apart: false });
  t.like(only(figure(10, 9, 11), figure(5, 4, 8.9)), { ratio: 0.5, apart: true });
  t.is(only(figure(10, 9, 11), { ...figure(20, 18, 22), runs: 4 })?.apart, undefined);
  t.deepEqual(compareSummaries([figure(1, 1, 1)], [{ ...figure(1, 1, 1), unit: "ms" }]), []);
});

test("juno bench compare reads files and folders, and warns of different setups", async (t) => {
  const folder = folderFor(t);
  const run = sampleRun("first");
  const [a, b] = [join(folder, "a"), join(folder, "b.json")];
  mkdirSync(a);
  writeFileSync(join(a, "first.json"), renderJson(run));
  writeFileSync(
    b,
    renderJson({ ...run, errors: ["interrupted"], setup: { ...run.setup, cores: run.setup.cores + 1 } }),
  );
  const same = await runJunoHere(["bench", "compare", a, b]);
  t.is(same.code, 0, same.stderr);
  t.regex(same.stdout, / 1\.00 x +cannot tell/);
  t.regex(same.stdout, /the run after is incomplete: interrupted/);
  t.regex(same.stdout, /^Warning: cores differs: /m);
});

test("a file that is no run file, or of another benchmark, is refused by name", async (t) => {
  const folder = folderFor(t);
  const [good, other, bad] = [join(folder, "good.json"), join(folder, "other.json"), join(folder, "bad.json")];
  writeFileSync(good, renderJson(sampleRun("first")));
  writeFileSync(other, renderJson(sampleRun("else")));
  writeFileSync(bad, "{}");
  for (const [second, reason] of [
    [other, /is of .*, .*other\.json of else/],
    [bad, /bad\.json: not a run file of juno bench/],
    [join(folder, "missing"), /missing: ENOENT/],
    [folder, /has no run file or several/],
  ] as const) {
    const { code, stderr } = await runJunoHere(["bench", "compare", good, second]);
    t.is(code, 2, stderr);
    t.regex(stderr, reason);
  }
});
