/** The file of `--regions`, the least latency that it allows, and the figures by region. */
import test from "ava";
import { mustHave } from "../../bench/data/must-have.ts";
import { advisedScale, equalDelays } from "../../bench/data/regions.ts";
import { leastLatencyMs } from "../../bench/experiment/least-latency.ts";
import { regionFigures } from "../../bench/experiment/region-figures.ts";
import { tallyOf } from "../../bench/load/generator.ts";
import { createRegionLatencies, recordOfKey } from "../../bench/load/region-latencies.ts";
import { isSaturated, p99MsMaxIn } from "../../bench/load/saturation.ts";
import { regionPictures, regionSettings } from "../../bench/report/region-report.ts";
import { renderResult } from "../../bench/report/result-table.ts";
import { parseRegions, readRegionsFile } from "../../bench/testbed/links/regions-file.ts";
import { sharedWorkloadOf } from "../../bench/testbed/local-generators.ts";
import { sampleRun } from "./sample-run.ts";

const parsed = (...lines: string[]) => parseRegions("r.toml", ["[roundTripMs]", ...lines].join("\r\n"));
const three = mustHave(parsed("virginia = { frankfurt = 90, tokyo = 150 }", "tokyo = { frankfurt = 230 }"));
const four = { nodes: 4, running: [0, 1, 2, 3] };

test("regions have the order of their first mention, and a pair stands in either direction", (t) => {
  t.deepEqual(three, {
    names: ["virginia", "frankfurt", "tokyo"],
    roundTripMs: [
      [0, 90, 150],
      [90, 0, 230],
      [150, 230, 0],
    ],
  });
  t.deepEqual(mustHave(parsed('constructor = { constructor = 0.5, "São Paulo" = 2000 }')).roundTripMs, [
    [0.5, 2000],
    [2000, 0],
  ]);
  t.is(mustHave(readRegionsFile("examples/regions/continents.toml")).names.length, 5);
});

test("a pair that is measured from both ends gets the mean, and a warning if the two are far apart", (t) => {
  const both = (there: number, back: number) =>
    mustHave(parsed(`lisbon = { denver = ${there} }`, `denver = { lisbon = ${back} }`));
  t.deepEqual(both(131.2, 130.6), {
    names: ["lisbon", "denver"],
    roundTripMs: [
      [0, 130.9],
      [130.9, 0],
    ],
  });
  t.deepEqual(both(131, 13).warnings, [
    "r.toml:3: denver to lisbon is 13 ms, but lisbon to denver is 131 ms; the run takes their mean, 72 ms",
  ]);
  t.deepEqual(
    [both(0, 5), both(0, 5.1), both(200, 180), both(179, 200)].map(({ warnings }) => warnings !== undefined),
    [false, true, false, true],
  );
});

test("a mistake is refused with its line", (t) => {
  for (const [lines, reason] of [
    [["a = { b = 1, c = 2 }", "", "b = {}"], /^r.toml:4: the round trip between b and c is missing/],
    [["[roundTripMs.a]", "b = 1", "c = -1"], /^r.toml:4: a to c must be a number/],
    [["a.b = 2001", "a.c = nan", 'a.d = "9"'], /^r.toml:2: .*\nr.toml:3: .*\nr.toml:4: .* from 0 to 2000$/],
    [['a.b = "90"'], /^r.toml:2: a to b must be an unquoted number/],
    [["a = 5"], /^r.toml:2: a must list its round trips/],
    [['a = { "<b>" = 1 }'], /^r.toml:2: the name "<b>" must/],
    [["a = {}", "[nodes]"], /^r.toml:3: "nodes" is unknown/],
    [["a = { b = 9ms }"], /^r.toml:2:\d+: not TOML/],
    [[], /^r.toml: list 1 to 64 regions/],
  ] as const)
    t.throws(() => mustHave(parsed(...lines)), { message: reason });
  t.like(readRegionsFile("examples"), { reason: "examples: is a folder; give --regions a TOML file" });
  t.like(readRegionsFile("lost.toml"), { reason: "lost.toml: no such file; correct --regions" });
});

test("the least latency has five hops, and waits only for the nearest quorum", (t) => {
  t.is(leastLatencyMs(equalDelays(10), { ...four, leader: 2 }, 0), 50);
  t.is(leastLatencyMs(equalDelays(10), { nodes: 1, running: [0], leader: 0 }, 0), 20);
  // Nodes 0 and 3 are in Virginia. The batch and their votes reach Frankfurt together, so both of its votes are back after one round trip.
  t.is(leastLatencyMs(three, { ...four, leader: 0 }, 0), 90);
  t.is(leastLatencyMs(three, { ...four, leader: 0 }, 2), 75 + 90 + 75);
  t.is(leastLatencyMs(three, { nodes: 4, running: [0, 2, 3], leader: 0 }, 0), 150);
});

test("timeouts, the demo's keys and the limit of a sustained rate follow the regions", (t) => {
  t.deepEqual(
    [0, 10, 16, 17, 80, 1000].map((ms) => advisedScale(equalDelays(ms))),
    [1, 1, 1, 2, 5, 60],
  );
  const demo = { workload: "demo", quick: true };
  t.like(sharedWorkloadOf(demo, { regions: three }, 16), { keys: 3, generators: 3, isOneClient: undefined });
  t.like(sharedWorkloadOf({ ...demo, generators: 4 }, { regions: three }), { keys: 6, generators: 4 });
  const empty = tallyOf({ startedAt: 0, sent: 0, answers: [], unanswered: [], lateMs: [], endedMs: 0, refused: 0 }, 1);
  const saturates = (p99Ms: number) =>
    isSaturated({ ...empty, commandsPerSecond: 10, p99Ms }, { rate: 10, seconds: 1 }, p99MsMaxIn(three));
  t.deepEqual([1575, 1576].map(saturates), [false, true]);
});

test("table and picture name the leader's region, and each region that has clients", (t) => {
  const latencies = createRegionLatencies(three);
  recordOfKey(latencies, 5, 256);
  const figures = regionFigures(three, latencies, { ...four, leaders: [3] });
  const rows = figures.map(([metric, unit, value]) => ({
    series: "",
    xName: "nodes",
    x: 4,
    run: 1,
    metric,
    unit,
    value,
  }));
  const run = sampleRun("throughput", { rows, settings: regionSettings(three) });
  t.regex(renderResult(run, /./), /^4 nodes, leader in virginia .*\nclients in tokyo +256 +256 +240 +1\.07\n\n/m);
  t.regex(JSON.stringify(regionPictures(run)), /leader in virginia.*tokyo, measured: 256 ms.*tokyo, least: 240 ms/);
  t.deepEqual(regionPictures(sampleRun("throughput")), []);
});
