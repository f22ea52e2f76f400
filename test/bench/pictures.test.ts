import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import test from "ava";
import { at } from "../../bench/data/at.ts";
import { mustHave } from "../../bench/data/must-have.ts";
import { readRun } from "../../bench/data/read-run.ts";
import { writeRunFile } from "../../bench/data/run-file.ts";
import { renderPng, renderSvg } from "../../bench/report/draw-picture.ts";
import { renderResult } from "../../bench/report/result-table.ts";
import { captioned, drawAll } from "../../bench/report/save-run.ts";
import { publishedFolder } from "../../bench/report/write-pages.ts";
import { pictures as coresPictures } from "../../bench/verbs/cores/pictures.ts";
import { spreadBenchmark } from "../../bench/verbs/cores.ts";
import { floodBenchmark } from "../../bench/verbs/flood.ts";
import { microBenchmark } from "../../bench/verbs/micro.ts";
import { jointPicture, labelsOf } from "../../bench/verbs/plot.ts";
import { recoveryBenchmark } from "../../bench/verbs/recovery.ts";
import { throughputBenchmark } from "../../bench/verbs/throughput.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { sampleRows, sampleRun } from "./sample-run.ts";

const pngSignature = "89504e470d0a1a0a";

const runOfLayouts = join(import.meta.dirname, "run-of-layouts.json");

test("a picture has its labels, a mark for each median, a bar for each spread, and the setup", async (t) => {
  const file = sampleRun("throughput");
  const [drawn] = throughputBenchmark.pictures(file);
  if (drawn === undefined) throw new Error("no picture");
  const svg = await renderSvg(drawn.spec);
  for (const text of ["change with cluster size?", "commands/s", "nodes", "leader batching (many test)"]) {
    t.true(svg.includes(text), text);
  }
  t.true(svg.includes(`commit ${file.setup.commit}`));
  // Two panels of two lines of two points each.
  const marks = (role: string) => svg.match(new RegExp(`aria-roledescription="${role}"`, "g"))?.length ?? 0;
  t.is(marks("point"), 8);
  t.is(marks("rule mark"), 8);
  t.is(marks("line mark"), 4);
  const png = Buffer.from(renderPng(svg));
  t.is(png.subarray(0, 8).toString("hex"), pngSignature);
  // Twice the SVG's size, each way.
  const [, width = 0, height = 0] = (/<svg[^>]* width="([\d.]+)" height="([\d.]+)"/.exec(svg) ?? []).map(Number);
  t.true(width > 600 && height > 250);
  t.true(Math.abs(png.readUInt32BE(16) - 2 * width) <= 2 && Math.abs(png.readUInt32BE(20) - 2 * height) <= 2);
});

test("the original Juno is drawn only next to its own load", (t) => {
  const same = { series: "leader batching (many test)", xName: "nodes", run: 1, unit: "commands/s", value: 900 };
  const rows = [4, 8].flatMap((x) => ["throughput", "estimated ceiling"].map((metric) => ({ ...same, x, metric })));
  const specOf = (changes: object): string =>
    JSON.stringify(
      throughputBenchmark.pictures(
        sampleRun("throughput", { rows, settings: { workload: "demo", keys: 1, ...changes } }),
      ),
    );
  t.regex(
    specOf({}),
    /Dashed: the original Juno \(2016, four cores, no disk, timed at its leader\).*"client batching","x":8,"y":2823/,
  );
  t.regex(specOf({}), /"leader batching","x":8,"y":900.*"leader batching","x":8,"y":3698/, "a colour for each kind");
  for (const changes of [{ workload: "money" }, { keys: 256 }, { delay: 20 }]) t.notRegex(specOf(changes), /original/);
});

test("a cluster's speed-up is drawn apart from that of a node", (t) => {
  const drawn = coresPictures(mustHave(readRun(runOfLayouts)));
  const withCluster = drawn.filter(({ spec }) => JSON.stringify(spec).includes("4 nodes, leader batching"));
  t.deepEqual(
    withCluster.map(({ name }) => name),
    ["cores-cluster"],
  );
});

test("the README's pictures are single panels with load, machine and limit, and warnings share a fourth line", (t) => {
  for (const { name, pictures } of [
    throughputBenchmark,
    floodBenchmark,
    spreadBenchmark,
    { name: "cores", pictures: coresPictures },
  ]) {
    const run = mustHave(readRun(name === "cores" ? runOfLayouts : join(publishedFolder, `${name}.json`)));
    const drawn = at(pictures(run), 0);
    t.is(Object(drawn.spec).concat.length, 1, name);
    const [load, machine, limit, warning] = Object(
      captioned(drawn, { ...run, errors: ["a", "b"] }).spec.title,
    ).subtitle;
    t.regex(load, /transfers/);
    t.true(machine.includes(run.setup.cpu));
    t.regex(limit, /^Limited by /);
    t.regex(warning, /^Warning: Incomplete: a\. Incomplete: b\./);
  }
});

