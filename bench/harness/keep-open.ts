/** Keeps a fixed number of messages under way, whatever system answers them. */
import { createLatencyHistogram, percentileMs, recordMs } from "./hdr.ts";

export type Load = {
  /** Messages under way at once. */
  readonly open: number;
  /** Commands in each message. */
  readonly perMessage: number;
};

export type LoadFigures = {
  readonly commandsPerSecond: number;
  /** Milliseconds from a message's send to its answer. */
  readonly p50Ms: number;
};

/** A load without an answer for this long is given up. */
const silenceMs = 60_000;

/**
 * Sends `count` commands, rounded up to whole messages; `send` resolves with a message's answer. Rejects if a message fails, the signal
 * aborts, or no message is answered for `silenceMs`.
 */
export async function keepOpen(
  { open, perMessage }: Load,
  count: number,
  send: (commands: number) => Promise<void>,
  signal: AbortSignal,
): Promise<LoadFigures> {
  signal.throwIfAborted();
  const messages = Math.ceil(count / perMessage);
  const latencies = createLatencyHistogram();
  const stopped = Promise.withResolvers<never>();
  const stop = (): void => stopped.reject(signal.reason);
  signal.addEventListener("abort", stop, { once: true });
  const tooSilent = (): void => stopped.reject(new Error(`no command was answered for ${silenceMs / 1000} s`));
  const timer = setTimeout(tooSilent, silenceMs);
  let left = messages;
  const sendInTurn = async (): Promise<void> => {
    while (left > 0) {
      left--;
      const sentAt = performance.now();
      await send(perMessage);
      recordMs(latencies, performance.now() - sentAt);
      timer.refresh();
    }
  };
  const startedAt = performance.now();
  try {
    await Promise.race([Promise.all(Array.from({ length: open }, sendInTurn)), stopped.promise]);
    const seconds = (performance.now() - startedAt) / 1000;
    return { commandsPerSecond: (messages * perMessage) / seconds, p50Ms: percentileMs(latencies, 50) };
  } finally {
    left = 0;
    clearTimeout(timer);
    signal.removeEventListener("abort", stop);
  }
}
