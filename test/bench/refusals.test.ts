/** The counts, the reports and the verdicts of workloads that allow refusals. */
import test from "ava";
import { comparisonOf } from "../../bench/data/comparison.ts";
import {
  collectRefusals,
  countRefusal,
  createRefusalCounter,
  mergeRefusals,
  type Refusals,
  reasonsMax,
  refusalFigures,
} from "../../bench/data/refusals.ts";
import { sideThatRefusesMore } from "../../bench/data/refuses-more.ts";
import type { Turn } from "../../bench/data/turn.ts";
import { comparedOf } from "../../bench/experiment/figures.ts";
import { verdictLines } from "../../bench/report/comparison-report.ts";
import { refusalLine } from "../../bench/report/refusal-report.ts";
import { renderResult } from "../../bench/report/result-table.ts";
import { sampleRun } from "./sample-run.ts";

function refusalsOf(requests: number, texts: readonly string[]): Refusals {
  const counter = createRefusalCounter();
  for (const text of texts) countRefusal(counter, text);
  return collectRefusals(counter, requests).refusals;
}

test("refusals that differ only in gas or numbers have one reason, which cannot control a terminal", (t) => {
  const texts = [
    "no \u001b[31mstock\r\nsecond line",
    ...[7, 81].map((gas) => `Fault Code2 in bank.pay, for ${gas} gas`),
    ...[1, 20, 300].map((customer) => `customer ${customer} has no funds`),
  ];
  t.deepEqual(refusalsOf(10, texts), {
    requests: 10,
    refused: 6,
    reasons: [
      { reason: "customer N has no funds", count: 3 },
      { reason: "Fault Code2 in bank.pay", count: 2 },
      { reason: "no stock", count: 1 },
    ],
  });
});

test("countless different texts take bounded room, and hide no frequent reason that comes after them", (t) => {
  for (const count of [reasonsMax - 1, reasonsMax, reasonsMax + 1]) {
    const rare = Array.from({ length: count }, (_, place) => "x".repeat(place + 1));
    const { refused, reasons } = refusalsOf(1000, [...rare, "late", "late"]);
    t.deepEqual([refused, reasons.length, reasons[0]], [count + 2, reasonsMax, { reason: "late", count: 2 }]);
  }
});

test("a measurement resets its counter, and generators add up", (t) => {
  const counter = createRefusalCounter();
  countRefusal(counter, "a");
  const first = collectRefusals(counter, 4).refusals;
  t.deepEqual(collectRefusals(counter, 2).refusals, { requests: 2, refused: 0, reasons: [] });
  const refusals = mergeRefusals([first, undefined, refusalsOf(8, ["b", "b"]), refusalsOf(8, ["a", "a"])]);
  t.deepEqual(refusalFigures({ commandsPerSecond: 1000, refusals }), [
    ["total throughput", "commands/s", 1000],
    ["successful throughput", "commands/s", 750],
    ["refused share", "%", 25],
  ]);
  t.is(
    refusalLine(sampleRun("flood", { refusals })),
    "25 % of all requests were refused. The most frequent reason (60 % of them): a",
  );
  t.regex(refusalLine(sampleRun("flood", { refusals: refusalsOf(5, []) })), /nothing was refused/);
});

test("a run without the export says nothing about refusals", (t) => {
  t.deepEqual([collectRefusals(undefined, 5), mergeRefusals([undefined])], [{}, undefined]);
  t.notRegex(renderResult(sampleRun("throughput"), /./), /refus|successful/i);
});

type Speed = readonly [commandsPerSecond: number, refusedPercent: number];

function verdictFor(load: "flood" | "steady", ...sides: readonly Speed[]): string {
  const turns = [1, 2, 3, 4, 5].flatMap((run) =>
    sides.map(([rate, percent], place): Turn => {
      const side = { label: ["old", "new"][place], isSecond: place === 1 };
      const observed = {
        commandsPerSecond: rate + run,
        p50Ms: 10_000 / (rate + run),
        p99Ms: 100,
        unanswered: 0,
        cpuUsPerCommand: 1,
        ofLeader: [],
        regional: [],
        refusals: { requests: 100, refused: percent, reasons: [] },
      };
      return { side, name: side.label, run, ...comparedOf(observed as never, load) };
    }),
  );
  return verdictLines(sampleRun("flood", { comparison: comparisonOf(turns, { runs: 5 }) })).at(-1);
}

test("with equal shares, a flood is judged by its successful commands, and a steady rate by its latency", (t) => {
  t.regex(verdictFor("flood", [1000, 10], [2000, 10]), /new is faster\. Its successful throughput is 2\.00 /);
  t.regex(verdictFor("flood", [1000, 0], [1000, 0]), /new is as fast/);
  t.regex(verdictFor("steady", [1000, 10], [2000, 10]), /new is faster\. Its latency p50 /);
});

test("a side that refuses more is never faster or as fast, even if more of its commands succeed", (t) => {
  for (const load of ["flood", "steady"] as const) {
    const withheld = /^Verdict: cannot tell whether new differs: new refuses more \(\d+ % against 10 %\)/;
    t.regex(verdictFor(load, [1000, 10], [9000, 50]), withheld);
    t.regex(verdictFor(load, [1000, 10], [9000, 11]), withheld);
    t.regex(verdictFor(load, [1000, 10], [9000, 100]), withheld);
    t.regex(verdictFor(load, [1000, 10], [1000, 11]), withheld);
    t.regex(verdictFor(load, [9000, 50], [1000, 10]), /cannot tell whether new differs: old refuses more/);
  }
});

test("a side that refuses more can be slower", (t) => {
  t.regex(verdictFor("flood", [1000, 0], [1500, 60]), /new is slower\. Its successful throughput is 0\.60 /);
  t.regex(verdictFor("flood", [1500, 60], [1000, 0]), /new is faster/);
});

test("shares that differ by chance are no difference, unless they are more than five points apart", (t) => {
  const withDifferences = (...points: number[]) => sideThatRefusesMore(points.map((point) => [50, 50 + point]));
  t.is(withDifferences(1, -1, 2), undefined);
  t.deepEqual([withDifferences(1, 1.1, 0.9), withDifferences(-1, -1.1, -0.9)], [1, 0]);
  t.deepEqual(
    [withDifferences(0, 0, 14), withDifferences(0, 0, 15), withDifferences(0, 0, 16)],
    [undefined, undefined, 1],
  );
});