test("a lone layout leads with the ratio of its measured bars, and has its estimate in the caption", async (t) => {
  const run = mustHave(readRun(join(publishedFolder, "spread.json")));
  const [rates, speedUps] = await Promise.all(spreadBenchmark.pictures(run).map(({ spec }) => renderSvg(spec)));
  const [one, two] = run.summary
    .filter(({ metric, series }) => metric === "rate" && series === "one validator, spread")
    .map(({ median }) => median);
  const ratio = (two / one).toFixed(2);
  const ratios = run.rows
    .filter(({ metric, series, x }) => metric === "speed-up" && series === "one validator, spread" && x === 2)
    .map(({ value }) => value);
  const range = `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`;
  t.is(rates.match(/aria-roledescription="bar"/g)?.length, 2);
  for (const text of [
    `2 cores give ${ratio} times the rate of 1 core (runs: ${range})`,
    ...[one, two].map((rate) => Math.round(rate).toLocaleString("en")),
  ])
    t.true(rates.includes(`>${text}</text>`), text);
  t.regex(rates, />Estimated ceiling [^<]*: [\d,]+\/s\.<\/tspan>/);
  t.true(speedUps.includes(`>${ratio}</text>`), "the picture of speed-ups has the same ratio");
});

test("a picture's coordinates are rounded, and its texts are not", async (t) => {
  const text = 'a d="1.23456" pointer-events="none"';
  const drawn = at(throughputBenchmark.pictures(sampleRun("throughput")), 0);
  const svg = await renderSvg({ ...drawn.spec, title: text });
  t.true(svg.includes(`>${text}<`));
  t.notRegex(svg, /translate\([^)]*\.\d{3}/);
});

test("an axis names the measured values without rounding them", async (t) => {
  const same = { series: "", xName: "nodes", run: 1, metric: "throughput", unit: "commands/s", value: 900 };
  const rows = [4, 12, 32].map((x) => ({ ...same, x }));
  const [drawn] = throughputBenchmark.pictures(sampleRun("throughput", { rows }));
  if (drawn === undefined) throw new Error("no picture");
  t.regex(await renderSvg(drawn.spec), />4<.*>12<.*>32</);
});

test("points on the frame's edge are whole", async (t) => {
  const [drawn] = throughputBenchmark.pictures(sampleRun("throughput"));
  if (drawn === undefined) throw new Error("no picture");
  const groups = (await renderSvg(drawn.spec)).match(/<g [^>]*"symbol mark container"/g) ?? [];
  t.true(groups.length >= 2);
  t.deepEqual(
    groups.filter((group) => group.includes("clip-path")),
    [],
  );
});

test("plot draws saved runs in one picture, labelled by what differs", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "juno-bench-test-"));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  for (const name of ["flood", "latency", "recovery"]) {
    const saved = join(publishedFolder, `${name}.json`);
    const run = mustHave(readRun(saved));
    writeRunFile(join(folder, name), { ...run, settings: { ...run.settings, set: ["a=<b>"] } });
    const { stdout, stderr } = await runJunoHere(["bench", "plot", saved, join(folder, name), "--out", folder]);
    t.is(stdout, `Picture: ${join(folder, "plot.png")}\n`, stderr);
    const svg = readFileSync(join(folder, "plot.svg"), "utf8");
    t.true(/>default[<,]/.test(svg) && />a=&lt;b&gt;[<,]/.test(svg), name);
    t.deepEqual(labelsOf([run, run]), ["run 1", "run 2"]);
  }
  for (const name of ["flood", "latency", "recovery"]) {
    const released = join(folder, `${name}.json`);
    writeFileSync(released, gunzipSync(readFileSync(`test/upgrades/0.4/runs/${name}.json.gz`)));
    const { stdout, stderr } = await runJunoHere(["bench", "plot", released, join(folder, name), "--out", folder]);
    t.is(stdout, `Picture: ${join(folder, "plot.png")}\n`, stderr);
    t.regex(readFileSync(join(folder, "plot.svg"), "utf8"), /3d7303406e/, `${name} of version 0.4`);
  }
  writeRunFile(folder, { ...mustHave(readRun(join(publishedFolder, "throughput.json"))), benchmark: "scaling" });
  t.like(await runJunoHere(["bench", "plot", join(folder, "scaling.json")]), { code: 0 });
  const mixed = await runJunoHere(["bench", "plot", join(folder, "flood"), join(folder, "latency")]);
  t.regex(mixed.stderr, /name runs of one benchmark/);
});

