/** Compares several runs with clock-bounds.json, as `juno bench check` does. These bounds need a quiet machine, so CI leaves them out. */

import { spreadOf } from "../../bench/data/series.ts";
import { judge, readBounds, renderVerdicts } from "../../bench/verbs/check/judge.ts";

/** One run's values, by the names of their bounds. */
export type Figures = Readonly<Record<string, number>>;

/** Prints a table, and returns whether all medians keep their bounds. */
export function judgeSpeed(title: string, runs: readonly Figures[]): boolean {
  const bounds = readBounds(new URL("clock-bounds.json", import.meta.url));
  if (!bounds.ok) throw new Error(bounds.reason);
  const medians = Object.keys(runs[0] ?? {}).map((name) => ({
    name,
    ...spreadOf(runs.map((run) => run[name] ?? Number.NaN)),
  }));
  const verdicts = judge(medians, bounds.value);
  if (verdicts.length > 0) console.log(`\n${title}, ${runs.length} runs\n${renderVerdicts(verdicts)}`);
  return verdicts.every(({ kept }) => kept);
}
