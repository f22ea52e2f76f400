/**
 * One measurement of `juno bench cores`, in its own process: the process's CPU mask then applies to all its threads.
 * Takes the job as JSON and prints the figures as JSON.
 */

import { type EngineName, loadEngine } from "../../../pools/engine.ts";
import { startPiscinaVerifier } from "../../../pools/piscina-verifier.ts";
import type { BatchVerdict } from "../../../pools/signature-batch.ts";
import { verifyBatch } from "../../../pools/verify-batch.ts";
import type { WithTraits } from "../../data/traits.ts";
import { answerJob } from "../../testbed/measuring-process.ts";
import { commandBatch } from "../parts/signed-commands.ts";
import { yieldToSignals } from "../parts/yield-to-signals.ts";

export type CoresJob =
  | {
      readonly part: "pool";
      readonly engine: EngineName;
      readonly threads: number;
      readonly warmUpSeconds: number;
      readonly seconds: number;
    }
  /** `from` is when to measure, in milliseconds since 1970, so that independent processes work at the same time. */
  | { readonly part: "alone"; readonly engine: EngineName; readonly from: number; readonly seconds: number };

export type CoresFigure = WithTraits & {
  readonly series: string;
  readonly unit: string;
  readonly value: number;
  /** Processor microseconds for each signature or command. */
  readonly cpuUs?: number;
  /** Processor time of the measuring processes, including their start and warm-up. */
  readonly processMs?: number;
};

export const poolSeries = "verifier pool";
export const aloneSeries = "independent processes";
/** Signatures in one batch: what a busy receiver packs at most (actors/receiver.ts). */
const batchChecks = 1024;
/** Warm-up batches for each thread: on a busy machine, a fixed time may be too short for V8 to compile the hot paths. */
const warmUpBatches = 40;
/** Each process works on for this time, so that the last measured batches of the others run under full load too. */
const afterMs = 200;

if (import.meta.main) await answerJob(measure);

function measure(job: CoresJob, signal: AbortSignal): Promise<CoresFigure[]> {
  switch (job.part) {
    case "pool":
      return measurePool(job, signal);
    case "alone":
      return measureAlone(job, signal);
  }
}

async function measurePool(
  { engine, threads, warmUpSeconds, seconds }: CoresJob & { part: "pool" },
  signal: AbortSignal,
): Promise<CoresFigure[]> {
  const batch = commandBatch(await loadEngine(engine), batchChecks, true, "shared");
  const verifier = await startPiscinaVerifier({ engine, threads, name: "bench" });
  try {
    await keepBusy(warmUpSeconds, warmUpBatches * threads);
    return [checkFigure(poolSeries, await keepBusy(seconds))];
  } finally {
    await verifier.close();
  }

  /** Keeps two batches under way for each thread, so that none waits for work. */
  async function keepBusy(forSeconds: number, batchesMin = 0): Promise<Checked> {
    const cpuBefore = process.cpuUsage();
    const startedAt = performance.now();
    const until = startedAt + forSeconds * 1000;
    let checks = 0;
    const feed = async () => {
      while (performance.now() < until || checks < batchesMin * batchChecks) {
        signal.throwIfAborted();
        const verdict = await verifier.verify(batch);
        // A separate statement: `checks += ... await ...` would read the shared sum before the wait.
        checks += countValid(verdict);
      }
    };
    await Promise.all(Array.from({ length: threads * 2 }, feed));
    return { checks, ms: performance.now() - startedAt, cpu: process.cpuUsage(cpuBefore) };
  }
}

/** The same work on one thread, without a pool: no messages, no shared memory, no waiting. */
async function measureAlone(
  { engine: name, from, seconds }: CoresJob & { part: "alone" },
  signal: AbortSignal,
): Promise<CoresFigure[]> {
  const engine = await loadEngine(name);
  const batch = commandBatch(engine, batchChecks, true, "own");
  await keepBusy(from - Date.now(), warmUpBatches);
  const checked = await keepBusy(seconds * 1000);
  await keepBusy(afterMs);
  return [checkFigure(aloneSeries, checked)];

  async function keepBusy(forMs: number, batchesMin = 0): Promise<Checked> {
    const cpuBefore = process.cpuUsage();
    const startedAt = performance.now();
    let checks = 0;
    while (performance.now() - startedAt < forMs || checks < batchesMin * batchChecks) {
      checks += countValid(verifyBatch(engine, batch));
      await yieldToSignals(signal);
    }
    return { checks, ms: performance.now() - startedAt, cpu: process.cpuUsage(cpuBefore) };
  }
}

type Checked = { readonly checks: number; readonly ms: number; readonly cpu: NodeJS.CpuUsage };

function checkFigure(series: string, { checks, ms, cpu }: Checked): CoresFigure {
  const { user, system } = process.cpuUsage();
  const processMs = (user + system) / 1000;
  return {
    series,
    unit: "signatures/s",
    value: (checks * 1000) / ms,
    cpuUs: (cpu.user + cpu.system) / checks,
    processMs,
  };
}

function countValid({ valid }: BatchVerdict): number {
  if (valid.includes(0)) throw new Error("a valid signature was refused");
  return valid.length;
}
