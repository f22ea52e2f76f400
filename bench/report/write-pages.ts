/**
 * Updates the blocks of figures in this checkout's pages from the run files in docs/benchmarks.
 *
 * Usage: node bench/report/write-pages.ts
 *
 * A benchmark whose files go to that folder does the same when it ends.
 */

import { existsSync, readFileSync, realpathSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { usualBatchDelayMs } from "../../config/settings/node-keys.ts";
import { at } from "../data/at.ts";
import { partNames, publishedParts } from "../data/axes.ts";
import { convertRunFile } from "../data/convert-run-file.ts";
import { ownRoot } from "../data/installation.ts";
import type { RunFile } from "../data/run-file.ts";
import { ofMetric, type Summary } from "../data/series.ts";
import { commitText, coresText, type Setup } from "../data/setup.ts";
import { variantTitle } from "../data/traits.ts";
import { fillBlocks, markdownTable } from "./figure-blocks.ts";
import { leaderChangesOf } from "./findings.ts";
import { coresHeadline, peersHeadline } from "./headlines.ts";
import { latencyTable, rateTable, ratioTable } from "./peer-tables.ts";
import { shown, shownWithSpread } from "./result-table.ts";
import { runsTitle, workloadTitle } from "./titles.ts";

/** The run files that the pages show. */
export const publishedFolder: string = join(ownRoot, "docs", "benchmarks");
/** Pages that may have blocks. */
export const pages: readonly string[] = ["README.md", "docs/performance.md"].map((name) => join(ownRoot, name));

/** The pictures that the pages show, with their questions. */
export const publishedPictures: Readonly<Record<string, string>> = {
  throughput: "How does throughput change with cluster size?",
  spread: "How much do more cores help one node?",
  "spread-threads": "Which thread limits a node under the demo?",
  "contracts-threads": "Which thread limits a node under std/money?",
  flood: "How do the leader's batches follow the load?",
  "flood-effects": "Throughput, latency and memory",
  "host-sizes": "Throughput by cluster size, with a link for each node",
  latency: "How does latency grow with throughput?",
  "latency-stages": "Where does a command's time go?",
  "latency-gateway": "How much latency does the gateway add?",
  recovery: "How long does a cluster pause when its leader fails?",
  faults: "How much of their rate do honest clients keep when a member is faulty?",
  regions: "How close is latency to what the distances allow?",
  micro: "How fast does each engine check signatures?",
};

/** Of tables, by their unit. */
const captions: Readonly<Record<string, string>> = {
  s: "Seconds",
  "commands/s": "Commands a second",
};

type Writers = Readonly<Record<string, (file: RunFile, folder: string) => string>>;

const ownBlocks: Readonly<Record<string, Writers>> = {
  peers: {
    headline: peersHeadline,
    ratios: peerRatios,
    rates: ({ summary }) => markdownTable(rateTable(summary)),
    steady: ({ summary }) => markdownTable(latencyTable(summary)),
  },
  batches: { ratios: peerRatios },
  contracts: { headline: (file, folder) => coresHeadline(readRun("spread", folder), file) },
  memory: { layouts: (file) => variantTable(file, "setting", /^greatest memory/) },
  latency: { rates: latencyByRate },
  recovery: { faults: (file) => variantTable(file, "fault", /^(gap|longest wait)/) },
};

if (import.meta.main) {
  for (const path of writePages(publishedFolder)) process.stdout.write(`${path}\n`);
}

/** Writes the pages' blocks from the published run files and returns the pages that changed; does nothing for another folder. */
export function writePages(folder: string): string[] {
  if (realpathSync(folder) !== publishedFolder) return [];
  return pages.filter((path) => {
    const before = readFileSync(path, "utf8");
    const after = fillBlocks(before, writeBlock);
    if (after !== before) writeFileSync(path, after);
    return after !== before;
  });
}

/**
 * Blocks of a run file, joined by ` + `: `origin`, `conditions`, `remarks`, `pictures`, the name of one metric, or one of
 * `ownBlocks`. A part of `juno bench all` that has no run file yet gives a line that says so.
 */
export function writeBlock(run: string, blocks: string, folder: string = publishedFolder): string {
  const file = readRun(run, folder);
  if (file === undefined) {
    if (partNames.some((name) => name === run)) return `No run of \`juno bench all --only ${run}\` is published.`;
    throw new RangeError(`no run file ${join(folder, `${run}.json`)} for the block ${blocks}`);
  }
  if (file.errors.length > 0 && file.summary.length === 0) return remarks(file, undefined);
  return blocks
    .split(" + ")
    .map((block) => blockOf(file, block, folder))
    .filter((text) => text !== "")
    .join("\n\n");
}

function peerRatios({ summary }: RunFile): string {
  return markdownTable(ratioTable(summary));
}

function readRun(run: string, folder: string): RunFile | undefined {
  const path = join(folder, `${run}.json`);
  // Written by run-file.ts.
  return existsSync(path) ? convertRunFile(JSON.parse(readFileSync(path, "utf8"))) : undefined;
}

function blockOf(file: RunFile, block: string, folder: string): string {
  if (block === "pictures") return pictures(file.benchmark, folder);
  if (block === "origin") return origin(file.setup);
  if (block === "conditions") return conditions(file, readRun(publishedParts[0] ?? "", folder));
  if (block === "remarks") return remarks(file, readRun(publishedParts[0] ?? "", folder));
  const writer = ownBlocks[file.benchmark]?.[block];
  if (writer !== undefined) return writer(file, folder);
  const summaries = ofMetric(file.summary, block);
  if (summaries.length > 0) return metricTable(summaries);
  // An interrupted run may not have reached this metric.
  if (file.errors.length > 0) return "";
  throw new RangeError(`no block ${block} of ${file.benchmark}`);
}

/** Notes on a run. They name machine and commit only if they differ from those of `named`, the run whose setup the page gives at its top. */
function remarks(file: RunFile, named: RunFile | undefined): string {
  const isSame = (key: keyof Setup): boolean => file.setup[key] === named?.setup[key];
  const notes = notesOn(file);
  if (!isSame("cpu") || !isSame("cores")) notes.unshift(origin(file.setup));
  else if (!isSame("commit") || !isSame("dirty")) notes.unshift(`Measured at ${commitText(file.setup)}.`);
  return notes.join(" ");
}

/** The facts that captions leave out: all of them for `named`, and for another run those that differ. */
function conditions(file: RunFile, named: RunFile | undefined): string {
  const known = named === undefined || named.benchmark === file.benchmark ? [] : conditionSentences(named);
  return conditionSentences(file)
    .filter((sentence) => !known.includes(sentence))
    .join(" ");
}

/** The run file also says which cluster had which layout, and how long a sync took in each run. */
function conditionSentences(file: RunFile): string[] {
  const { node, engine, storage, syncMs } = file.setup;
  const { clusters } = file.conditions;
  const layouts = new Set(clusters.flatMap((cluster) => cluster.layouts.map((layout) => `\`${layout}\``)));
  const rangeOf = (values: readonly number[]): string =>
    [...new Set([Math.min(...values), Math.max(...values)])].join(" to ");
  const scale = rangeOf(clusters.map(({ timeoutScale }) => timeoutScale));
  const delays = clusters.flatMap(({ batchDelaysMs }) => batchDelaysMs);
  const changes = leaderChangesOf(file).reduce((sum, { count }) => sum + count, 0);
  const sentences = [`Juno ran on Node.js ${node.slice(1)}, with the signature engine \`${engine}\`.`];
  if (syncMs !== undefined)
    sentences.push(`The quickest sync on ${storage} took less than ${Math.floor(syncMs) + 1} ms.`);
  if (file.settings.etcd !== undefined)
    sentences.push(
      `etcd had version ${file.settings.etcd}${file.settings.postgres ? `, and PostgreSQL ${file.settings.postgres}` : ""}.`,
    );
  if (file.settings.tcp !== undefined) sentences.push(`TCP's congestion control was \`${file.settings.tcp}\`.`);
  if (clusters.length === 0) return sentences;
  const leaders =
    changes === 0
      ? "No leader changed during a measurement."
      : `The leader changed ${changes === 1 ? "once" : `${changes} times`}.`;
  // It replaces a leader in each run.
  const isReported = file.benchmark === "recovery";
  return [
    ...sentences,
    `The nodes had the layout ${new Intl.ListFormat("en-GB", { type: "disjunction" }).format(layouts)}.`,
    `The clusters had a \`timeoutScale\` of ${scale}.`,
    ...(delays.some((ms) => ms !== usualBatchDelayMs) ? [`Their batch delay was ${rangeOf(delays)} ms.`] : []),
    ...(isReported ? [] : [leaders]),
  ];
}

function origin(setup: Setup): string {
  const { startedAt, cpu, commit, dirty } = setup;
  return `Measured ${startedAt.slice(0, 10)}: ${cpu}, ${coresText(setup)}, ${commitText({ commit, dirty })}.`;
}

function notesOn({ benchmark, settings, errors }: RunFile): string[] {
  const hasPicture = Object.keys(publishedPictures).some((name) => isOfRun(name, benchmark));
  const isTimed = settings.seconds && !settings.commands;
  return [
    // Captions and tables name the load and the runs.
    ...(settings.workload === undefined || hasPicture || settings.etcd !== undefined
      ? []
      : [`The load was ${settings.validatorLoad ?? workloadTitle(settings)}.`]),
    ...(settings.commands ? [`Each flood had only ${settings.commands.toLocaleString("en")} commands.`] : []),
    ...(isTimed && !hasPicture ? [`Each figure is from ${runsTitle(settings)}.`] : []),
    ...warningsOn({ settings, errors }),
  ];
}

function warningsOn({ settings, errors }: Pick<RunFile, "settings" | "errors">): string[] {
  return [
    ...(settings.quick === true ? ["**A quick run: not a result.**"] : []),
    ...errors.slice(0, 1).map((error) => `**Incomplete: ${error}**`),
  ];
}

/** Links for a page in docs/. */
function pictures(run: string, folder: string): string {
  return Object.entries(publishedPictures)
    .filter(([name]) => isOfRun(name, run) && existsSync(join(folder, `${name}.svg`)))
    .map(([name, question]) => `![${question}](benchmarks/${name}.svg)`)
    .join("\n");
}

function isOfRun(picture: string, run: string): boolean {
  return picture === run || picture.startsWith(`${run}-`);
}

/** The run file has further percentiles. */
function latencyByRate({ summary }: RunFile): string {
  const latencies = ofMetric(summary, "latency").filter(
    ({ traits }) => traits?.percentile === 50 || traits?.percentile === 99,
  );
  const lines = ofMetric(summary, "answered").map(({ x, median }) => {
    const isSaturated = ofMetric(summary, "saturated").some((figure) => figure.x === x && figure.median >= 0.5);
    return [
      x.toLocaleString("en"),
      `${shown(median)}${isSaturated ? ", **not sustained**" : ""}`,
      ...latencies.filter((latency) => latency.x === x).map(shownWithSpread),
    ];
  });
  return markdownTable([
    ["offered/s", "answered/s", ...new Set(latencies.map(({ series }) => `${series} (ms)`))],
    ...lines,
  ]);
}

/** A line for each variant, and a column for each of these metrics. */
function variantTable({ summary }: RunFile, heading: string, metrics: RegExp): string {
  const figures = summary.filter(({ metric }) => metrics.test(metric));
  const columns = [...Map.groupBy(figures, ({ metric, unit }) => (unit === "times" ? metric : `${metric} (${unit})`))];
  const lines = [...new Map(figures.map(({ series, traits }) => [series, traits]))].map(([variant, traits]) => [
    variantTitle({ name: variant, traits }) || "default",
    ...columns.map(([, column]) => shownWithSpread(column.find(({ series }) => series === variant))),
  ]);
  return markdownTable([[heading, ...columns.map(([title]) => title)], ...lines]);
}

/** Medians and spreads of one metric: a line for each x, a column for each series. */
function metricTable(summaries: readonly Summary[]): string {
  const series = [...new Set(summaries.map((one) => one.series))];
  const xs = [...new Set(summaries.map(({ x }) => x))];
  const medianAt = (x: Summary["x"], name: string): string =>
    shownWithSpread(summaries.find((one) => one.x === x && one.series === name));
  const { metric, unit, xName } = at(summaries, 0);
  return `${captions[unit] ?? unit}:\n\n${markdownTable([
    [xName, ...series.map((name) => name || metric)],
    ...xs.map((x) => [typeof x === "number" ? x.toLocaleString("en") : x, ...series.map((name) => medianAt(x, name))]),
  ])}`;
}
