/** `flood --quiet-client`: how long a client with few, cheap commands waits next to a flood. */

import type { Figure } from "../data/series.ts";
import { createLatencyHistogram, percentileMs, recordMs } from "../load/hdr.ts";
import { runOpenLoop } from "../load/open-loop.ts";

/** Every ledger with contracts knows it, and it changes nothing. */
export const quietCommand = "ObserveAccounts";

const rate = 10;
/** As long as a flood waits for an answer. */
const drainSeconds = 60;

/** Calls `send` at a steady rate during the flood; without it, only floods. Rejects if a command fails or gets no answer. */
export async function withQuietClient<Result>(
  send: (() => Promise<void>) | undefined,
  flood: () => Promise<Result>,
  signal: AbortSignal,
): Promise<{ readonly result: Result; readonly waits: readonly Figure[] }> {
  if (send === undefined) return { result: await flood(), waits: [] };
  // A client that has rested first asks for its request numbers.
  await send();
  let isFlooding = true;
  const lastsUntil = (): number => (isFlooding ? performance.now() + 2000 / rate : 0);
  let endedAt = 0;
  const [result, loop] = await Promise.all([
    flood().finally(() => {
      isFlooding = false;
      endedAt = performance.now();
    }),
    runOpenLoop({ send }, { rate, seconds: 1 / rate, lastsUntil, drainSeconds, signal }),
  ]);
  if (loop.answers.length < loop.sent)
    throw new Error(`the quiet client: ${loop.firstError ?? `no answer within ${drainSeconds} s`}`);
  const latencies = createLatencyHistogram();
  for (const { dueMs, answeredMs } of loop.answers)
    if (loop.startedAt + dueMs <= endedAt) recordMs(latencies, answeredMs - dueMs);
  const waits = [50, 99].map(
    (percent): Figure => [`latency p${percent} of the quiet client`, "ms", percentileMs(latencies, percent)],
  );
  return { result, waits };
}
