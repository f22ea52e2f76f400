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
import { type Traits, variantTitle } from "../data/traits.ts";
import { fillBlocks, markdownTable } from "./figure-blocks.ts";
import { leaderChangesOf, limitsOf } from "./findings.ts";
import { shown, shownWithSpread } from "./result-table.ts";
import { runsTitle, workloadTitle } from "./titles.ts";

/** The run files that the pages show. */
export const publishedFolder: string = join(ownRoot, "docs", "benchmarks");
/** Pages that may have blocks. */
export const pages: readonly string[] = ["README.md", "docs/performance.md"].map((name) => join(ownRoot, name));

/** The pictures that the pages show, with their questions. */
export const publishedPictures: Readonly<Record<string, string>> = {
  peers: "How does Juno compare with systems that tolerate only crashes?",
  hosts: "How much do slow links cost?",
  "host-sizes": "Throughput by cluster size, with a link for each node",
  spread: "How much do more cores help one node?",
  "spread-speed-up": "Speed-up of a node and the pool",
  "spread-threads": "Which thread limits a node?",
  throughput: "How does throughput change with cluster size?",
  separate: "Throughput by cluster size, with a process for each node",
  "separate-costs": "Costs by cluster size",
  smallbank: "SmallBank's throughput by cluster size",
  latency: "How does latency grow with throughput?",
  "latency-stages": "Where does a command's time go?",
  "latency-gateway": "How much latency does the gateway add?",
  sizes: "Latency under load, by cluster size",
  flood: "How do the leader's batches follow the load?",
  "flood-effects": "Throughput, latency and memory",
  recovery: "How long does a cluster pause when its leader fails or the network splits?",
  faults: "How much of their rate do honest clients keep when a member is faulty?",
  regions: "How close is latency to what the distances allow?",
  micro: "How fast does each engine check signatures?",
};

/** Of tables, by their unit. */
const captions: Readonly<Record<string, string>> = {
  s: "Seconds",
  ms: "Milliseconds",
  times: "Speed-up",
  "1/s": "Signatures a second",
  "commands/s": "Commands a second",
  "transfers/s": "Transfers a second",
  "µs/command": "Microseconds for each command",
};

type Writers = Readonly<Record<string, (file: RunFile) => string>>;

const ownBlocks: Readonly<Record<string, Writers>> = {
  hosts: { elections },
  latency: { rates: latencyByRate },
  recovery: { faults: (file) => variantTable(file, "fault", /^(gap|longest wait)/) },
  peers: { headline: peerHeadline, rates: peerRates, steady: peerLatencies },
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
    const verb = ["faults", "separate", "sizes", "smallbank", "spread", "regions"].includes(run)
      ? `all --only ${run}`
      : run;
    if (partNames.some((name) => name === run)) return `No run of \`juno bench ${verb}\` is published.`;
    throw new RangeError(`no run file ${join(folder, `${run}.json`)} for the block ${blocks}`);
  }
  if (file.errors.length > 0 && file.summary.length === 0) return remarks(file, undefined);
  return blocks
    .split(" + ")
    .map((block) => blockOf(file, block, folder))
    .filter((text) => text !== "")
    .join("\n\n");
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
  if (writer !== undefined) return writer(file);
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
  if (file.settings.tcp !== undefined) sentences.push(`TCP's congestion control was \`${file.settings.tcp}\`.`);
  if (clusters.length === 0) return sentences;
  const leaders =
    changes === 0
      ? "No leader changed during a measurement."
      : `The leader changed ${changes === 1 ? "once" : `${changes} times`}.`;
  // `recovery` replaces a leader in each run, and `hosts` has a block for its changes.
  const isReported = ["recovery", "hosts"].includes(file.benchmark);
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
  const longer = settings.headlineSeconds
    ? `, or ${settings.headlineSeconds} for the three loads that the README shows`
    : "";
  const isTimed = settings.seconds && !settings.commands;
  return [
    // Captions name the load.
    ...(settings.workload === undefined || benchmark in publishedPictures
      ? []
      : [`The load was ${settings.validatorLoad ?? workloadTitle(settings)}.`]),
    ...(settings.commands ? [`Each flood had only ${settings.commands.toLocaleString("en")} commands.`] : []),
    ...(isTimed
      ? [
          `Each measurement lasted ${[settings.seconds, settings.secondsMax].filter(Boolean).join(" to ")} seconds${longer}.`,
        ]
      : []),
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
    .filter(([name]) => [name, name.split("-")[0]].includes(run) && existsSync(join(folder, `${name}.svg`)))
    .map(([name, question]) => `![${question}](benchmarks/${name}.svg)`)
    .join("\n");
}

