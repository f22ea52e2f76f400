/** Brings a run file of any version into today's form, as it is read. Its values stay as they were measured. */

import {
  ceilingMetric,
  type Stage,
  seriesName,
  stageMetric,
  titles,
  unansweredMetric,
  validatorSeries,
  victimMetric,
  waitMetric,
} from "./metrics.ts";
import { withTraits } from "./old-labels.ts";
import type { RunFile } from "./run-file.ts";
import { ofMetric, type Summary } from "./series.ts";
import { placement, type Setup } from "./setup.ts";

export function convertRunFile(file: RunFile): RunFile {
  const shares = withUnansweredShares(file.summary, Number(file.settings.seconds ?? 1));
  const converted = withTraits({
    ...file,
    setup: withPlacement(file.setup),
    summary: withCensoredWaits(withJoinedStages(withCeiling(shares))),
  });
  return { ...converted, summary: converted.summary.map(withLastStageRenamed) };
}

/** Run files before version 0.15 name the last stage after the client. `compare` pairs figures by their names. */
function withLastStageRenamed(figure: Summary): Summary {
  return {
    ...figure,
    series: figure.series.replace(/client and back \(the rest\)$/, "not attributed" satisfies Stage),
  };
}

/** Run files before version 0.7 have other words for the same placement. */
function withPlacement(setup: Setup): Setup {
  return setup.placed.startsWith("all nodes and the client on ") ? { ...setup, placed: placement(setup.cores) } : setup;
}

/** Run files before version 0.7 count the commands without an answer. Each rate was offered for `seconds`. */
function withUnansweredShares(summary: readonly Summary[], seconds: number): readonly Summary[] {
  if (ofMetric(summary, unansweredMetric).length > 0) return summary;
  const shares = ofMetric(summary, "unanswered").map((count): Summary => {
    const percentOf = (commands: number): number => (100 * commands) / (Number(count.x) * seconds);
    const series = count.series.replace(seriesName, titles.library);
    const spread = { median: percentOf(count.median), min: percentOf(count.min), max: percentOf(count.max) };
    return { ...count, series, metric: unansweredMetric, unit: "%", ...spread };
  });
  return [...summary, ...shares];
}

/** Run files before version 0.7 have a ceiling only for the layout `spread`, from its threads' times. */
function withCeiling(summary: readonly Summary[]): readonly Summary[] {
  if (ofMetric(summary, ceilingMetric).some(({ series }) => series.startsWith(validatorSeries))) return summary;
  const ceilings = ofMetric(summary, "ceiling")
    .filter(({ series }) => series === validatorSeries)
    .map((ceiling) => ({ ...ceiling, metric: ceilingMetric, series: `${validatorSeries}, spread` }));
  return [...summary, ...ceilings];
}

/** Run files of version 0.7 split one stage in two. */
function withJoinedStages(summary: readonly Summary[]): readonly Summary[] {
  const stages = ofMetric(summary, stageMetric);
  const joined = stages
    .filter(({ series }) => series.endsWith("the log's syncs"))
    .map((syncs): Summary => {
      const named = (stage: string): string => syncs.series.replace(/the log's syncs$/, stage);
      const votes = stages.find(({ series, x }) => x === syncs.x && series === named("rounds of votes"));
      const sum = (figure: "median" | "min" | "max"): number => syncs[figure] + (votes?.[figure] ?? 0);
      return { ...syncs, series: named("syncs and votes"), median: sum("median"), min: sum("min"), max: sum("max") };
    });
  return [...summary, ...joined];
}

/** In run files of version 0.8, the longest wait leaves out the censored client. */
function withCensoredWaits(summary: readonly Summary[]): readonly Summary[] {
  const censored = ofMetric(summary, victimMetric);
  return summary.map((wait) => {
    const victim = wait.metric === waitMetric ? censored.find(({ series }) => series === wait.series) : undefined;
    return victim !== undefined && victim.median > wait.median ? { ...victim, metric: waitMetric } : wait;
  });
}
