/**
 * Measures transfers of std/coin by two checkouts in turn, in one process. Takes the job as JSON and prints the times as JSON.
 *
 * Of two machines in a process, the one that is made first runs about a tenth slower, whatever its version. So `juno bench against`
 * starts a process for each order, and `balancedTimes` cancels the difference out.
 */
import { answerJob } from "../harness/measuring-process.ts";
import { createRandom } from "../harness/random.ts";
import { yieldToSignals } from "../harness/yield-to-signals.ts";
import { type Block, transfersOf } from "./transfers.ts";

export type TransfersJob = {
  /** The first one's machine is made first. */
  readonly checkouts: readonly [first: string, second: string];
  readonly runs: number;
  /** Blocks of a thousand transfers in each run. */
  readonly blocks: number;
  readonly accounts: number;
  /** Transfers before the first run. */
  readonly warmUp: number;
  readonly seed: number;
};

/** Microseconds for a transfer in one run, by the place of the checkout in the job. */
export type TransferTimes = { readonly first: number; readonly second: number };

if (import.meta.main) await answerJob(measureTransfers);

async function measureTransfers(job: TransfersJob, signal: AbortSignal): Promise<TransferTimes[]> {
  const { checkouts, runs, blocks, accounts, warmUp, seed } = job;
  const random = createRandom(seed);
  const first = await transfersOf(checkouts[0], "compiled", accounts, { random, signal, warmUp });
  const second = await transfersOf(checkouts[1], "compiled", accounts, { random, signal, warmUp });
  const times: TransferTimes[] = [];
  for (let run = 0; run < runs; run++) {
    const us = { first: 0, second: 0 };
    for (const place of random.shuffled(["first", "second"] as const)) {
      await yieldToSignals(signal);
      us[place] = timeBlocks(place === "first" ? first : second, blocks);
    }
    times.push(us);
  }
  return times;
}

function timeBlocks({ transfers, run }: Block, blocks: number): number {
  const startedAt = performance.now();
  for (let i = 0; i < blocks; i++) run();
  return ((performance.now() - startedAt) * 1000) / (blocks * transfers);
}

/** Times of this checkout and the other one in one run, as geometric means over both orders. */
export function balancedTimes(thisFirst: TransferTimes, otherFirst: TransferTimes): { this: number; other: number } {
  return {
    this: Math.sqrt(thisFirst.first * otherFirst.second),
    other: Math.sqrt(thisFirst.second * otherFirst.first),
  };
}
