import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import test from "ava";
import { publishedParts } from "../../bench/data/axes.ts";
import { type RunFile, writeRunFile } from "../../bench/data/run-file.ts";
import { fillBlocks, markdownTable } from "../../bench/report/figure-blocks.ts";
import { pages, publishedFolder, writeBlock, writePages } from "../../bench/report/write-pages.ts";
import { byThread } from "../../bench/testbed/thread-times.ts";
import { threadRows } from "../../bench/verbs/cores/figures.ts";
import { rowsOf } from "../../bench/verbs/peers.ts";
import { sampleRun } from "./sample-run.ts";

const fix = "the page differs from the run files in docs/benchmarks: npm run bench:pages";

function published(name: string): RunFile {
  return JSON.parse(readFileSync(join(publishedFolder, `${name}.json`), "utf8")) as RunFile;
}

for (const page of pages) {
  test(`${basename(page)} says what the run files say`, (t) => {
    const text = readFileSync(page, "utf8");
    t.is(fillBlocks(text, writeBlock), text, fix);
  });
}

test("the pages show every published picture and every part of bench all", (t) => {
  const text = pages.map((page) => readFileSync(page, "utf8")).join("\n");
  const shown = Array.from(text.matchAll(/benchmarks\/([\w-]+\.svg)\)/g), ([, name]) => name);
  const drawn = readdirSync(publishedFolder).filter((name) => name.endsWith(".svg"));
  t.deepEqual([...new Set(shown)].sort(), drawn.sort());
  const named: string[] = [];
  fillBlocks(text, (run, blocks) => {
    named.push(...blocks.split(" + ").map((block) => `${run} ${block}`));
    return "";
  });
  t.deepEqual(
    publishedParts.filter((part) => !named.includes(`${part} remarks`)),
    [],
    "each says if it is from another machine or commit",
  );
  t.regex(
    readFileSync(pages[1] ?? "", "utf8"),
    new RegExp(`<!-- figures: ${publishedParts[0]} origin \\+ conditions -->`),
  );
});

test("bench all measures the README's figures first", (t) => {
  const readme = readFileSync(pages[0] ?? "", "utf8");
  const shown = new Set(Array.from(readme.matchAll(/(?:figures: |benchmarks\/)([\w-]+)/g), ([, name]) => name));
  t.deepEqual([...shown].sort(), publishedParts.slice(0, shown.size).sort());
});

test("the README's commands have the loads of the published pictures, and sizes that they show", (t) => {
  const readme = readFileSync(pages[0] ?? "", "utf8");
  const commands = [...readme.matchAll(/^\S+ bench (?:flood|throughput|hosts|cores) (.*)/gm)].map(([, flags]) => flags);
  const names = ["throughput", "spread", "flood", "host-sizes"];
  for (const [, name] of readme.matchAll(/benchmarks\/([\w-]+)\.svg/g)) t.true(names.includes(name), name);
  const runs = names.map(published);
  t.is(commands.length, runs.length);
  for (const [place, { benchmark, settings }] of runs.entries())
    for (const [, flag, values] of commands[place].matchAll(/--(?!runs|seconds)(\w+) (\S+)/g))
      for (const value of values.split(","))
        t.true([settings[flag]].flat().map(String).includes(value), `${benchmark}: --${flag} ${value}`);
});

test("a quick run and a failed group are marked; a part without a run says so", (t) => {
  const folder = mkdtempSync(join(tmpdir(), "juno-bench-test-"));
  t.teardown(() => rmSync(folder, { recursive: true }));
  t.is(writeBlock("check", "remarks", folder), "No run of `juno bench all --only check` is published.");
  const same = { series: "", xName: "", x: "", run: 1, unit: "times" };
  const rows = [
    { ...same, metric: "batched / one at a time", value: 99 },
    { ...same, metric: "elections in a flood of 200,000", value: 1 },
    { ...same, metric: "nodes' time, std/money among 100,000 accounts / demo", value: 2.1 },
  ];
  writeRunFile(folder, sampleRun("check", { rows, settings: { quick: true }, errors: ["links: no leader"] }));
  const text = writeBlock("check", "remarks", folder);
  t.regex(text, /A quick run: not a result.*Incomplete: links: no leader/);
});

