/**
 * An open loop sends commands at a fixed rate, whether answers come or not, as many independent clients do.
 *
 * A latency counts from when its command was due, not from when it was sent. A stall of the cluster, the client or this loop therefore
 * counts for every command that it delays (no coordinated omission).
 */

import { setTimeout as sleep } from "node:timers/promises";
import type { Driver } from "./workloads.ts";

/** The number of commands due after `elapsedMs`; the first is due at 0. */
export function dueCount(rate: number, elapsedMs: number): number {
  return elapsedMs < 0 ? 0 : Math.floor((elapsedMs * rate) / 1000 + 1e-9) + 1;
}

/** The time at which a command is due, in milliseconds from the start; `number` counts from 0. */
export function dueAt(rate: number, number: number): number {
  return (number * 1000) / rate;
}

export type Answer = {
  /** Milliseconds from the start of the loop. */
  readonly dueMs: number;
  readonly answeredMs: number;
};

export type OpenLoop = {
  /** The start, on the clock of `performance.now`. */
  readonly startedAt: number;
  readonly sent: number;
  /** Of the commands that succeeded, in the order of arrival. */
  readonly answers: readonly Answer[];
  /** Due times of the commands that were not answered in time. */
  readonly unanswered: readonly number[];
  /** Delays of this loop's own sending in milliseconds; they are part of the latencies. */
  readonly lateMs: readonly number[];
  /** The end of the wait for answers, in milliseconds from the start. */
  readonly endedMs: number;
  /** Commands that were refused or have failed, and the error of the first one. */
  readonly refused: number;
  readonly firstError?: string | undefined;
};

/** A loop that is still sending. */
export type LoopSoFar = Pick<OpenLoop, "startedAt" | "answers" | "refused"> & { readonly unanswered: () => number[] };

export type OpenLoopOptions = {
  /** Commands a second. */
  readonly rate: number;
  readonly seconds: number;
  /** The loop also lasts until this time of `performance.now`, which may grow while it runs. */
  readonly lastsUntil?: (soFar: LoopSoFar) => number;
  /** Time to wait for answers after the last command. */
  readonly drainSeconds: number;
  readonly signal: AbortSignal;
  readonly onProgress?: (sent: number) => void;
};

export function longestWaitMs({ answers }: Pick<OpenLoop, "answers">): number {
  return answers.reduce((longest, { dueMs, answeredMs }) => Math.max(longest, answeredMs - dueMs), 0);
}

/** Runs the loop to its end; rejects if the signal aborts. Unanswered commands stay under way. */
export async function runOpenLoop(driver: Pick<Driver, "send">, options: OpenLoopOptions): Promise<OpenLoop> {
  const { rate, seconds, drainSeconds, signal } = options;
  let total = Math.round(rate * seconds);
  const answers: Answer[] = [];
  const open = new Set<number>();
  const lateMs: number[] = [];
  let refused = 0;
  let firstError: string | undefined;
  let sent = 0;
  let onAllAnswered = (): void => undefined;
  const startedAt = performance.now();
  const elapsed = (): number => performance.now() - startedAt;
  const unanswered = (): number[] => [...open].map((number) => dueAt(rate, number));

  function recordAnswer(number: number, isOk: boolean): void {
    if (isOk) answers.push({ dueMs: dueAt(rate, number), answeredMs: elapsed() });
    open.delete(number);
    if (!isOk) refused++;
    if (open.size === 0 && sent === total) onAllAnswered();
  }

  /** Sends all commands that are due now, each in its own message, with the keys in turn. */
  function sendDue(): void {
    const due = dueCount(rate, elapsed());
    const leastMs = (options.lastsUntil?.({ startedAt, answers, refused, unanswered }) ?? startedAt) - startedAt;
    total = Math.max(total, Math.round((rate * leastMs) / 1000));
    const until = Math.min(total, due);
    while (sent < until) {
      const number = sent++;
      open.add(number);
      lateMs.push(elapsed() - dueAt(rate, number));
      driver.send(number, 1).then(
        () => recordAnswer(number, true),
        (error: unknown) => {
          firstError ??= String(error);
          recordAnswer(number, false);
        },
      );
    }
  }

  try {
    while (sent < total) {
      sendDue();
      options.onProgress?.(sent);
      if (sent < total) await sleep(Math.max(0, dueAt(rate, sent) - elapsed()), undefined, { signal });
    }
    const drained = new Promise<void>((resolve) => {
      onAllAnswered = resolve;
      if (open.size === 0) resolve();
    });
    const waited = new AbortController();
    await Promise.race([
      drained,
      sleep(drainSeconds * 1000, undefined, { signal: AbortSignal.any([signal, waited.signal]) }),
    ]);
    waited.abort();
    const outcomes = { answers: [...answers], unanswered: unanswered(), refused, firstError };
    return { startedAt, sent, lateMs, endedMs: elapsed(), ...outcomes };
  } catch (error) {
    signal.throwIfAborted();
    throw error;
  }
}
