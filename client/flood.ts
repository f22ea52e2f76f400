/**
 * A flood: N equal transfers, in a few messages or in one message each. The time runs from before the first signature until f+1
 * validators agree on the last result.
 */
import { createHistogram } from "node:perf_hooks";
import { decodeOutcome, saysOk } from "../state-machine/outcome-bytes.ts";
import type { JunoClient } from "./client.ts";

export const floodCommand = "transfer(Acct1->Acct2, 1%1)";
export const floodCountMax = 1_000_000;

export type FloodReport = {
  readonly count: number;
  readonly seconds: number;
  /** Milliseconds from each command's first send to its agreement. */
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Commands that the ledger refused. */
  readonly failed: number;
  readonly firstFailure: string | undefined;
};

/** Runs a flood; rejects with `StillPending` if the signal ends it. `onSend` is called before each command is signed. */
export async function runFlood(
  client: JunoClient,
  request: { readonly batched: boolean; readonly count: number },
  signal: AbortSignal,
  onProgress: (done: number, total: number) => void,
  onSend?: () => void,
): Promise<FloodReport> {
  const { batched, count } = request;
  const latencies = createHistogram({ lowest: 1, highest: 3_600_000_000, figures: 3 });
  let done = 0;
  let failed = 0;
  let firstFailure: string | undefined;
  const startedAt = performance.now();
  await client.flood(repeated(floodCommand, count, onSend), {
    batched,
    short: true,
    signal,
    onReceipt: ({ outcome, latencyMs }) => {
      latencies.record(Math.max(1, Math.round(latencyMs * 1000)));
      onProgress(++done, count);
      if (saysOk(outcome)) return;
      const decoded = decodeOutcome(outcome);
      failed++;
      firstFailure ??= decoded.ok ? decoded.outcome.text : decoded.reason;
    },
  });
  const seconds = (performance.now() - startedAt) / 1000;
  const ms = (percentile: number) => latencies.percentile(percentile) / 1000;
  return { count, seconds, p50Ms: ms(50), p99Ms: ms(99), failed, firstFailure };
}

function* repeated(text: string, count: number, onEach?: () => void): Generator<Uint8Array> {
  const bytes = new TextEncoder().encode(text);
  for (let i = 0; i < count; i++) {
    onEach?.();
    yield bytes;
  }
}