test("a block names machine and commit only if they differ from those at the top of the page", (t) => {
  const folder = mkdtempSync(join(tmpdir(), "juno-bench-test-"));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const run = sampleRun("gas", { settings: {} });
  const remarksOf = (changes: object): string => {
    writeRunFile(folder, { ...run, setup: { ...run.setup, ...changes } });
    return writeBlock("gas", "remarks", folder);
  };
  t.regex(remarksOf({}), /^Measured /, "no run is named at the top");
  writeRunFile(folder, { ...run, benchmark: publishedParts[0] ?? "" });
  t.is(remarksOf({ startedAt: "2030-01-01T00:00:00.000Z" }), "");
  t.is(remarksOf({ commit: "0123456789", dirty: false }), "Measured at commit 0123456789.");
  t.regex(remarksOf({ cpu: "Other (family 1, model 2)" }), /: Other \(family 1, model 2\), /);
  t.regex(remarksOf({ cores: 99 }), / 99 cores/);
  t.regex(remarksOf({ dirty: !run.setup.dirty }), /^Measured /);
});

test("pages name TCP's congestion control only if the run has recorded it", (t) => {
  const folder = mkdtempSync(join(tmpdir(), "juno-bench-test-"));
  t.teardown(() => rmSync(folder, { recursive: true }));
  writeRunFile(folder, sampleRun("hosts", { settings: { tcp: "reno" } }));
  t.regex(writeBlock("hosts", "conditions", folder), /congestion control was `reno`/);
  writeRunFile(folder, sampleRun("hosts"));
  t.notRegex(writeBlock("hosts", "conditions", folder), /congestion/);
});

test("pages leave out what an interrupted run lacks", (t) => {
  const folder = mkdtempSync(join(tmpdir(), "juno-bench-test-"));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const row = { series: "", xName: "links", x: "slow", run: 1, metric: "elections", unit: "terms", value: 0 };
  const save = (name) => writeRunFile(folder, sampleRun(name, { rows: [row], errors: ["interrupted"] }));
  save("hosts");
  t.regex(writeBlock("hosts", "rate + remarks", folder), /^Measured .*Incomplete: interrupted/);
  for (const name of ["peers", "contracts"]) {
    save(name);
    t.is(writeBlock(name, "headline", folder), "This run lacks the figures for a summary.");
  }
});

test("a ratio to a peer is the median of the turns' ratios, and not the ratio of the medians", (t) => {
  const folder = mkdtempSync(join(tmpdir(), "juno-bench-test-"));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const rowsOfLoad = (traits, metric, turns) =>
    turns.flatMap(([juno, etcd], place) =>
      rowsOf(
        place + 1,
        { traits },
        new Map([
          ["Juno", [[metric, "", juno]]],
          ["etcd", [[metric, "", etcd]]],
        ]),
      ),
    );
  const money = { workload: "money", clients: 256 };
  const drifting = [
    [3952, 3516],
    [4895, 5360],
    [7143, 5807],
  ];
  const rows = [
    ...rowsOfLoad(money, "rate", [[2049, 4098]]),
    ...rowsOfLoad({ ...money, rate: 500 }, "latency p50", [[24.4, 2]]),
    ...rowsOfLoad({ workload: "demo", clients: 1, inFlight: 256 }, "rate", drifting),
  ];
  writeRunFile(folder, sampleRun("peers", { rows, settings: { nodes: 4 } }));
  t.deepEqual(writeBlock("peers", "ratios", folder).split("\n").slice(2), [
    "| std/money, 256 clients: commands a second | 2,049 | 0.50 |",
    "| demo, one client, 256 requests in flight: commands a second | 4,895 | 1.12 (0.91 to 1.23) |",
    "| std/money, 256 clients, steady 500/s: median latency in ms | 24.4 | 12.2 |",
  ]);
  t.regex(writeBlock("peers", "headline", folder), /4,900 of the demo.* 2,000 transfers.* 1\.1 and 0\.5 times.*24 ms/);
});

