/**
 * Lets reads wait for the replica, which learns of an entry a little later than the sender of its command.
 *
 * Rule  a read sees every command whose result this gateway had when the read came
 */
import { atLeastMs, lagMs } from "../limits.ts";
import type { Answer } from "../routes/route.ts";
import { waitFor } from "../wait-for.ts";
import { behind } from "./progress.ts";
import type { Replica } from "./replica.ts";

export type Freshness = Pick<Replica, "results" | "progress" | "onNews" | "hurry"> & {
  /** The highest log index of a result that validators gave this gateway. */
  readonly written: { index: number };
};

const lookMs = 100;

/** Answers once state and log have this gateway's own commands and entry `atLeast`; after `atLeastMs`, with 503 `behind`. */
export async function whenFresh(
  replica: Freshness,
  { signal, atLeast }: { readonly signal: AbortSignal; readonly atLeast?: number },
  answer: () => Answer | Promise<Answer>,
): Promise<Answer> {
  return (await waitUntilFresh(replica, signal, atLeast)) ? answer() : behind(replica.progress());
}

/** False if the time is over first. Without an entry to wait for, it does not wait for the end of a long replay. */
export function waitUntilFresh(replica: Freshness, signal: AbortSignal, atLeast?: number): Promise<boolean> {
  const wanted = Math.max(atLeast ?? 0, replica.written.index);
  const isFresh = (): boolean => {
    const { isReady, applied } = replica.progress();
    return isReady && Math.min(applied, replica.results.last) >= wanted;
  };
  return waitForReplica(replica, isFresh, wanted === 0 && atLeast === undefined ? lagMs : atLeastMs, signal);
}

/** Whether the condition holds within this time. */
export async function waitForReplica(
  replica: Pick<Replica, "progress" | "onNews"> & Partial<Pick<Replica, "hurry">>,
  holds: () => boolean,
  ms: number,
  signal?: AbortSignal,
): Promise<boolean> {
  if (holds()) return true;
  if (replica.progress().failure !== undefined) return false;
  const { promise, resolve } = Promise.withResolvers<void>();
  const look = (): void => {
    if (holds()) resolve();
    else replica.hurry?.();
  };
  replica.hurry?.();
  const stop = replica.onNews(look);
  // A replica can become ready without a new entry.
  const ticker = setInterval(look, lookMs);
  await waitFor(promise, ms, signal);
  clearInterval(ticker);
  stop();
  return holds();
}
