/**
 * `juno bench cores`: one validator, a whole cluster and the verifier pool on 1 to all cores. Nodes stay warm while their CPU mask
 * alternates. Each thread's time for a command gives the ceiling for any number of cores. Where masks cannot be set, as on macOS,
 * the number of verifying threads varies instead.
 */

import { Stop } from "../../cli/stop.ts";
import { availableProcessors } from "../../config/available-processors.ts";
import { juno } from "../../config/juno-command.ts";
import type { Measured, Settings } from "../data/run-file.ts";
import { type Row, summarize } from "../data/series.ts";
import { readRoom } from "../experiment/room.ts";
import { runExperiment } from "../experiment/run-experiment.ts";
import type { CommonFlags, Session } from "../experiment/session.ts";
import type { ExtentFlags, WorkloadFlags } from "../load/load-flags.ts";
import { settingsOf } from "../load/workloads.ts";
import { workloadTitle } from "../report/titles.ts";
import { physicalCoresOf, usableProcessors } from "../testbed/cpu-mask.ts";
import { sharedWorkloadOf } from "../testbed/local-generators.ts";
import { threadsObstacle } from "../testbed/thread-times.ts";
import type { CoresFigure } from "./cores/cores-part.ts";
import { clusterInFlight } from "./cores/equal-work.ts";
import {
  type AddRates,
  aboveIdealNotes,
  baseOf,
  excessNotes,
  limitNotes,
  rowsOf,
  threadsName,
  withSpeedUpsOfMedians,
} from "./cores/figures.ts";
import { pictures } from "./cores/pictures.ts";
import { planOf, scheduleOf } from "./cores/plan.ts";
import { measurePool } from "./cores/pool.ts";
import { type Plan, validatorWorkload, xNameOf } from "./cores/treatments.ts";
import { type CoresPart, coresPartNames, shortCoresFlags } from "./routes/flags.ts";
import type { Benchmark } from "./run-benchmark.ts";

export type CoresFlags = CommonFlags &
  WorkloadFlags &
  ExtentFlags & {
    readonly nodes: number;
    readonly cores?: readonly number[];
    readonly only?: readonly CoresPart[];
    readonly audit?: boolean;
    readonly processors?: number;
  };

export const coresBenchmark: Benchmark<CoresFlags> = {
  name: "cores",
  headline: /^(rate|speed-up|usable cores)$/,
  shownSummary: withSpeedUpsOfMedians,
  measure,
  pictures,
};

/** `juno bench all` saves its run of a lone validator and the demo under this name. */
export const spreadBenchmark: Benchmark<CoresFlags> = renamed("spread");

/** `juno bench all` saves its run of std/money, with the threads of a larger machine, under this name. */
export const contractsBenchmark: Benchmark<CoresFlags> = renamed("contracts");

function renamed(name: string): Benchmark<CoresFlags> {
  return {
    ...coresBenchmark,
    name,
    pictures: (file) => pictures(file).map((drawn) => ({ ...drawn, name: drawn.name.replace("cores", name) })),
  };
}