test("plot writes a page with each run's pictures, and the short table of the terminal", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "juno-bench-test-"));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const runs = ["throughput", "recovery"].map((name) => mustHave(readRun(join(publishedFolder, `${name}.json`))));
  for (const run of runs) writeRunFile(folder, run);
  t.like(await runJunoHere(["bench", "plot", folder]), { code: 0 });
  const page = readFileSync(join(folder, "figures.md"), "utf8");
  t.regex(page, /^## throughput\n\n!\[How .*\]\(throughput\.svg\).*^## recovery\n\n!\[How .*\]\(recovery\.svg\)/ms);
  const cellsOf = (line: string) =>
    line
      .split(/ *\| *| {2,}/)
      .filter(Boolean)
      .join("|");
  const printed = renderResult(runs[0], throughputBenchmark.headline).split("\n").map(cellsOf);
  const table = page
    .slice(0, page.indexOf("## recovery"))
    .match(/^\| .*/gm)
    .map(cellsOf);
  t.true(table.length > 1 && table.length < runs[0].summary.length / 2);
  t.deepEqual(table, printed.slice(0, table.length));
  t.like(await runJunoHere(["bench", "plot", join(folder, "recovery.json")]), { code: 0 });
  t.is(readFileSync(join(folder, "figures.md"), "utf8"), page, "one run replaces only its own section");
});

test("runs that differ only in their source code get the names of their folders", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "juno-bench-test-"));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const folders = [join(folder, "before"), join(folder, "after")];
  for (const path of folders) writeRunFile(path, mustHave(readRun(join(publishedFolder, "flood.json"))));
  for (const paths of [folders, folders.map((path) => join(path, "flood.json"))]) {
    t.like(await runJunoHere(["bench", "plot", ...paths, "--out", folder]), { code: 0 });
    const svg = readFileSync(join(folder, "plot.svg"), "utf8");
    t.true(/>before[<,]/.test(svg) && />after[<,]/.test(svg));
  }
});

test("runs that differ in many facts get numbers, which the subtitle explains", async (t) => {
  const run = mustHave(readRun(join(publishedFolder, "flood.json")));
  const set = Array.from({ length: 10 }, (_, i) => `consensus.setting${i}=1`);
  const svg = await renderSvg(jointPicture([run, { ...run, settings: { ...run.settings, set } }]).spec);
  for (const text of [">run 2<", ">run 2: consensus.setting0=1", "consensus.setting9=1<"])
    t.true(svg.includes(text), text);
});

test("the PNG has text, which needs the bundled font", async (t) => {
  const [drawn] = throughputBenchmark.pictures(sampleRun("throughput"));
  if (drawn === undefined) throw new Error("no picture");
  const svg = await renderSvg(drawn.spec);
  const bare = svg.replaceAll(/<text[^>]*>.*?<\/text>/gs, "");
  t.true(renderPng(svg).length > renderPng(bare).length * 1.2);
});

test("dots on a logarithmic axis, guides, and panels without points are drawn", async (t) => {
  const part = { series: "", xName: "", x: "", run: 1, metric: "open a command", unit: "µs", value: 2.5 };
  const check = { ...part, series: "noble", x: 64, metric: "signatures checked", unit: "1/s", value: 900 };
  const micro = sampleRun("micro", { rows: [part, check], settings: { sizes: [1, 64], runs: 1 } });
  const [, parts] = microBenchmark.pictures(micro);
  const bin = { ...part, series: "run 1", x: 50, metric: "throughput", unit: "commands/s", value: 200 };
  const settings = { nodes: 4, rate: 200, runs: 2, secondsAfter: 5 };
  const [gap] = recoveryBenchmark.pictures(sampleRun("recovery", { rows: [], samples: [bin], settings }));
  if (parts === undefined || gap === undefined) throw new Error("no picture");
  const svg = await renderSvg(parts.spec);
  t.true(svg.includes("open a command") && svg.includes('aria-roledescription="point"'));
  t.true((await renderSvg(gap.spec)).includes("ms from the kill of the leader"));
});

test("a run with errors is drawn, and marked", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "juno-bench-test-"));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  mkdirSync(join(folder, "good"));
  const good = await drawAll(join(folder, "good"), throughputBenchmark.pictures, sampleRun("throughput"));
  t.deepEqual(readdirSync(join(folder, "good")).sort(), ["throughput.png", "throughput.svg", "throughput.vl.json"]);
  t.is(good.length, 3);
  const spec = JSON.parse(readFileSync(join(folder, "good", "throughput.vl.json"), "utf8"));
  t.is(spec.$schema, "https://vega.github.io/schema/vega-lite/v6.json");

  const bad = sampleRun("throughput", { rows: sampleRows, errors: ["3 of 5000 commands were refused"] });
  await drawAll(folder, throughputBenchmark.pictures, bad);
  t.regex(
    readFileSync(join(folder, "throughput.svg"), "utf8"),
    /size\? \(incomplete\).*Whiskers span.*Incomplete: 3 of 5000 /,
  );
});
