import { type Context, fail } from "../../cli/context.ts";
import { exitCodes } from "../../cli/exit-codes.ts";
import { plural } from "../../wire/plural.ts";
import type { Checked } from "../../wire/types.ts";
import { readRun } from "../data/read-run.ts";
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