test("the cores that a node can use follow from its busiest sequential thread", (t) => {
  const folder = mkdtempSync(join(tmpdir(), "juno-bench-test-"));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const save = (name, us) =>
    writeRunFile(
      folder,
      sampleRun(name, { rows: threadRows({ series: "", run: 1 }, { ...byThread(() => 0), ...us }, 1) }),
    );
  save("spread", { applier: 10, consensus: 5, verifier: 25 });
  save("contracts", { applier: 5, receiver: 10, ahead: 40, verifier: 15 });
  t.regex(writeBlock("contracts", "headline", folder), /about 4 cores for the demo, and 7 for `std\/money`/);
});

test("a rate that was not sustained is marked, next to the answered rate", (t) => {
  const folder = mkdtempSync(join(tmpdir(), "juno-bench-test-"));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const same = { series: "open loop", xName: "offered/s", run: 1, unit: "" };
  const rows = [500, 900].flatMap((x) => [
    { ...same, x, metric: "answered", value: 500 },
    { ...same, x, metric: "saturated", value: Number(x > 500) },
  ]);
  writeRunFile(folder, sampleRun("latency", { rows }));
  t.deepEqual(writeBlock("latency", "rates", folder).split("\n").slice(2), [
    "| 500 | 500 |",
    "| 900 | 500, **not sustained** |",
  ]);
});

test("blocks are written again, the text around them stays, and a second time changes nothing", (t) => {
  const page = ["before", "<!-- figures: a b -->", "old", "", "| old |", "<!-- end of figures -->", "after", ""].join(
    "\n",
  );
  const once = fillBlocks(page, (run, block) => `${run}, ${block}: new`);
  t.is(
    once,
    ["before", "<!-- figures: a b -->", "", "a, b: new", "", "<!-- end of figures -->", "after", ""].join("\n"),
  );
  t.is(
    fillBlocks(once, (run, block) => `${run}, ${block}: new`),
    once,
  );
  t.is(
    fillBlocks("no block", () => t.fail() as never),
    "no block",
  );
  const open = "<!-- figures: a b -->";
  for (const text of [open, `${open}\n${open}\n<!-- end of figures -->`]) {
    t.throws(() => fillBlocks(text, () => ""), { instanceOf: RangeError, message: /has no end/ });
  }
  t.throws(() => writeBlock("micro", "nothing"), { message: "no block nothing of micro" });
  t.throws(() => writeBlock("nothing", "origin"), { message: /no run file .*nothing\.json/ });
  t.deepEqual(writePages("/tmp"), [], "another folder's figures are no page's");
  t.is(
    markdownTable([
      ["a", "b"],
      ["1", "2"],
    ]),
    "| a | b |\n|---|---|\n| 1 | 2 |",
  );
});

test("blocks of any run: its origin, and one metric by x and series", (t) => {
  t.regex(writeBlock("flood", "origin"), /^Measured \d{4}-\d\d-\d\d: .* commit [0-9a-f]{10}/);
  const table = writeBlock("throughput", "throughput").split("\n");
  t.is(table[2], "| nodes | client batching (batch test) | leader batching (many test) |");
  const { summary } = published("throughput");
  const cells = summary
    .filter(({ metric, x }) => metric === "throughput" && x === 4)
    .map(({ median, min, max }) => [median, min, max].map((value) => Math.round(value).toLocaleString("en")));
  t.is(
    table[4],
    `| 4 | ${cells.map(([median, min, max]) => (min === max ? median : `${median} (${min} to ${max})`)).join(" | ")} |`,
  );
});
