/** Brings a run file of any version into today's form, as it is read. Its values stay as they were measured. */

import { at } from "./at.ts";
import type { ClusterRecord, Conditions, Observation } from "./journal.ts";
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
import { labelled, ofMetric, type Row, type Summary } from "./series.ts";
import { placement, type Setup } from "./setup.ts";
import type { Measurement } from "./traits.ts";

type Lacking<Item, Key extends keyof Item> = Omit<Item, Key> & Partial<Pick<Item, Key>>;

/** A run file of any version. The optional fields came in versions 0.6 to 0.11. */
export type SavedRun = Omit<RunFile, "conditions"> & {
  readonly conditions?: Lacking<Pick<Conditions, "warmUps" | "parts">, "parts"> & {
    readonly clusters: readonly Lacking<ClusterRecord, "voting" | "batchDelaysMs">[];
    readonly observations: readonly Lacking<Observation, "held" | "isGatewayDeducted" | "omitsWaits">[];
  };
};

export function convertRunFile(saved: SavedRun): RunFile {
  const file = withoutUndercountedLinks(withKillNamed(withAllFields(saved)));
  const shares = withUnansweredShares(file.summary, Number(file.settings.seconds ?? 1));
  const converted = withTraits({
    ...file,
    setup: withPlacement(file.setup),
    summary: withCensoredWaits(withJoinedStages(withCeiling(shares))),
  });
  return withHostSizes({ ...converted, summary: converted.summary.map(withLastStageRenamed) });
}

export function withAllFields(saved: SavedRun): RunFile {
  const { clusters = [], warmUps = [], observations = [], parts = [] } = saved.conditions ?? {};
  // Before version 0.8, only Linux gives a thread's time without its waits.
  const omitsWaits = (saved.setup.hosts ?? [saved.setup]).every(({ system }) => system.startsWith("Linux"));
  const conditions = {
    clusters: clusters.map((cluster) => ({ voting: [], batchDelaysMs: [], ...cluster })),
    warmUps,
    observations: observations.map((seen) => ({ held: {}, isGatewayDeducted: false, omitsWaits, ...seen })),
    parts,
  };
  return { ...saved, conditions };
}

/** Before version 0.14, a link's use leaves out answers and headers, so a full link looks idle. Such a run gets no limit named. */
function withoutUndercountedLinks(file: RunFile): RunFile {
  const { observations } = file.conditions;
  if (!observations.some(({ usage }) => usage.link > 0)) return file;
  if (file.setup.juno.localeCompare("0.14", "en", { numeric: true }) >= 0) return file;
  return { ...file, conditions: { ...file.conditions, observations: [], parts: observations } };
}

/** Before version 0.15, a plain `recovery` has no series, and names its figures after "the kill". */
function withKillNamed(file: RunFile): RunFile {
  const { benchmark, settings, summary, rows, samples, conditions } = file;
  if (benchmark !== "recovery" || summary.some(({ series }) => series !== "")) return file;
  const renamed = <Item extends Pick<Row, "series" | "metric">>(item: Item): Item => ({
    ...item,
    series: labelled("kill", item.series),
    metric: item.metric.replace("the kill", "the fault"),
  });
  const named = <Item extends Measurement>(item: Item): Item => ({ ...item, name: "kill" });
  return {
    ...file,
    settings: { ...settings, fault: ["kill"] },
    summary: summary.map(renamed),
    rows: rows.map(renamed),
    samples: samples.map(renamed),
    conditions: { ...conditions, clusters: conditions.clusters.map(named), warmUps: conditions.warmUps.map(named) },
  };
}

/**
 * In version 0.14, `hosts` gives all sizes one name. An observation and its rows have the generator's busy share in common, to the last
 * digit, and that proves its size. Without this proof, the observations are left out, so that no limit is named.
 */
function withHostSizes(file: RunFile): RunFile {
  const { benchmark, settings, rows, conditions } = file;
  const hasSizes = ["hosts", "host-sizes"].includes(benchmark) && [settings.nodes].flat().length > 1;
  if (!hasSizes) return file;
  const { clusters, warmUps, observations, parts } = conditions;
  if ([...clusters, ...observations].some(({ traits }) => traits?.swept?.nodes !== undefined)) return file;
  const busyRows = rows.filter(({ metric }) => metric === "load generator busy");
  const proven: Observation[] = [];
  for (const observation of observations) {
    const [row, ...others] = busyRows.filter(({ value }) => value === 100 * observation.usage.generator);
    if (row !== undefined && others.length === 0) proven.push(withSize(observation, String(row.x)));
  }
  // A size that failed has observations, but no rows.
  const kept = proven.length === busyRows.length ? proven : [];
  const sizes = [...new Set(kept.map(({ traits }) => String(traits?.swept?.nodes)))];
  // The sizes ran one after the other, each with one cluster and one warm-up.
  const inOrder = <Item extends Measurement>(items: Item[]): Item[] =>
    items.length === sizes.length ? items.map((item, place) => withSize(item, at(sizes, place))) : items;
  return {
    ...file,
    conditions: {
      clusters: inOrder(clusters),
      warmUps: inOrder(warmUps),
      observations: kept,
      // The warning of other programs needs no size.
      parts: kept.length > 0 ? parts : observations,
    },
  };
}

function withSize<Item extends Measurement>(item: Item, nodes: string): Item {
  return { ...item, name: labelled(`nodes=${nodes}`, item.name), traits: { ...item.traits, swept: { nodes } } };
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
