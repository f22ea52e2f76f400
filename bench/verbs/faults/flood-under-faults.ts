/** `juno bench flood --fault`: floods each cluster first without its fault and then with it, and compares the rates. */

import { setTimeout as sleep } from "node:timers/promises";
import type { Fault } from "../../data/axes.ts";
import { recordRefusals } from "../../data/journal.ts";
import { mergeRefusals, type Refusals, refusalFigures } from "../../data/refusals.ts";
import type { Measured } from "../../data/run-file.ts";
import { type Figure, type Row, summarize } from "../../data/series.ts";
import { nameOf, type Traits } from "../../data/traits.ts";
import type { Turn } from "../../data/turn.ts";
import { comparedRefusals } from "../../experiment/figures.ts";
import { inFlightSetting } from "../../experiment/flood-treatment.ts";
import { observe } from "../../experiment/observe.ts";
import { leaderRegionIn } from "../../experiment/region-figures.ts";
import { runExperiment } from "../../experiment/run-experiment.ts";
import type { Session } from "../../experiment/session.ts";
import { runsOf, sweepSettings, variantsOf } from "../../experiment/sweep.ts";
import type { ClusterSource, Treatment } from "../../experiment/treatment.ts";
import { type EndedFault, type FaultyCluster, faultyCluster } from "../../faults/faulty-cluster.ts";
import type { Flood } from "../../load/generator.ts";
import { extentsOf, floodSeconds, measureFlood } from "../../load/measure-flood.ts";
import { settingsOf } from "../../load/workloads.ts";
import { sharedWorkloadOf } from "../../testbed/local-generators.ts";
import type { FloodFlags } from "../flood.ts";
import { rateBetween, steadyRate, type Total, windowMs, worstRate } from "./answer-rates.ts";
import { calmMetric, lateChanges, shareMetrics } from "./share-report.ts";

/** Long enough to replace a censoring leader or restart a follower, and to measure the rate afterwards. */
const faultSeconds = 20;
/** The fault begins when the flood has reached its full rate. */
const leadInSeconds = 1;
const auditSeconds = 5;
const countEveryMs = 100;
/** A rate over a shorter time depends on single batches. */
const spanMsMin = 1000;

type TimedFlood = Flood & { readonly seconds: number };

export async function floodUnderFaults(
  flags: FloodFlags,
  faults: readonly Fault[],
  session: Session,
): Promise<Measured> {
  const runs = runsOf(flags);
  const { seconds = flags.quick ? windowMs / 1000 : faultSeconds } = flags;
  const calmSeconds = flags.quick ? 1 : Math.min(seconds, floodSeconds);
  const batched = flags.batched || flags.batch !== undefined;
  const workload = sharedWorkloadOf(flags, session);
  const use = { ...flags, workload };
  const extents = extentsOf(flags);
  const variants = variantsOf(flags, session);
  const collected = { rows: session.keptRows(), samples: session.keptRows("samples"), runs };
  const treatments = variants.flatMap((variant) => {
    const flood = { batched, open: variant.open, batch: variant.batch, seconds };
    return faults.map((fault) =>
      treatmentOf(faultyCluster(fault, variant, use, session), { flood, calmSeconds }, collected, session),
    );
  });
  const settings = {
    ...settingsOf(workload),
    ...sweepSettings(flags, variants),
    ...inFlightSetting(treatments),
    ...extents.settings,
    fault: faults,
    seconds,
    calmSeconds,
    runs,
    batched,
  };
  const measured = await runExperiment({ settings, treatments, runs, warmUp: extents.warmUp }, session);
  const notes = [
    "a share is the honest clients' rate with the fault, divided by their rate on the same cluster just before.",
    ...(faults.includes("censor") ? ["the shares under censor are those of the clients that the leader serves."] : []),
    ...lateChanges(summarize(measured.rows)).map((sentence) => sentence.replace(/^W/, "w")),
    ...(runs === 1 && treatments.length > 1
      ? ["a share varies from run to run, so one run cannot rank the faults; use --runs 3 or more."]
      : []),
  ];
  return { ...measured, notes };
}

function treatmentOf(
  source: ClusterSource<FaultyCluster>,
  { flood, calmSeconds }: { readonly flood: TimedFlood; readonly calmSeconds: number },
  { rows, samples, runs }: { readonly rows: Row[]; readonly samples: Row[]; readonly runs: number },
  session: Session,
): Treatment<FaultyCluster> {
  const { traits, side } = source.variant;
  const name = nameOf(traits);
  const measure = async (cluster: FaultyCluster, run: number): Promise<void> => {
    const { calm, regional } = await floodWithoutFault(cluster, { ...flood, seconds: calmSeconds }, traits, session);
    const measured = await floodWithFault(cluster, flood);
    const { totals, fromMs, toMs, ended } = measured;
    recordRefusals(session.journal, measured);
    const same = { series: name, traits, run };
    for (const [metric, unit, value] of [...rateFigures(calm, measured), ...ended.figures, ...regional])
      rows.push({ ...same, xName: "", x: "", metric, unit, value });
    for (let x = 0; fromMs + x + 1000 <= toMs; x += 1000) {
      const value = rateBetween(totals, fromMs + x, fromMs + x + 1000);
      samples.push({ ...same, xName: "time from the fault (ms)", x, metric: "throughput", unit: "commands/s", value });
    }
    if (side) session.journal.turns.push({ side, name, run, ...comparedOf(calm, measured, regional) });
    const rate = Math.round(rateBetween(totals, fromMs, toMs));
    session.say(`run ${run} of ${runs}, ${name}: ${rate}/s with the fault, ${Math.round(calm)}/s without`);
  };
  return { ...source, floods: [flood], turnSeconds: calmSeconds + flood.seconds + auditSeconds, measure };
}

