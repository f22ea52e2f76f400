/** `juno bench plot RUN...`: draws several saved runs in one picture, or the pictures and the page of one run or folder again. */

import { mkdirSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { type Context, fail } from "../../cli/context.ts";
import { exitCodes } from "../../cli/exit-codes.ts";
import { at } from "../data/at.ts";
import { mustHave } from "../data/must-have.ts";
import { readRun, runFilesAt } from "../data/read-run.ts";
import { isRefusalFigure } from "../data/refusals.ts";
import type { RunFile } from "../data/run-file.ts";
import { labelled, type Summary } from "../data/series.ts";
import { reasonOf } from "../experiment/session.ts";
import {
  barPanel,
  headingOf,
  machineLine,
  type Panel,
  type Picture,
  picture,
  pointsOf,
  titleOf,
  whiskersText,
} from "../report/charts.ts";
import { figuresPageIn, updateFiguresPage } from "../report/figures-page.ts";
import { conditionsLine, limitLine } from "../report/findings.ts";
import { refusalLine } from "../report/refusal-report.ts";
import type { Report } from "../report/report.ts";
import { withSameNames } from "../report/same-names.ts";
import { captionWarningsOf, drawAll, drawingAdvice, drawPictures } from "../report/save-run.ts";
import { workloadTitle } from "../report/titles.ts";
import { againstBenchmark } from "./against.ts";
import { checkBenchmark } from "./check.ts";
import { clusterReport } from "./cluster.ts";
import { contractsBenchmark, coresBenchmark, spreadBenchmark } from "./cores.ts";
import { hasShares } from "./faults/share-report.ts";
import { firstBenchmark } from "./first.ts";
import { faultsBenchmark, floodBenchmark, memoryBenchmark } from "./flood.ts";
import { gasBenchmark } from "./gas.ts";
import { historyBenchmark } from "./history.ts";
import { hopperBenchmark } from "./hopper.ts";
import { hostSizesReport, hostsReport } from "./hosts.ts";
import { latencyBenchmark, regionsBenchmark, sizesBenchmark } from "./latency.ts";
import { microBenchmark } from "./micro.ts";
import { batchesBenchmark, peersBenchmark } from "./peers.ts";
import { recoveryBenchmark } from "./recovery.ts";
import { outFolder, requireWritable } from "./run-benchmark.ts";
import { scalingReport } from "./scaling-report.ts";
import { separateBenchmark, smallbankBenchmark, throughputBenchmark } from "./throughput.ts";

export type PlotFlags = { readonly out?: string };

const reports: readonly Report[] = [
  clusterReport,
  againstBenchmark,
  batchesBenchmark,
  contractsBenchmark,
  coresBenchmark,
  faultsBenchmark,
  firstBenchmark,
  floodBenchmark,
  gasBenchmark,
  historyBenchmark,
  hopperBenchmark,
  hostsReport,
  hostSizesReport,
  latencyBenchmark,
  memoryBenchmark,
  microBenchmark,
  peersBenchmark,
  recoveryBenchmark,
  regionsBenchmark,
  scalingReport,
  separateBenchmark,
  sizesBenchmark,
  smallbankBenchmark,
  spreadBenchmark,
  throughputBenchmark,
  checkBenchmark,
];

export async function plot(this: Context, { out }: PlotFlags, ...paths: string[]): Promise<void> {
  const say = (line: string): void => void this.process.stdout.write(`${line}\n`);
  const created = (folder: string): string => {
    requireWritable(folder);
    mkdirSync(folder, { recursive: true });
    return folder;
  };
  try {
    const files = paths.length > 1 ? paths : paths.flatMap(runFilesAt);
    if (files.length === 0) throw new Error(`${paths[0]}: has no run file`);
    const runs = files.map((file) => mustHave(readRun(file)));
    const drawn: string[] = [];
    if (paths.length > 1) {
      const joint = jointPicture(runs, namesOf(files));
      drawn.push(...(await drawPictures(created(outFolder(out, "plot", new Date().toISOString())), [joint], say)));
    } else {
      const folder = created(resolve(out ?? dirname(at(files, 0))));
      for (const run of runs) {
        drawn.push(...(await drawAll(folder, reportOf(run).pictures, run, say)));
        updateFiguresPage(folder, run, reportOf(run));
      }
      say(`Page: ${figuresPageIn(folder)}`);
    }
    if (!drawn.some((path) => path.endsWith(".svg")))
      fail(this, exitCodes.failed, `plot: nothing was drawn. ${drawingAdvice() ?? "This run has no pictures."}`);
  } catch (error) {
    fail(this, exitCodes.usage, `plot: ${reasonOf(error)}`);
  }
}

function reportOf({ benchmark }: RunFile): Report {
  const report = reports.find(({ name }) => name === benchmark);
  if (report === undefined) throw new Error(`this version has no benchmark ${benchmark}`);
  return report;
}

/** The names of the runs' files or folders, if they tell the runs apart. */
function namesOf(paths: readonly string[]): readonly string[] | undefined {
  const own = paths.map((path) => basename(resolve(path), ".json"));
  const parents = paths.map((path) => basename(dirname(resolve(path))));
  return [own, parents].find((names) => new Set(names).size === paths.length);
}

/** Labels each run by the facts in which the runs differ, and also by its name or place if that does not tell them apart. */
export function labelsOf(runs: readonly RunFile[], names?: readonly string[]): string[] {
  const facts = runs.map(
    ({
      setup: { commit, juno, cpu, cores, engine, node, hosts, storage = "unknown" },
      settings: { set = [], flags: _, ...settings },
    }) => [
      ...[set].flat().map(String),
      ...Object.entries({
        commit,
        juno,
        cpu,
        cores,
        engine,
        node,
        storage,
        hosts: hosts?.length ?? 0,
        ...settings,
      }).map(([name, value]) => `${name}=${value}`),
    ],
  );
  const labels = facts.map((own) => labelled(...own.filter((fact) => !facts.every((all) => all.includes(fact)))));
  return labels.map((label, i) =>
    labels.indexOf(label) === labels.lastIndexOf(label)
      ? label || "default"
      : labelled(names?.[i] ?? `run ${i + 1}`, label),
  );
}

/** Axes cut longer labels off, together with the name of the series that follows. */
const labelCharactersMax = 32;

export function jointPicture(runs: readonly RunFile[], names?: readonly string[]): Picture {
  const [first, differences] = [at(runs, 0), labelsOf(runs, names)];
  const isLong = differences.some(({ length }) => length > labelCharactersMax);
  const labels = isLong ? runs.map((_, i) => `run ${i + 1}`) : differences;
  const key = isLong ? differences.map((text, i) => `${labels[i]}: ${text}`) : [];
  // Runs that agree in a line share it.
  const lineOf = (textOf: (run: RunFile) => string): string => {
    const texts = runs.map(textOf);
    if (new Set(texts).size === 1) return at(texts, 0);
    return texts
      .map((text, i) => text && `${labels[i]}: ${text}`)
      .filter(Boolean)
      .join(" ");
  };
  const other = runs.find(({ benchmark }) => benchmark !== first.benchmark);
  if (other !== undefined)
    throw new Error(`these are runs of ${first.benchmark} and of ${other.benchmark}; name runs of one benchmark`);
  if (new Set(runs.map((run) => hasShares(run.summary))).size > 1)
    throw new Error("floods with and without --fault have different pictures; plot them separately");
  const { nodes, pictures, headline, shownSummary } = reportOf(first);
  const named = runs.map((run) => withSameNames(run, runs));
  const summary = named.flatMap((run, i) =>
    (shownSummary?.(run.summary) ?? run.summary).map((one) => ({
      ...one,
      series: labelled(at(labels, i), one.series),
      traits: { ...one.traits, source: at(labels, i) },
    })),
  );
  const shown = summary.filter(
    (figure) => !(headline instanceof RegExp) || headline.test(figure.metric) || isRefusalFigure(figure),
  );
  const panels = [...Map.groupBy(shown, ({ metric, unit }) => `${metric} ${unit}`).values()].map(panelOf);
  // A benchmark that sweeps draws runs as it draws its variants.
  const { spec } =
    nodes === "swept"
      ? at(pictures({ ...first, summary, samples: [] }), 0)
      : picture("plot", first.setup, { question: "", load: "" }, panels, 2);
  return {
    name: "plot",
    spec: {
      ...spec,
      title: titleOf(`How do these runs of juno bench ${first.benchmark} differ?`, [
        ...key,
        lineOf(loadOf),
        `${lineOf(({ setup }) => machineLine(setup))} ${whiskersText}`,
        lineOf((run) => conditionsLine(run, loadOf(run))),
        lineOf((run) => limitLine(run)),
        lineOf(refusalLine),
        lineOf((run) => [...captionWarningsOf(run), ...(ownHeadingOf(run)?.warnings ?? [])].join(" ")),
      ]),
    },
  };
}

function ownHeadingOf(run: RunFile): ReturnType<typeof headingOf> | undefined {
  const [own] = reportOf(run).pictures(run);
  return own && headingOf(own);
}

/** The load as the run's own picture describes it. */
function loadOf(run: RunFile): string {
  const load = ownHeadingOf(run)?.load ?? (run.settings.workload ? workloadTitle(run.settings) : "");
  return load && `Load: ${load}.`;
}

/** Lines over a number that was varied; otherwise bars. */
function panelOf(summaries: readonly Summary[]): Panel {
  const { metric, unit, xName, x } = at(summaries, 0);
  if (typeof x !== "number") return barPanel(metric, summaries, (one) => labelled(String(one.x), one.series));
  return {
    title: metric,
    x: { title: xName },
    y: { title: unit },
    marks: [{ kind: "line", dots: true, points: pointsOf(summaries) }],
  };
}
