/**
 * Lets reads wait for the replica, which learns of an entry a little later than the sender of its command.
 *
 * Rule  a read sees every command whose result this gateway had shown to anyone when the read came
 * Rule  a gateway that is behind first applies all that it knows to be committed, and one that is cut off refuses
 * Rule  a read with `stale` waits only for its own `atLeast`
 */

import type { Answer } from "../http/route.ts";
import { atLeastMs, dearOutcomeBytesMin, dearResultsMin, lagMs } from "../limits.ts";
import { waitFor } from "../wait-for.ts";
import { behind, entriesBehind, outOfDate } from "./progress.ts";
import type { Replica } from "./replica.ts";

export type Freshness = Pick<Replica, "results" | "progress" | "onNews" | "hurry" | "timeoutScale"> & {
  /** The highest log index of a result that this gateway has shown. */
  readonly written: { index: number };
};

export type ShownResult = { readonly index: number; readonly outcome?: Uint8Array };

type Showing = Pick<Freshness, "written"> & { readonly waitForEntry: (index: number) => Promise<unknown> };

const lookMs = 100;

/** To be awaited before an answer leaves with these results. If they take long to apply, their sender waits instead of all readers. */
export async function beforeShowing(replica: Showing, results: readonly (ShownResult | undefined)[]): Promise<void> {
  const { written } = replica;
  let [index, count, bytes] = [0, 0, 0];
  for (const result of results) {
    if (result === undefined || result.index <= written.index) continue;
    index = Math.max(index, result.index);
    count++;
    bytes += result.outcome?.length ?? 0;
  }
  if (count >= dearResultsMin || bytes >= dearOutcomeBytesMin) await replica.waitForEntry(index);
  written.index = Math.max(written.index, index);
}

/** Waits up to `lagMs` for state and log to have this entry, unless the replica is far behind. */
export function waitForEntry(replica: Freshness, index: number): Promise<boolean> {
  const isOver = (): boolean => {
    const { isBehind, applied } = replica.progress();
    return isBehind || Math.min(applied, replica.results.last) >= index;
  };
  return waitForReplica(replica, isOver, lagMs);
}

/** Answers once state and log are current and have entry `atLeast`; otherwise with 503 `behind`. */
export async function whenFresh(
  replica: Freshness,
  { signal, atLeast, stale }: { readonly signal: AbortSignal; readonly atLeast?: number; readonly stale?: number },
  answer: () => Answer | Promise<Answer>,
): Promise<Answer> {
  if (await waitUntilFresh(replica, signal, atLeast, stale === 1)) return answer();
  const progress = replica.progress();
  return stale !== 1 && progress.isReady && progress.doubt ? outOfDate(progress.doubt, progress) : behind(progress);
}

/** False if the time is over first. Without an entry to wait for, it does not wait for the end of a long replay. */
export async function waitUntilFresh(
  replica: Freshness,
  signal: AbortSignal,
  atLeast?: number,
  mayBeStale = false,
): Promise<boolean> {
  // Such a gateway has nothing to catch up with, so it waits only as long as a connection takes to come back.
  const isCutOff = (): boolean => {
    const { isReady, doubt, applied, committed = 0 } = replica.progress();
    return isReady && doubt !== undefined && applied >= committed;
  };
  if (!mayBeStale && isCutOff() && !(await waitForReplica(replica, () => !isCutOff(), lagMs, signal))) return false;
  // A gateway that keeps up always lacks a few entries under load. Its reads do not wait for other clients' work.
  const known = entriesBehind(replica.progress()) > 0 ? knownIndexOf(replica) : replica.written.index;
  const wanted = Math.max(atLeast ?? 0, mayBeStale ? 0 : known);
  const isFresh = (): boolean => {
    const { isReady, doubt, applied } = replica.progress();
    return isReady && (mayBeStale || doubt === undefined) && Math.min(applied, replica.results.last) >= wanted;
  };
  return waitForReplica(replica, isFresh, wanted === 0 && atLeast === undefined ? lagMs : atLeastMs, signal);
}

/** The highest index that this gateway knows to be committed. */
export function knownIndexOf({ progress, written }: Pick<Freshness, "progress" | "written">): number {
  const { applied, committed = 0 } = progress();
  return Math.max(applied, committed, written.index);
}

/**
 * Waits up to `lagMs` for all entries that are now known to be committed. If it returns false, a request must not be refused for lack of a
 * module, a table or rules: one of those entries may bring them, and programs do not repeat such a request.
 */
export function waitUntilCurrent(replica: Freshness, signal: AbortSignal): Promise<boolean> {
  if (!replica.progress().isReady) return Promise.resolve(false);
  const known = knownIndexOf(replica);
  return waitForReplica(replica, () => replica.progress().applied >= known, lagMs, signal);
}

/** Whether the condition holds within `ms` times the `timeoutScale`. */
export async function waitForReplica(
  replica: Pick<Replica, "progress" | "onNews" | "timeoutScale"> & Partial<Pick<Replica, "hurry">>,
  holds: () => boolean,
  ms: number,
  signal?: AbortSignal,
): Promise<boolean> {
  if (holds()) return true;
  if (replica.progress().failure !== undefined) return false;
  const { promise, resolve } = Promise.withResolvers<void>();
  const look = (): void => {
    const { stage, isReady } = replica.progress();
    // The gateway is about to start again from a snapshot, and a waiting request would delay that.
    const delaysRestart = signal !== undefined && stage === "installing" && !isReady;
    if (holds() || delaysRestart) resolve();
    else replica.hurry?.();
  };
  replica.hurry?.();
  const stop = replica.onNews(look);
  // A replica can become ready without a new entry.
  const ticker = setInterval(look, lookMs);
  await waitFor(promise, ms * replica.timeoutScale, signal);
  clearInterval(ticker);
  stop();
  return holds();
}