async function measure(flags: CoresFlags, session: Session): Promise<Measured> {
  const usable = usableProcessors();
  const processors = usable.ok ? usable.value : undefined;
  const cores = availableProcessors();
  const tooMany = flags.cores?.find((count) => count > cores);
  if (tooMany !== undefined)
    throw new Stop(`--cores ${tooMany}: only ${cores} may be used here; ask for that many at most`);
  const plan = planOf(flags, { cores, processors, room: readRoom() }, session);
  const settings = runSettingsOf(plan, session);
  const { only = coresPartNames } = flags;
  const remarks = [
    ...(usable.ok
      ? []
      : [`this run varies ${threadsName} and layouts on all cores. It cannot choose cores, since ${usable.reason}.`]),
    ...(cores < (processors?.length ?? 0)
      ? [`a quota allows only ${cores} of this machine's ${processors?.length} processors.`]
      : []),
    ...(settings.physicalCores === undefined
      ? []
      : [
          `processors beyond the first ${settings.physicalCores} are second hardware threads, which add less than a core.`,
        ]),
    ...(only.includes("threads") && threadsObstacle()
      ? [`the part threads is left out, since ${threadsObstacle()}.`]
      : []),
  ];
  for (const remark of remarks) session.say(`cores: ${remark}`);
  const rates = session.keptRows();
  const results = { rows: session.keptRows(), notes: [], addRates: rateRecorder(rates, plan, session) };
  const { experiment, parts } = scheduleOf(plan, results, session);
  if (parts.length === 0)
    throw new Stop("these parts do not apply to this workload, layout or system; leave out --only");
  if (flags.only === undefined && !flags.quick)
    session.say(`For a run of five minutes: ${juno} bench cores ${shortCoresFlags}`);
  await runExperiment({ ...experiment, settings }, session);
  if (parts.includes("pool")) await measurePool(plan, results.addRates, session);
  const feeder = usable.ok && Math.max(...plan.nodeCounts) < cores ? "runs on other cores" : "shares its cores";
  const notes = {
    validator: `the one validator gets commands that were signed beforehand; their sender ${feeder}.`,
    cluster: `a cluster's nodes and clients share the cores of each measurement, with at least ${clusterInFlight.toLocaleString("en")} commands in flight.`,
    pool: "independent processes check the same signatures as the pool, one process on each core: their sum is what the machine allows.",
    threads: "a cluster's threads are those of the layout spread, each on the node where it is busiest.",
  };
  const summary = withSpeedUpsOfMedians(summarize(rates));
  return {
    settings,
    rows: [...rates, ...results.rows],
    samples: [],
    errors: [],
    notes: [
      ...remarks,
      ...parts.map((name) => notes[name]),
      ...results.notes,
      ...limitNotes(results.rows),
      ...excessNotes(summary),
      ...aboveIdealNotes(summary),
    ],
  };
}

function runSettingsOf(plan: Plan, session: Session): Settings {
  const { flags, counts, runs, extents, processors } = plan;
  const { only = coresPartNames } = flags;
  const hasCluster = only.includes("cluster") || only.includes("threads");
  const skipsCheckpoints =
    only.some((name) => name === "validator" || name === "cluster") &&
    !session.settings.has("consensus.checkpointEntries");
  const used = processors?.slice(0, Math.max(...counts)) ?? [];
  const physicalCores = physicalCoresOf(used);
  return {
    ...settingsOf(hasCluster ? sharedWorkloadOf(flags, session) : validatorWorkload(flags)),
    validatorLoad: workloadTitle(settingsOf(validatorWorkload(flags))),
    nodes: hasCluster ? flags.nodes : 1,
    cores: counts,
    ...(physicalCores < used.length && { physicalCores }),
    varied: xNameOf(plan),
    ...(flags.processors && { processors: flags.processors }),
    only,
    runs,
    ...(skipsCheckpoints && { checkpoints: "skipped" }),
    ...extents.settings,
  };
}

/** Keeps the rates in `rows`, with each speed-up as soon as its run has measured the base. */
function rateRecorder(rows: Row[], plan: Plan, session: Session): AddRates {
  const xName = xNameOf(plan);
  const base = baseOf(xName, Math.min(...plan.counts));
  const byRun = Array.from({ length: plan.runs }, () => new Map<number, CoresFigure[]>());
  return (count, run, figures) => {
    const ofRun = byRun[run - 1];
    ofRun?.set(count, [...(ofRun.get(count) ?? []), ...figures]);
    const known = byRun.flatMap((rates, i) => rowsOf(rates, i + 1, base)).filter(({ value }) => !Number.isNaN(value));
    rows.splice(0, rows.length, ...known.map((row) => ({ ...row, xName })));
    session.say(`run ${run} of ${plan.runs}, ${xName} ${count}: ${line(figures)}`);
  };
}

function line(figures: readonly CoresFigure[]): string {
  return figures.map(({ series, unit, value }) => `${series} ${Math.round(value)} ${unit}`).join("; ");
}
