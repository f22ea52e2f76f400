/** Warnings, marks and labels without which a reader would misread a run. */
import { join } from "node:path";
import test from "ava";
import { at } from "../../bench/data/at.ts";
import { mustHave } from "../../bench/data/must-have.ts";
import { readRun } from "../../bench/data/read-run.ts";
import { p99MsMaxOf } from "../../bench/experiment/sweep.ts";
import { offeredSeconds } from "../../bench/load/saturation.ts";
import { headingOf } from "../../bench/report/charts.ts";
import { renderSvg } from "../../bench/report/draw-picture.ts";
import { warningsOf } from "../../bench/report/findings.ts";
import { smoothRates } from "../../bench/report/smooth-rates.ts";
import { sweepCurve } from "../../bench/report/sweep-curve.ts";
import { publishedFolder } from "../../bench/report/write-pages.ts";
import { renderComparison } from "../../bench/verbs/compare.ts";
import { recoveryOf } from "../../bench/verbs/faults/recovery-figures.ts";
import { floodBenchmark } from "../../bench/verbs/flood.ts";
import { boundNotes, boundSettings } from "../../bench/verbs/latency/rate-bounds.ts";
import { jointPicture } from "../../bench/verbs/plot.ts";
import { recoveryBenchmark } from "../../bench/verbs/recovery.ts";
import { sampleRun } from "./sample-run.ts";

const published = (name: string) => mustHave(readRun(join(publishedFolder, `${name}.json`)));

test("other programs get a warning at steady rates and in a recovery, but the gateway is none of them", (t) => {
  const warningsWith = (conditions: object) =>
    warningsOf(
      sampleRun("latency", { conditions: { clusters: [], warmUps: [], observations: [], ...conditions } }),
    ).map(({ long }) => long);
  const warning = ["Other programs used up to 79 % of the machine."];
  const seen = { name: "library", load: "sustained", otherPrograms: 0.79 };
  t.deepEqual(warningsWith({ observations: [seen] }), warning);
  t.deepEqual(warningsWith({ observations: [{ ...seen, otherPrograms: 0.1 }] }), []);
  t.deepEqual(warningsWith({ clusters: [{ name: "kill", otherPrograms: 0.79 }] }), warning);
  for (const name of ["gateway", "nodes=4, gateway with keys"]) {
    t.deepEqual(warningsWith({ observations: [{ ...seen, name }] }), []);
    t.deepEqual(warningsWith({ observations: [{ ...seen, name, isGatewayDeducted: true }] }), warning);
  }
});

test("other programs get a warning once they can move the median of a flood", (t) => {
  const warningsWith = (...shares: number[]) => {
    const flood = at(published("flood").conditions?.observations ?? [], 0);
    const observations = shares.map((otherPrograms) => ({ ...flood, otherPrograms }));
    return warningsOf(sampleRun("flood", { conditions: { clusters: [], warmUps: [], observations } })).map(
      ({ long }) => long,
    );
  };
  t.deepEqual(warningsWith(0.1, 0.5, 0.2), []);
  for (const shares of [[0.5], [0.1, 0.5], [0.1, 0.5, 0.21]])
    t.deepEqual(warningsWith(...shares), ["Other programs used up to 50 % of the machine."]);
});

test("a slow answer before the fault is not the longest wait", (t) => {
  const answers = [
    { dueMs: 0, answeredMs: 1122 },
    { dueMs: 1900, answeredMs: 2400 },
    { dueMs: 2100, answeredMs: 2400 },
  ];
  t.is(recoveryOf(answers, 2000)?.longestMs, 500);
});

test("the picture of a slow leader marks its replacement, and says if some runs had none", async (t) => {
  const same = { series: "slow", xName: "", x: "", run: 1, unit: "ms" };
  const rows = [
    { ...same, metric: "longest wait of a command", value: 900 },
    { ...same, metric: "time until the leader was replaced", value: 4200 },
  ];
  const samples = [-1000, 6000].map((x) => ({ ...same, series: "slow, run 1", metric: "latency", x, value: 2000 + x }));
  const drawn = at(recoveryBenchmark.pictures(sampleRun("recovery", { rows, samples, settings: { runs: 2 } })), 0);
  t.regex(await renderSvg(drawn.spec), />replaced after 4\.2 s, in 1 of 2 runs</);
});