/** The README's rows: the standard load, the load that suits Juno best, and latency at the lowest steady rate. */
function peerHeadline({ summary, settings, setup: machine, errors }: RunFile): string {
  const rates = ofMetric(summary, "rate");
  const systems = [...new Set(rates.map(({ series }) => series))];
  const lineOf = (figures: readonly Summary[], titleOf: (traits: Traits) => string): string[][] => {
    const traits = figures[0]?.traits;
    const cells = systems.map((system) => figures.find(({ series }) => series === system));
    return traits === undefined ? [] : [[titleOf(traits), ...cells.map((cell) => (cell ? shown(cell.median) : "-"))]];
  };
  const table = markdownTable([
    ["", ...systems.map(systemTitle)],
    ...lineOf(
      rates.filter(({ traits }) => traits?.workload === "money" && traits.rate === undefined),
      ({ clients }) => `\`std/money\` transfers a second, ${clients} clients`,
    ),
    ...lineOf(
      rates.filter(({ traits }) => traits?.inFlight !== undefined),
      ({ inFlight }) => `demo transfers a second, one client, ${inFlight} requests in flight`,
    ),
    ...lineOf(
      ofMetric(summary, "latency p50").filter(
        ({ traits }) => traits?.workload === "money" && traits.rate !== undefined,
      ),
      ({ rate, clients }) => `median latency in ms, ${rate} \`std/money\` transfers a second, ${clients} clients`,
    ),
  ]);
  const runs = runsTitle({ ...settings, seconds: settings.headlineSeconds ?? settings.seconds ?? 0 });
  return `${table}\n\n${[`These are medians of ${runs}.`, origin(machine), ...warningsOn({ settings, errors })].join(" ")}`;
}

function systemTitle(system: string): string {
  return system === "etcd" ? "etcd from Node" : system;
}

/** Each system's rate, with the range of its runs. */
function peerRates(file: RunFile): string {
  const { summary } = file;
  const rates = ofMetric(summary, "rate").filter(({ traits }) => traits?.rate === undefined);
  const systems = [...new Set(rates.map(({ series }) => series))];
  const cell = (load: Summary["x"], system: string): string =>
    shownWithSpread(rates.find(({ x, series }) => x === load && series === system));
  const loads = [...new Set(rates.map(({ x }) => x))];
  return markdownTable([
    ["commands/s", ...systems.map(systemTitle), "Juno's limit"],
    ...loads.map((load) => [
      String(load),
      ...systems.map((system) => cell(load, system)),
      limitCell(file, `Juno, ${load}`),
    ]),
  ]);
}

/** Each system's median and p99 at the steady rates. */
function peerLatencies({ summary }: RunFile): string {
  const [medians, tails] = ["latency p50", "latency p99"].map((metric) =>
    ofMetric(summary, metric).filter(({ traits }) => traits?.rate !== undefined),
  );
  if (medians?.[0] === undefined) return "This run has no steady rates.";
  const systems = [...new Set(medians.map(({ series }) => series))];
  const cell = (load: Summary["x"], system: string): string =>
    [medians, tails]
      .map((all) => shown(all?.find(({ x, series }) => x === load && series === system)?.median ?? 0))
      .join(", ");
  const loads = [...new Set(medians.map(({ x }) => x))];
  return markdownTable([
    ["median, p99 in ms", ...systems],
    ...loads.map((load) => [String(load), ...systems.map((system) => cell(load, system))]),
  ]);
}

function limitCell(file: RunFile, measurement: string): string {
  return limitsOf(file).find(({ name }) => name === measurement)?.short ?? "-";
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

function elections({ summary }: RunFile): string {
  const counts = ofMetric(summary, "elections");
  const places = counts
    .filter(({ max }) => max > 0)
    .map(({ x, min, max }) => `${min === max ? max : `${min} to ${max}`} at ${x}`);
  if (places.length > 0) return `Elections of each cluster, including its warm-up: ${places.join("; ")}.`;
  if (counts.length === 0) return "";
  const handOvers = ofMetric(summary, "planned hand-overs").filter(({ max }) => max > 0);
  const planned =
    handOvers.length === 0
      ? ""
      : ` The leader changed by planned hand-overs at ${handOvers.map(({ x }) => x).join("; ")}.`;
  return `None of these floods caused an election.${planned}`;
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
