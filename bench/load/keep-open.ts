/** Keeps a fixed number of messages under way, whatever system answers them. */
import { createLatencyHistogram, type LatencyHistogram, percentileMs, recordMs } from "./hdr.ts";

export type Load = {
  /** Messages under way at once. */
  readonly open: number;
  /** Commands in each message. */
  readonly perMessage: number;
};

/** A flood stops sending at whichever of these it reaches first, and then waits for its answers. */
export type Extent = { readonly count?: number | undefined; readonly seconds?: number | undefined };

export type LoadFigures = {
  readonly commands: number;
  readonly commandsPerSecond: number;
  /** Milliseconds from a message's send to its answer. */
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly latencies: LatencyHistogram;
};

export function loadFiguresOf(commands: number, commandsPerSecond: number, latencies: LatencyHistogram): LoadFigures {
  return {
    commands,
    commandsPerSecond,
    p50Ms: percentileMs(latencies, 50),
    p99Ms: percentileMs(latencies, 99),
    latencies,
  };
}

/** A load without an answer for this long is given up. */
export const silenceMs = 60_000;

/**
 * Sends for an extent or a number of commands, rounded up to whole messages; `send` gets one of the `open` places, and resolves with a message's answer.
 * Rejects if a message fails, the signal aborts, or no message is answered for `silenceMs`.
 */
export async function keepOpen(
  { open, perMessage }: Load,
  extent: Extent | number,
  send: (commands: number, place: number) => Promise<void>,
  signal: AbortSignal,
  onProgress: (done: number) => void = () => undefined,
): Promise<LoadFigures> {
  signal.throwIfAborted();
  const { count = Infinity, seconds = Infinity }: Extent = typeof extent === "number" ? { count: extent } : extent;
  const messages = Math.ceil(count / perMessage);
  const latencies = createLatencyHistogram();
  const stopped = Promise.withResolvers<never>();
  const stop = (): void => stopped.reject(signal.reason);
  signal.addEventListener("abort", stop, { once: true });
  const tooSilent = (): void => stopped.reject(new Error(`no command was answered for ${silenceMs / 1000} s`));
  const timer = setTimeout(tooSilent, silenceMs);
  let left = messages;
  let commands = 0;
  const sendInTurn = async (_: unknown, place: number): Promise<void> => {
    while (left > 0 && performance.now() - startedAt < seconds * 1000) {
      left--;
      const sentAt = performance.now();
      await send(perMessage, place);
      recordMs(latencies, performance.now() - sentAt);
      timer.refresh();
      commands += perMessage;
      onProgress(Math.min(commands, count));
    }
  };
  const startedAt = performance.now();
  try {
    await Promise.race([Promise.all(Array.from({ length: open }, sendInTurn)), stopped.promise]);
    return loadFiguresOf(commands, (commands * 1000) / (performance.now() - startedAt), latencies);
  } finally {
    left = 0;
    clearTimeout(timer);
    signal.removeEventListener("abort", stop);
  }
}

/** A fixed extent, or until the cost of a command is steady. */
export type WarmUp = Extent | "steady";
