/** `juno bench compare BEFORE AFTER`: shows two runs of one benchmark side by side, and which figures differ by more than chance. */

import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { type Context, fail } from "../../cli/context.ts";
import { exitCodes } from "../../cli/exit-codes.ts";
import { matchesSchema } from "../../config/settings/matches-schema.ts";
import { plural } from "../../wire/plural.ts";
import type { Checked } from "../../wire/types.ts";
import { convertRunFile } from "../data/convert-run-file.ts";
import type { RunFile } from "../data/run-file.ts";
import type { Summary } from "../data/series.ts";
import { commitText } from "../data/setup.ts";
import { factsOf, warningsOf } from "../report/findings.ts";
import { renderTable, shown, titleOf } from "../report/result-table.ts";
import { withSameNames } from "../report/same-names.ts";

/** A figure of both runs; `ratio` is after / before. */
export type Compared = {
  readonly before: Summary;
  readonly after: Summary;
  readonly ratio: number;
  /** The spreads do not overlap; undefined if there are too few runs to tell. */
  readonly apart: boolean | undefined;
};

/** By chance, the spreads of n runs on each side are apart with probability 2 / C(2n, n): always for one run, 10 % for three, 0.8 % for five. */
const runsMin = 5;

/** Figures are comparable only if these facts of the setup are equal. */
const sameNeeded = ["cpu", "cores", "engine", "node"] as const;

const schema = {
  type: "object",
  properties: {
    format: { const: 1 },
    benchmark: { type: "string" },
    setup: { type: "object" },
    settings: { type: "object" },
    errors: { type: "array" },
    samples: { type: "array" },
    summary: {
      type: "array",
      items: {
        type: "object",
        properties: {
          series: { type: "string" },
          metric: { type: "string" },
          unit: { type: "string" },
          median: { type: "number" },
          min: { type: "number" },
          max: { type: "number" },
        },
        required: ["series", "metric", "unit", "median", "min", "max", "runs"],
      },
    },
  },
  required: ["format", "benchmark", "setup", "settings", "summary", "errors", "samples"],
} as const;

export function compare(context: Context, before: string, after: string): void {
  const outcome = comparisonOf(before, after);
  if (outcome.ok) context.process.stdout.write(outcome.value);
  else fail(context, exitCodes.usage, outcome.reason);
}

function comparisonOf(before: string, after: string): Checked<string> {
  const a = readRun(before);
  const b = readRun(after);
  if (!a.ok) return a;
  if (!b.ok) return b;
  const [first, second] = [a.value.benchmark, b.value.benchmark];
  if (first !== second) return { ok: false, reason: `${before} is of ${first}, ${after} of ${second}` };
  return { ok: true, value: renderComparison(a.value, b.value) };
}

/** Reads a run file, or the one in a benchmark's folder. */
export function readRun(path: string): Checked<RunFile> {
  try {
    const [file, ...more] = runFilesAt(path);
    if (file === undefined || more.length > 0)
      return { ok: false, reason: `${path}: has no run file or several; name one .json file` };
    const document: unknown = JSON.parse(readFileSync(file, "utf8"));
    if (!matchesSchema(schema, document)) return { ok: false, reason: `${file}: not a run file of juno bench` };
    // The schema checks all that the comparison reads.
    return { ok: true, value: convertRunFile(document as unknown as RunFile) };
  } catch (error) {
    return { ok: false, reason: `${path}: ${error instanceof Error ? error.message : String(error)}` };
  }
}

/** Those in a folder, or else the path itself. */
export function runFilesAt(path: string): string[] {
  if (!existsSync(path) || !statSync(path).isDirectory()) return [path];
  return readdirSync(path)
    .filter((name) => /(?<!\.vl)\.json$/.test(name))
    .map((name) => join(path, name));
}

/** The figures that both have, in the order of the first. */
export function compareSummaries(before: readonly Summary[], after: readonly Summary[]): Compared[] {
  const found = new Map(after.map((summary) => [keyOf(summary), summary]));
  return before.flatMap((one): Compared[] => {
    const other = found.get(keyOf(one));
    if (other === undefined) return [];
    const apart = Math.min(one.runs, other.runs) < runsMin ? undefined : other.min > one.max || other.max < one.min;
    return [{ before: one, after: other, ratio: other.median / one.median, apart }];
  });
}

export function renderComparison(before: RunFile, after: RunFile): string {
  const summaryOf = (run: RunFile): readonly Summary[] => withSameNames(run, [before, after]).summary;
  const compared = compareSummaries(summaryOf(before), summaryOf(after));
  const lines = compared.map(({ before: a, after: b, ratio, apart }) => [
    titleOf(a),
    shown(a.median),
    shown(b.median),
    Number.isFinite(ratio) ? `${ratio.toFixed(2)} x` : "-",
    apart === undefined ? "cannot tell" : apart ? "apart" : "",
    a.unit,
  ]);
  const warnings = differencesOf(before, after).map((difference) => `Warning: ${difference}`);
  for (const [name, run] of Object.entries({ before, after }))
    warnings.push(...warningsOf(run).map(({ long }) => `The run ${name}: ${long}`));
  for (const [name, { errors }] of Object.entries({ before, after }))
    if (errors.length > 0) warnings.push(`Warning: the run ${name} is incomplete: ${errors[0]}`);
  if (compared.some(({ apart }) => apart === undefined))
    warnings.push(`Too few runs to tell a difference from noise: measure both with --runs ${runsMin} or more.`);
  const missing = before.summary.length + after.summary.length - 2 * compared.length;
  if (missing > 0) warnings.push(`Warning: ${plural(missing, "figure is", "figures are")} in only one of the runs`);
  return [
    `before  ${before.setup.startedAt}, ${commitText(before.setup)}`,
    `after   ${after.setup.startedAt}, ${commitText(after.setup)}`,
    "",
    ...renderTable([["", "before", "after", "after / before", "spreads", ""], ...lines]),
    ...warnings,
    "Runs at different times also differ by the machine's other load. For a verdict, let two versions take turns: `juno bench flood --against CHECKOUT`, or the same with throughput or latency.",
    "",
  ].join("\n");
}

/** The time for a sync varies by less than this factor on one disk. */
const syncFactorMax = 2;

function differencesOf(before: RunFile, after: RunFile): string[] {
  const first = comparedFactsOf(before);
  const second = comparedFactsOf(after);
  const syncs = [before, after].map(({ setup }) => setup.syncMs ?? Number.NaN);
  const isSyncAlike = Math.max(...syncs) <= syncFactorMax * Math.min(...syncs);
  return Object.keys({ ...first, ...second })
    .filter((name) => first[name] !== second[name] && !(name === "sync" && isSyncAlike))
    .map((name) => `${name} differs: ${first[name] ?? "not given"} before, ${second[name] ?? "not given"} after`);
}

function comparedFactsOf(run: RunFile): Record<string, string | undefined> {
  const { set = [], flags: _, ...settings } = run.settings;
  return Object.fromEntries([
    ...sameNeeded.map((fact) => [fact, String(run.setup[fact])]),
    ["placed", run.setup.placed],
    ...Object.entries(factsOf(run)),
    ...Object.entries(settings).map(([name, value]) => [`the setting ${name}`, String(value)]),
    ...[set].flat().map((text) => `the setting ${text}`.split("=")),
  ]);
}

function keyOf({ metric, series, xName, x, unit }: Summary): string {
  return JSON.stringify([metric, series, xName, x, unit]);
}
