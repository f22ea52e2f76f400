/** The stages of a latency, and latencies that are only lower bounds. */

import { readFileSync } from "node:fs";
import test from "ava";
import { convertRunFile } from "../../bench/data/convert-run-file.ts";
import { stageMetric, stageNames } from "../../bench/data/metrics.ts";
import { traitsOfLabel } from "../../bench/data/old-labels.ts";
import { type Row, spreadOf, summarize } from "../../bench/data/series.ts";
import { countedBetween, medianMs, stagesOf } from "../../bench/experiment/stages.ts";
import { drainSeconds, tallyOf } from "../../bench/load/generator.ts";
import { percentileMs } from "../../bench/load/hdr.ts";
import { isLowerBound } from "../../bench/load/lower-bound.ts";
import { createRandom } from "../../bench/load/random.ts";
import { renderTable } from "../../bench/report/result-table.ts";
import { latencyTable } from "../../bench/verbs/latency/rate-table.ts";
import { latencyBenchmark } from "../../bench/verbs/latency.ts";
import { createHistogram, durationsOf, observe } from "../../cluster/status/histogram.ts";
import { sampleRun, unconvertedRun } from "./sample-run.ts";

function durations(...all: number[]) {
  const histogram = createHistogram(0.001, 15);
  for (const ms of all) observe(histogram, ms);
  return durationsOf(histogram);
}

test("a median from the nodes' classes is close to the true one, also with outliers", (t) => {
  const random = createRandom(1);
  for (let i = 0; i < 200; i++) {
    const typical = 0.05 * 1.05 ** random.below(200);
    const spread = random.below(60) / 100;
    const all = Array.from({ length: 500 }, (_, n) =>
      n % 50 === 0 ? 1000 * typical : typical * (1 + spread * (random.below(2001) / 1000 - 1)),
    );
    const { median } = spreadOf(all);
    const ratio = medianMs(durations(...all)) / median;
    t.true(ratio > 0.93 && ratio < 1.07, `${typical} ms ± ${spread}: ${ratio}`);
  }
  t.is(medianMs(durations()), 0);
  t.is(medianMs(durations(1e6)), 1e6, "above all bounds");
});

test("the stages are the leader's, cover only the measurement, and leave the rest of the latency", (t) => {
  const leader = {
    lane_wait_duration: durations(1),
    batch_wait_duration: durations(0.5),
    commit_duration: durations(500, 500, 8),
    log_sync_duration: durations(1.5),
    apply_duration: durations(0.25),
  };
  const follower = { ...leader, batch_wait_duration: durations(), commit_duration: durations(2) };
  const counted = countedBetween({ durations: { commit_duration: durations(500, 500) } }, { durations: leader });
  const stagesAt = (p50Ms: number) =>
    Object.values(stagesOf([follower, counted], { p50Ms, lateMs: 0.75 }) ?? {}).map((ms) => Number(ms.toFixed(6)));
  t.deepEqual(stagesAt(12), [0.75, 1.5, 8, 0.25, 1.5]);
  t.deepEqual(stagesAt(10), [0.75, 1.5, 8, 0.25, 0]);
  t.is(stagesOf([follower], { p50Ms: 12, lateMs: 0 }), undefined);
});

test("a percentile that is not marked stays the same, however long the unanswered commands take", (t) => {
  const random = createRandom(2);
  const endedMs = 1000 + 1000 * drainSeconds;
  let marked = 0;
  for (let i = 0; i < 100; i++) {
    const slowestMs = 1 + random.below(3 * endedMs);
    const all = Array.from({ length: 100 }, (_, n) => ({
      dueMs: 10 * n,
      answeredMs: 10 * n + random.below(slowestMs),
    }));
    const loop = { startedAt: 0, sent: all.length, lateMs: [], endedMs, refused: 0 };
    const unanswered = all.filter(({ answeredMs }) => answeredMs > endedMs).map(({ dueMs }) => dueMs);
    const cut = tallyOf({ ...loop, answers: all.filter(({ answeredMs }) => answeredMs <= endedMs), unanswered }, 1);
    const whole = tallyOf({ ...loop, answers: all, unanswered: [] }, 1);
    for (const percent of [50, 90, 99, 100]) {
      const ms = percentileMs(cut.latencies, percent);
      if (isLowerBound(ms, cut.unanswered)) marked++;
      else t.is(ms, percentileMs(whole.latencies, percent));
    }
  }
  t.true(marked > 100 && marked < 300, `${marked} of 400 are marked`);
});

function rowsAt(
  x: number,
  run: number,
  figures: { p50: number; p99: number; unanswered: number; late: number },
): Row[] {
  const { p50, p99, unanswered, late } = figures;
  const all = [
    ["library, p50", "latency by way", p50],
    ["library, p99", "latency by way", p99],
    ["p50", "latency", p50],
    ["p99", "latency", p99],
    ["open loop", "answered", 100],
    ["open loop", "sent late by the client, p99", late],
    ["open loop", "unanswered", unanswered],
    ["library", "unanswered share", (100 * unanswered) / (2 * x)],
  ] as const;
  return all.map(([series, metric, value]) => ({
    series,
    traits: { via: "library", ...traitsOfLabel(series) },
    xName: "offered/s",
    x,
    run,
    metric,
    unit: "u",
    value,
  }));
}

