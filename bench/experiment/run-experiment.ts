/**
 * The driver of all verbs that measure a cluster. It starts each treatment's cluster, warms it up, and lets the treatments take turns,
 * so that changes in the machine's speed affect all alike.
 *
 *     const treatments = variantsOf(flags, session).map((variant) => ({
 *       ...healthyCluster(variant, { workload }, session),
 *       floods: [flood],
 *       measure: async (cluster, run) => void rows.push(rowOf(await observe(cluster, flood, variant.traits, session.journal), run)),
 *     }));
 *     return runExperiment({ settings, treatments, runs: 3, warmUp: "steady" }, session);
 */

import { Stop } from "../../cli/stop.ts";
import { at } from "../data/at.ts";
import { pairOf } from "../data/ratio-interval.ts";
import type { Measured } from "../data/run-file.ts";
import { nameOf } from "../data/traits.ts";
import type { Flood } from "../load/generator.ts";
import { measureFlood } from "../load/measure-flood.ts";
import { loadWorkload } from "../load/own-workload.ts";
import type { Workload } from "../load/workloads.ts";
import { floodSecondsOf, startSecondsOf, warmUpSecondsOf } from "./durations.ts";
import { type Room, requireFilesFor, stayingOf } from "./room.ts";
import type { Session } from "./session.ts";
import { processNodesOf } from "./sweep.ts";
import { inTurns, sharedCountsOf } from "./take-turns.ts";
import { blocksOf, type Experiment, type ExperimentPlan, type Subject, type Treatment } from "./treatment.ts";
import { perMessage, type WarmUpPlan, warmUp } from "./warm-up.ts";

const leadInSeconds = 1;
/** A client can send more in a second than a large cluster answers in ten. */
const leadInCommands = 2000;

/** A treatment that fails is named in the journal, and gets no further turn. Rejects if the session is cancelled. */
export async function runExperiment<Cluster extends Subject>(
  experiment: Experiment<Cluster>,
  session: Session,
): Promise<Measured> {
  const { treatments, settings } = experiment;
  const names = treatments.map(({ variant }) => nameOf(variant.traits));
  // Treatments with one name would get one limit, and one verdict.
  if (new Set(names).size < names.length) throw new Error(`assert: treatments differ in traits: ${names.join("; ")}`);
  for (const { workload } of treatments) await requireLoadable(workload);
  if (session.hosts === undefined) requireFilesFor(treatments);
  session.plan(settings, estimatedSeconds(experiment, session));
  for (const [place, block] of blocksOf(treatments).entries()) {
    if (place > 0) await session.saveSoFar();
    await measureBlock({ ...experiment, treatments: block }, session);
  }
  return { settings, ...session.kept(), errors: [], notes: [] };
}

async function requireLoadable(workload: Workload): Promise<void> {
  if (workload.file === undefined) return;
  await loadWorkload(workload).catch((error: Error) => {
    throw new Stop(error.message);
  });
}

async function measureBlock<Cluster extends Subject>(experiment: Experiment<Cluster>, session: Session): Promise<void> {
  const { treatments, runs } = experiment;
  const staying = stayingOf(treatments, session);
  const counts = sharedCountsOf(treatments);
  const clusters = new Map<Treatment<Cluster>, Cluster>();
  await using cleaning = new AsyncDisposableStack();
  const stop = async (treatment: Treatment<Cluster>): Promise<void> => {
    await clusters.get(treatment)?.[Symbol.asyncDispose]();
    clusters.delete(treatment);
  };
  for (const treatment of treatments) cleaning.defer(() => stop(treatment));
  await inTurns(treatments, runs, session, async (treatment, run) => {
    if (treatment.isSkipped?.()) return;
    const { variant, workload, floods, lifetime, warmUp: extent = experiment.warmUp } = treatment;
    const isSuspendedBetween = lifetime === "kept" && treatments.length > 1;
    let stays = false;
    try {
      const kept = clusters.get(treatment);
      const cluster = kept ?? (await treatment.start());
      clusters.set(treatment, cluster);
      if (kept === undefined)
        await warmUpAsMeasured(cluster, treatment, { extent, sharedCounts: counts.get(treatment) }, session);
      else if (isSuspendedBetween) {
        await cluster.resume?.();
        await measureFlood(cluster, leadInOf(at(floods, 0), workload.keys));
      }
      await treatment.measure(cluster, run);
      // The sides of a long comparison get new clusters now and then (data/ratio-interval.ts).
      const isRenewed = variant.side !== undefined && pairOf(run + 1, runs) > pairOf(run, runs);
      stays = run < runs && staying.has(treatment) && !isRenewed;
      if (!stays) await cluster.finish?.();
      else if (isSuspendedBetween) cluster.suspend?.();
    } finally {
      if (!stays) await stop(treatment);
    }
  });
}

async function warmUpAsMeasured<Cluster extends Subject>(
  cluster: Cluster,
  { variant, floods, watch, mayBeWarm }: Treatment<Cluster>,
  plan: Pick<WarmUpPlan, "extent" | "sharedCounts">,
  session: Session,
): Promise<void> {
  if (floods.length === 0) return;
  const watching = await watch?.(cluster);
  const whole = { traits: variant.traits, floods, ...plan, processNodes: processNodesOf(variant) };
  const record = await warmUp(cluster, whole, session).finally(watching?.stop);
  if (!mayBeWarm) session.journal.warmUps.push(record);
  await watching?.samples;
}

/** The unmeasured flood after a suspension. It has a message for each key, since a client that has rested first asks for its request numbers. */
export function leadInOf(flood: Flood, keys: number): Flood {
  const commands = Math.max(leadInCommands, keys * perMessage(flood));
  return { ...flood, seconds: leadInSeconds, count: Math.min(flood.count ?? Infinity, commands) };
}

export function estimatedSeconds(plan: ExperimentPlan, session: Session, room?: Room): number {
  const { treatments, runs, moreSeconds = 0 } = plan;
  const staying = new Set(blocksOf(treatments).flatMap((block) => [...stayingOf(block, session, room)]));
  let seconds = moreSeconds;
  for (const treatment of treatments) {
    const { variant, workload, floods, warmUp: extent = plan.warmUp } = treatment;
    const size = { ...variant, workload };
    const { turnSeconds = floodSecondsOf(size, floods) } = treatment;
    const startsMin = variant.side === undefined ? 1 : pairOf(runs, runs);
    const starts = staying.has(treatment) ? startsMin : runs;
    const warmUpSeconds = floods.length === 0 ? 0 : warmUpSecondsOf(size, floods, extent);
    seconds += starts * (startSecondsOf(size) + warmUpSeconds) + runs * (turnSeconds + leadInSeconds);
  }
  return seconds;
}
