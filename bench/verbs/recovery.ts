/** `juno bench recovery`: latency while a member fails or lies, or the network splits, under steady load, and the time without commits. */

import type { Fault } from "../data/axes.ts";
import { waitMetric } from "../data/metrics.ts";
import type { Measured } from "../data/run-file.ts";
import { labelled, type Row } from "../data/series.ts";
import { nameOf } from "../data/traits.ts";
import { runExperiment } from "../experiment/run-experiment.ts";
import type { CommonFlags, Session } from "../experiment/session.ts";
import { sweepSettings, variantsOf } from "../experiment/sweep.ts";
import type { ClusterSource, Treatment } from "../experiment/treatment.ts";
import { faultKinds } from "../faults/fault-kinds.ts";
import { type FaultyCluster, faultyCluster } from "../faults/faulty-cluster.ts";
import { runTimeline, type TimelinePlan, usualSecondsOf } from "../faults/timeline.ts";
import type { Flood } from "../load/generator.ts";
import type { WarmUp } from "../load/keep-open.ts";
import type { SweepFlags, WorkloadFlags } from "../load/load-flags.ts";
import { settingsOf } from "../load/workloads.ts";
import { timeText } from "../report/story-words.ts";
import { sharedWorkloadOf } from "../testbed/local-generators.ts";
import { calmMetrics, calmWarnings } from "./faults/calm-report.ts";
import { binMs, recoveryFigures, recoveryOf, recoverySamples } from "./faults/recovery-figures.ts";
import { pictures } from "./faults/recovery-pictures.ts";
import type { Benchmark } from "./run-benchmark.ts";

export type RecoveryFlags = CommonFlags &
  WorkloadFlags &
  Pick<SweepFlags, "nodes" | "payload" | "delay" | "threads" | "regions"> & {
    readonly rate: number;
    readonly fault?: readonly Fault[];
    readonly warmUp?: number;
  };

/** Followers need a while to notice a leader that still commits, and noise needs time to show its effect. */
const full = { runs: 5, secondsBefore: 2, gradualSeconds: 12 };
const quick = { runs: 1, secondsBefore: 1, gradualSeconds: 3 };
export const warmUpFloods: readonly Flood[] = [{ batched: false, open: 256 }];
export const shortWarmUp: WarmUp = { count: 500 };
const queriesNote = "the workload's queries count towards the rate, but are not in the figures: they need no leader.";

/** Notes say if a run was not calm. */
const headline = new RegExp(`^(?!${Object.values(calmMetrics).join("|")})`);

export const recoveryBenchmark: Benchmark<RecoveryFlags> = { name: "recovery", headline, measure, pictures };

async function measure(flags: RecoveryFlags, session: Session): Promise<Measured> {
  const base = flags.quick ? quick : full;
  const { rate, runs = base.runs, fault: faults = ["kill"] } = flags;
  // One generator, on this thread: the steady load needs each answer's time.
  const workload = sharedWorkloadOf(
    { ...flags, ...(flags.payload === undefined && { workload: flags.workload ?? "demo" }), generators: 1 },
    session,
  );
  const variants = variantsOf(flags, session);
  const { secondsBefore, gradualSeconds } = base;
  const planOf = (fault: Fault): TimelinePlan => ({
    rate,
    secondsBefore,
    secondsAfterMin: faultKinds[fault].isGradual ? gradualSeconds : 0,
  });
  const collected = { rows: session.keptRows(), samples: session.keptRows("samples"), notes: new Set<string>(), runs };
  const treatments = variants.flatMap((variant) =>
    faults.map((fault) =>
      treatmentOf(faultyCluster(fault, variant, { ...flags, workload }, session), planOf(fault), collected, session),
    ),
  );
  const settings = {
    ...sweepSettings(flags, variants),
    runs,
    fault: faults,
    ...settingsOf(workload),
    rate,
    secondsBefore,
    binMs,
    ...(flags.warmUp !== undefined && { warmUpSeconds: flags.warmUp }),
  };
  const usual = flags.quick ? shortWarmUp : "steady";
  const warmUp = flags.warmUp === undefined ? usual : { seconds: flags.warmUp };
  const measured = await runExperiment({ settings, treatments, runs, warmUp }, session);
  const notCalm = calmWarnings(measured.rows).map((sentence) => sentence.replace(/^I/, "i"));
  return { ...measured, notes: [...collected.notes, ...notCalm] };
}

type Collected = { readonly rows: Row[]; readonly samples: Row[]; readonly notes: Set<string>; readonly runs: number };

function treatmentOf(
  source: ClusterSource<FaultyCluster>,
  plan: TimelinePlan,
  { rows, samples, notes, runs }: Collected,
  session: Session,
): Treatment<FaultyCluster> {
  const { traits } = source.variant;
  const name = nameOf(traits);
  const measure = async (cluster: FaultyCluster, run: number): Promise<void> => {
    const timeline = await runTimeline(cluster, plan, session);
    const recovery = recoveryOf(timeline.loop.answers, timeline.faultMs);
    if (recovery === undefined) throw new Error(`run ${run}: no command was due after the fault; use a higher --rate`);
    for (const bin of recoverySamples(timeline, run))
      samples.push({ ...bin, series: labelled(name, bin.series), traits: { ...traits, ...bin.traits } });
    const figures = recoveryFigures(timeline, recovery, cluster.kind);
    for (const [metric, unit, value] of figures)
      rows.push({ series: name, traits, xName: "", x: "", run, metric, unit, value });
    if (timeline.queries > 0) notes.add(queriesNote);
    if (traits?.fault === "slow" && timeline.ended.moments.replaced === undefined)
      notes.add(
        `in run ${run} (${name}), the slow leader was not replaced while the load lasted, so the run has no such time.`,
      );
    const longestMs = figures.find(([metric]) => metric === waitMetric)?.[2] ?? 0;
    const result = cluster.kind.onlyStops
      ? `gap ${Math.round(recovery.gapMs)} ms`
      : `longest wait ${timeText(longestMs)}`;
    session.say(`run ${run} of ${runs}, ${name}: ${result}${timeline.endsCalm ? "" : ", not calm at the end"}`);
  };
  return { ...source, floods: warmUpFloods, turnSeconds: usualSecondsOf(plan), measure };
}
