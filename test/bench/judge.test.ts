import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "ava";
import { coreCounts } from "../../bench/testbed/cpu-mask.ts";
import {
  boundsFile,
  boundsWith,
  judge,
  type Ratio,
  readBounds,
  renderVerdicts,
} from "../../bench/verbs/check/judge.ts";
import { ratioGroups } from "../../bench/verbs/check/ratios/groups.ts";
import { rowsOf } from "../../bench/verbs/cores/figures.ts";
import { listIn } from "../../bench/verbs/routes/flags.ts";

const spread = (name: string, median: number): Ratio => ({ name, median, min: median, max: median });
const bounds = { a: { min: 2, why: "a must be fast" }, b: { max: 4, why: "b must be small" } };

test("a ratio passes within its bounds and at them; outside, it fails by name", (t) => {
  const kept = (a: number, b: number) => judge([spread("a", a), spread("b", b)], bounds).map((one) => one.kept);
  t.deepEqual(kept(2, 4), [true, true]);
  t.deepEqual(kept(1.99, 4), [false, true]);
  t.deepEqual(kept(2, 4.01), [true, false]);
  t.deepEqual(kept(Number.NaN, 4), [false, true]);
  const text = renderVerdicts(judge([spread("a", 1.5), spread("b", 3)], bounds));
  t.regex(text, /^a +1\.50 +1\.50 +1\.50 +>= 2 +FAILED$/m);
  t.regex(text, /^b +3\.00 +3\.00 +3\.00 +<= 4 +ok$/m);
  t.true(text.includes("FAILED: a is not >= 2: a must be fast"));
});

test("a ratio fails if two thirds of its runs are out of bounds", (t) => {
  const kept = (...values: number[]) => judge([{ name: "b", median: 5, min: 4, max: 5, values }], bounds)[0]?.kept;
  t.deepEqual([kept(4, 4, 5, 5, 5), kept(4, 5, 5), kept(4, 5, 5, 5, 5), kept(5)], [true, false, false, false]);
});

test("a ratio that cannot be measured here is skipped with a reason", (t) => {
  const verdicts = judge([{ name: "a", skipped: "no such engine" }], bounds);
  t.true(verdicts[0]?.kept);
  t.true(renderVerdicts(verdicts).includes("skipped: no such engine"));
});

test("a ratio without a bound throws", (t) => {
  t.throws(() => judge([spread("c", 1)], bounds), { message: /no bound for c/ });
});

test("the stored bounds are valid, and an invalid file is refused by name", (t) => {
  const stored = readBounds(new URL("../../bench/bounds.json", import.meta.url));
  t.true(stored.ok && Object.keys(stored.value).length >= 6);
  const folder = mkdtempSync(join(tmpdir(), "juno-bench-test-"));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const file = join(folder, "bounds.json");
  for (const text of ['{"a": {"why": "no bound at all"}}', '{"a": {"min": "2", "why": "x"}}', "{"]) {
    writeFileSync(file, text);
    const read = readBounds(file);
    t.true(!read.ok && read.reason.startsWith(file), text);
  }
  t.false(readBounds(join(folder, "none")).ok);
});

test("the stored bounds are those of the ratios that are measured", (t) => {
  const stored = readBounds(boundsFile);
  const names = Object.values(ratioGroups).flatMap((group) => group.names);
  t.deepEqual(stored.ok && Object.keys(stored.value).sort(), names.sort());
});

test("a user's bounds replace the stored ones, and need not name every ratio", (t) => {
  const folder = mkdtempSync(join(tmpdir(), "juno-bounds-"));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const own = { "batched / one at a time": { min: 1, why: "a fast disk" } };
  writeFileSync(join(folder, "own.json"), JSON.stringify(own));
  const stored = readBounds(boundsFile);
  t.deepEqual(boundsWith(join(folder, "own.json")), stored.ok && { ok: true, value: { ...stored.value, ...own } });
});

test("lists of counts", (t) => {
  t.deepEqual(coreCounts(2), [1, 2]);
  t.deepEqual(coreCounts(12), [1, 2, 3, 4, 8, 12]);
  t.deepEqual(listIn(1, 32)("4, 7,10"), [4, 7, 10]);
  for (const text of ["", "4,", "4,4", "0", "33", "a"]) t.throws(() => listIn(1, 32)(text), undefined, text);
});

test("speed-up is relative to the fewest cores of the same run", (t) => {
  const figure = (value: number) => [{ series: "pool", unit: "signatures/s", value }];
  const rows = rowsOf(
    new Map([
      [2, figure(190)],
      [1, figure(100)],
    ]),
    3,
  );
  t.deepEqual(
    rows.map(({ x, metric, value, run }) => [x, metric, value, run]),
    [
      [1, "rate", 100, 3],
      [1, "speed-up", 1, 3],
      [2, "rate", 190, 3],
      [2, "speed-up", 1.9, 3],
    ],
  );
});

test("the pool is compared with as many independent processes of the same run", (t) => {
  const figures = (pool: number, alone: number) => [
    { series: "independent processes", unit: "signatures/s", value: alone },
    { series: "verifier pool", unit: "signatures/s", value: pool, cpuUs: 11.5 },
  ];
  const rows = rowsOf(
    new Map([
      [1, figures(95, 100)],
      [2, figures(171, 180)],
    ]),
    1,
  );
  const lines = rows.filter(({ x }) => x === 2).map(({ series, metric, value }) => `${series}: ${metric} ${value}`);
  t.deepEqual(lines, [
    "independent processes: rate 180",
    "independent processes: speed-up 1.8",
    "verifier pool: rate 171",
    "verifier pool: speed-up 1.8",
    "verifier pool: CPU per signature 11.5",
    "verifier pool: rate / independent processes 0.95",
  ]);
});