test("each swept payload has a label, on an axis in bytes", async (t) => {
  const runOf = (payload: number[]) => {
    const same = { xName: "", x: "", run: 1, metric: "throughput", unit: "commands/s", value: 7 };
    const rows = payload.map((bytes) => ({ ...same, series: `payload=${bytes}` }));
    return sampleRun("flood", { rows, settings: { payload } });
  };
  const sweeps = [
    [0, 1024, 60_000],
    [1000, 1024, 60_000],
    [100, 1024, 60_000],
    [0, 20, 80],
  ];
  t.deepEqual(
    sweeps.map((payload) => sweepCurve(runOf(payload))?.x.scale),
    ["even", "even", "log", "linear"],
  );
  const svg = await renderSvg(at(floodBenchmark.pictures(runOf(at(sweeps, 0))), 0).spec);
  for (const label of ["0", "1,024", "60,000", "payload of a command, bytes"])
    t.true(svg.includes(`opacity="1">${label}<`), label);
});

test("a comparison says which run had changes", (t) => {
  const run = published("flood");
  const withChanges = (dirty: boolean) => ({ ...run, setup: { ...run.setup, dirty } });
  t.regex(
    renderComparison(withChanges(false), withChanges(true)),
    /^before .* commit \w{10}\nafter .* commit \w{10} with changes\n/,
  );
});

test("a picture of several runs names the load as that of one run does", (t) => {
  for (const benchmark of [floodBenchmark, recoveryBenchmark]) {
    const run = published(benchmark.name);
    const { load } = headingOf(at(benchmark.pictures(run), 0));
    t.regex(load, /nodes=4|4 nodes/);
    t.true(
      Object(jointPicture([run, run]).spec.title)
        .subtitle.join(" ")
        .includes(load),
      load,
    );
  }
});

test("the memory of nodes and of shared processes is drawn and compared as one figure", (t) => {
  const memory = (holder: string, series: string, value: number) => ({
    series,
    xName: "",
    x: "",
    run: 1,
    metric: `greatest memory of a ${holder}`,
    unit: "MiB",
    value,
  });
  const runOf = (nodes, ...rows) => sampleRun("flood", { settings: { nodes }, rows });
  const sweep = runOf([2, 8], memory("node", "nodes=2", 111.25), memory("process", "nodes=8", 333.75));
  const alone = runOf(8, memory("node", "", 111.25));
  const shared = runOf(8, memory("process", "", 333.75));
  for (const drawn of [floodBenchmark.pictures(sweep), jointPicture([alone, shared])])
    t.regex(JSON.stringify(drawn), /111\.25.*333\.75/);
  t.regex(renderComparison(alone, shared), /greatest memory of a process.* 3\.00 x/);
});

test("a latency run names the bound of each variant", (t) => {
  const distant = p99MsMaxOf({ label: "", nodes: 4, set: [], delay: 200 }, {});
  const large = p99MsMaxOf({ label: "", nodes: 32, set: [], processes: 1 }, {});
  const bounds = Object.entries({ distant, large }).map(([label, p99MsMax]) => ({
    label,
    p99MsMax,
    seconds: offeredSeconds(10, p99MsMax),
  }));
  t.deepEqual(boundSettings(bounds), { seconds: 10, secondsMax: 12, answeredPartMin: 0.877, p99MsMax: 4000 });
  t.deepEqual(boundNotes(bounds), [
    "distant: a rate is sustained if its p99 is at most 2,000 ms, and 92 % of it is answered during its 10 s.",
    "large: a rate is sustained if its p99 is at most 4,000 ms, and 88 % of it is answered during its 12 s.",
  ]);
});

test("a flood's picture shows long rounds as a steady rate, and a stall as zero", (t) => {
  const drawn = (rateAt: (sample: number) => number) =>
    smoothRates(Array.from({ length: 60 }, (_, i) => ({ series: "", x: i / 2, y: rateAt(i) }))).map(({ y }) => y);
  for (const samples of [1, 2, 3, 5, 8])
    t.deepEqual(new Set(drawn((i) => (i % samples === 0 ? 400 * samples : 0)).slice(16)), new Set([400]));
  t.is(drawn((i) => (i >= 30 && i < 34 ? 0 : 400))[32], 0);
  const endsEarly = [
    { x: 0.875, y: 100 },
    { x: 1, y: 900 },
  ];
  t.is(smoothRates(endsEarly).at(-1)?.y, 200);
});