/** Records the generators' running totals until it is disposed. It asks no node, since a faulty one may not answer. */
function countAnswers({ generators }: FaultyCluster, totals: Total[]): Disposable {
  const count = async (): Promise<void> => {
    const counts = await Promise.all(generators.map((generator) => generator.answered?.()));
    totals.push({ atMs: performance.now(), answered: counts.reduce((sum, own) => sum + (own?.all ?? 0), 0) });
  };
  // If a generator has failed, its flood reports that.
  const tryToCount = (): void => void count().catch(() => undefined);
  tryToCount();
  return setInterval(tryToCount, countEveryMs);
}

/** Measures the rate as under the fault: while the flood runs at its full rate. */
async function floodWithoutFault(
  cluster: FaultyCluster,
  flood: TimedFlood,
  traits: Traits | undefined,
  { journal }: Session,
): Promise<{ readonly calm: number; readonly regional: readonly Figure[] }> {
  const totals: Total[] = [];
  using _counting = countAnswers(cluster, totals);
  const { commandsPerSecond, regional } = await observe(cluster, flood, traits, journal);
  return { calm: steadyRate(totals, 1000 * leadInSeconds) ?? commandsPerSecond, regional };
}

type Faulted = {
  readonly totals: Total[];
  readonly fromMs: number;
  readonly toMs: number;
  readonly ended: EndedFault;
  readonly refusals: Refusals | undefined;
};

async function floodWithFault(cluster: FaultyCluster, flood: TimedFlood): Promise<Faulted> {
  const { settleMsMax, prepareRun } = cluster;
  const { begin, audit } = await prepareRun();
  const totals: Total[] = [];
  using _counting = countAnswers(cluster, totals);
  let answered = 0;
  let refusals: Refusals | undefined;
  const send = async (seconds: number): Promise<void> => {
    // The processor time of a frozen node cannot be read on every system.
    const tally = await measureFlood({ ...cluster, cpuMs: async () => 0 }, { ...flood, seconds });
    answered += tally.commands - (tally.kinds?.queries.commands ?? 0);
    refusals = mergeRefusals([refusals, tally.refusals]);
  };
  const plannedEndMs = performance.now() + 1000 * (leadInSeconds + flood.seconds);
  const sending = send(leadInSeconds + flood.seconds);
  await Promise.race([sending, sleep(1000 * leadInSeconds)]);
  const fault = await begin();
  // On a busy machine, a fault can take seconds to begin.
  const toMs = Math.max(plannedEndMs, performance.now() + spanMsMin);
  await sending;
  while (performance.now() < toMs + (fault.isSettled() ? 0 : settleMsMax)) await send(1);
  const ended = await fault.end();
  await audit(answered, ended);
  return { totals, fromMs: Math.min(ended.beganAt, toMs - spanMsMin), toMs, ended, refusals };
}

/** A comparison judges the rate under the fault, so that comes first. A stalled run counts as one answer, since a ratio needs more than none. */
function comparedOf(
  calm: number,
  { totals, fromMs, toMs, ended, refusals }: Faulted,
  regional: readonly Figure[],
): Pick<Turn, "figures" | "leaderRegion"> {
  const rate = Math.max(rateBetween(totals, fromMs, toMs), 1000 / (toMs - fromMs));
  const [successful, ...shares] = comparedRefusals({ commandsPerSecond: rate, refusals });
  const figures: Figure[] = [
    ...(successful ? [successful] : []),
    ["throughput", "commands/s", rate],
    ...shares,
    [calmMetric, "commands/s", calm],
    [shareMetrics.whole, "times", rate / calm],
    ...ended.figures.filter(([, unit]) => unit === "ms"),
  ];
  return { figures, leaderRegion: leaderRegionIn(regional) };
}

function rateFigures(calm: number, { totals, fromMs, toMs, ended, refusals }: Faulted): Figure[] {
  const rate = rateBetween(totals, fromMs, toMs);
  const figures: Figure[] = [
    [calmMetric, "commands/s", calm],
    ["throughput", "commands/s", rate],
    [shareMetrics.whole, "times", rate / calm],
    [shareMetrics.worst, "times", worstRate(totals, fromMs, toMs) / calm],
    ...refusalFigures({ commandsPerSecond: rate, refusals }),
  ];
  const replacedMs = ended.beganAt + (ended.moments.replaced ?? Number.POSITIVE_INFINITY);
  if (replacedMs + spanMsMin <= toMs)
    figures.push([shareMetrics.afterwards, "times", rateBetween(totals, replacedMs, toMs) / calm]);
  return figures;
}
