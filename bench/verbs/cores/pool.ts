/** The part `pool` of `juno bench cores`: the verifier pool next to independent processes, each slice in new processes. */
import type { EngineName } from "../../../pools/engine.ts";
import { moduleFile } from "../../data/installation.ts";
import type { Session } from "../../experiment/session.ts";
import { inTurns } from "../../experiment/take-turns.ts";
import type { Extents } from "../../load/measure-flood.ts";
import { watchOtherPrograms } from "../../testbed/machine.ts";
import { askProcess } from "../../testbed/measuring-process.ts";
import { aloneSeries, type CoresFigure, type CoresJob, poolSeries } from "./cores-part.ts";
import type { AddRates } from "./figures.ts";
import { mergedFigures, sliceCountOf, sliceSecondsMin, slicesOf } from "./slices.ts";

export type PoolPlan = {
  readonly flags: { readonly quick: boolean };
  /** Undefined where masks cannot be set. */
  readonly processors: readonly number[] | undefined;
  readonly counts: readonly number[];
  readonly runs: number;
  readonly extents: Extents;
};

/** Time for all independent processes to start. */
const startSeconds = 1;
const part = moduleFile("bench/verbs/cores/cores-part");

function poolSecondsOf({ flags, extents }: PoolPlan): number {
  return extents.measured.seconds ?? (flags.quick ? 1 : 3);
}

/** On one core, V8's compiler competes with the checks, and they take two seconds to reach their speed. */
function poolWarmUpSecondsOf({ flags }: PoolPlan): number {
  return flags.quick ? 0.5 : 2.5;
}

export function estimatedPoolSeconds(plan: PoolPlan): number {
  const seconds = poolSecondsOf(plan);
  const warmUps = sliceCountOf({ seconds }, sliceSecondsMin) * (startSeconds + poolWarmUpSecondsOf(plan));
  return plan.runs * plan.counts.length * 2 * (seconds + warmUps);
}

export function measurePool(plan: PoolPlan, addRates: AddRates, session: Session): Promise<void> {
  const { engine, signal } = session;
  const rounds = sliceCountOf({ seconds: poolSecondsOf(plan) }, sliceSecondsMin);
  const seconds = poolSecondsOf(plan) / rounds;
  const warmUpSeconds = poolWarmUpSecondsOf(plan);
  return inTurns([{ variant: { traits: { system: poolSeries } } }], plan.runs, session, async (_, run) => {
    const otherProgramsSince = watchOtherPrograms();
    const figures = new Map(plan.counts.map((count): [number, CoresFigure[]] => [count, []]));
    for (const { count: threads, mask = [] } of slicesOf(plan.counts, rounds, plan.processors)) {
      const masks = Array.from({ length: threads }, (_, i) => mask.slice(i, i + 1));
      const ofPool = await runOn(mask, { part: "pool", engine, threads, warmUpSeconds, seconds }, signal);
      figures.get(threads)?.push(...ofPool, ...(await runAlone(masks, engine, { warmUpSeconds, seconds }, signal)));
    }
    const ownMs = [...figures.values()].flat().reduce((sum, { processMs = 0 }) => sum + processMs, 0);
    session.journal.parts.push({ name: poolSeries, otherPrograms: otherProgramsSince(ownMs) });
    for (const [threads, slices] of figures) addRates(threads, run, mergedFigures(slices));
  });
}

/** Runs one measurement on these processors, or on all if none are given. */
function runOn(processors: readonly number[], job: CoresJob, signal: AbortSignal): Promise<readonly CoresFigure[]> {
  if (processors.length === 0) return askProcess([process.execPath, part], job, signal);
  return askProcess(["taskset", "-c", processors.join(","), process.execPath, part], job, signal);
}

/** Runs one process with each of these masks at the same time, and adds up their rates. */
async function runAlone(
  masks: readonly (readonly number[])[],
  engine: EngineName,
  { warmUpSeconds, seconds }: { readonly warmUpSeconds: number; readonly seconds: number },
  signal: AbortSignal,
): Promise<readonly CoresFigure[]> {
  const failed = new AbortController();
  const either = AbortSignal.any([signal, failed.signal]);
  const from = Date.now() + 1000 * (startSeconds + warmUpSeconds);
  const jobs = masks.map((mask) => runOn(mask, { part: "alone", engine, from, seconds }, either));
  try {
    const figures = (await Promise.all(jobs)).flat();
    const sum = (of: (figure: CoresFigure) => number) => figures.reduce((total, figure) => total + of(figure), 0);
    const value = sum((figure) => figure.value);
    const cpuUs = sum((figure) => figure.value * (figure.cpuUs ?? 0)) / value;
    return [
      { series: aloneSeries, unit: "signatures/s", value, cpuUs, processMs: sum(({ processMs = 0 }) => processMs) },
    ];
  } catch (error) {
    // Stop the others: their results are useless, and they would slow down the next measurement.
    failed.abort(error);
    await Promise.allSettled(jobs);
    throw error;
  }
}