const sustained = { p50: 4, p99: 20, unanswered: 0, late: 2 };
const saturated = { p50: 13_771, p99: 14_705, unanswered: 81_417, late: 3000 };
const withOnlyLabels = (rows: readonly Row[]): Row[] => rows.map(({ traits, ...row }) => row);
const textOf = (rows: readonly Row[]): string => renderTable(latencyTable(summarize(rows))).join("\n");

test("the table marks lower bounds, and gives the unanswered share and the client's delay", (t) => {
  const text = textOf([
    ...rowsAt(100, 1, sustained),
    ...rowsAt(1000, 1, { ...saturated, p50: 900, unanswered: 100, late: 2 }),
    ...rowsAt(50_000, 1, saturated),
  ]);
  t.regex(text, /^library +100 +100 +4\.00 +20\.0$/m);
  t.regex(text, /^library +1000 +100 +900 +at least 14,705 +5\.00 % unanswered$/m);
  t.regex(text, / at least 13,771 +at least 14,705 +81\.4 % unanswered; the client sent 3,000 ms late$/m);
  const runs = [saturated, sustained, sustained].map((figures, i) => rowsAt(50_000, i + 1, figures));
  t.regex(textOf(runs.flat()), / {2}4\.00 \(4\.00 to at least 13,771\)/);
  t.regex(textOf(runs.slice(0, 2).flat()), /at least 6,888 \(/, "the mean of an exact value and a bound");
});

test("pictures mark lower bounds, also of a run file that has only the count", (t) => {
  const rows = [...rowsAt(100, 1, sustained), ...rowsAt(50_000, 1, saturated)].filter(
    ({ series }) => series !== "library",
  );
  const samples = [900, 13_771, 14_001, 14_002].map((value, i) => ({
    ...{ series: "50000/s", xName: "percentile", x: 100 - 100 / 2 ** i },
    ...{ run: 1, metric: "percentile curve", unit: "ms", value },
  }));
  const pictures = latencyBenchmark.pictures(
    convertRunFile(unconvertedRun("latency", { rows: withOnlyLabels(rows), samples, settings: { seconds: 2 } })),
  );
  const [curves = "", percentiles = ""] = pictures.map(({ spec }) => JSON.stringify(spec));
  for (const text of [curves, percentiles]) {
    t.regex(text, /"series":"at least","x":\d+,"y":13771/);
    t.regex(text, /library at 50000\/s: 81\.4 % unanswered; the client sent 3,000 ms late/);
  }
  t.is(curves.match(/"series":"at least"/g)?.length, 2);
  t.notRegex(percentiles, /14001/, "the curve ends at its first lower bound");
});

test("the table of stages ends with the measured median, and merges the syncs and votes of an older run", (t) => {
  const stages = stagesOf([{ batch_wait_duration: durations(1), commit_duration: durations(2) }], {
    p50Ms: 4,
    lateMs: 0,
  });
  const rows = rowsAt(100, 1, sustained);
  const staged = Object.entries(stages ?? {}).map(([series, value], stage) => ({
    ...(rows[0] as Row),
    series,
    traits: { stage },
    metric: stageMetric,
    value,
  }));
  t.regex(
    textOf([...rows, ...staged]),
    /\n\nmedian in ms .*not attributed +measured\n100\/s +0\.00 +1\.00 +2\.00 +0\.00 +1\.00 +4\.00$/,
  );
  const older = staged.flatMap((row) =>
    row.series === "syncs and votes"
      ? ["the log's syncs", "rounds of votes"].map((series) => ({ ...row, series, value: 1 }))
      : { ...row, series: row.series.replace("not attributed", "client and back (the rest)") },
  );
  const { summary } = convertRunFile(unconvertedRun("latency", { rows: withOnlyLabels([...rows, ...older]) }));
  t.like(
    summary.find(({ traits }) => traits?.stage === 4),
    { series: "not attributed", median: 1 },
  );
  t.is(renderTable(latencyTable(summary)).join("\n"), textOf([...rows, ...staged]));
});

test("the manual explains each stage, and the published picture has the same names", (t) => {
  const page = readFileSync("docs/benchmarking.md", "utf8");
  const picture = readFileSync("docs/benchmarks/latency-stages.svg", "utf8");
  for (const name of stageNames) {
    t.true(page.includes(`\n| ${name} | `), name);
    t.true(picture.includes(`>${name}<`), name);
  }
});

test("the curves label the rates that were not sustained", (t) => {
  const high = rowsAt(50_000, 1, saturated);
  const verdict = { ...(high[0] as Row), series: "open loop", metric: "saturated", value: 1 };
  const [curves] = latencyBenchmark.pictures(
    sampleRun("latency", { rows: [...rowsAt(100, 1, sustained), ...high, verdict] }),
  );
  t.deepEqual(JSON.stringify(curves).match(/(?<="series":"hollow: overloaded","x":100,"y":)\d+/g), ["13771", "14705"]);
});
