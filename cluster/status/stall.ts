/** Decides for validators and gateways when commands have waited too long without a commit. */

export type StallWatch = {
  commitIndex: number | undefined;
  committedAtMs: number | undefined;
  /** A process that waits for a processor or is suspended loses ticks, so that time does not count. */
  waitedTicks: number;
};

/** The highest index that the observer knows to be committed, and whether it has commands that wait. */
export type Observation = { readonly commitIndex: number; readonly isWaiting: boolean };

/** Three elections that fail in a row take up to 14 of the longest election timeouts, since each doubles the timer. */
const stallTimeouts = 15;
/** Well above the rounds of a large cluster in a flood, whatever the timeouts are. */
const stallMsMin = 30_000;

export function createStallWatch(): StallWatch {
  return { commitIndex: undefined, committedAtMs: undefined, waitedTicks: 0 };
}

/** To be called after `ticks` ticks of the observer's timer. */
export function countWait(
  watch: StallWatch,
  { commitIndex, isWaiting }: Observation,
  ticks: number,
  nowMs: number,
): void {
  const hasCommitted = commitIndex > (watch.commitIndex ?? commitIndex);
  watch.commitIndex = commitIndex;
  if (hasCommitted) watch.committedAtMs = nowMs;
  watch.waitedTicks = isWaiting && !hasCommitted ? watch.waitedTicks + ticks : 0;
}

/** How long commands have waited, once that is a stall. `timeoutTicks` is the longest election timeout. */
export function stalledMsOf({ waitedTicks }: StallWatch, tickMs: number, timeoutTicks: number): number | undefined {
  const waitedMs = waitedTicks * tickMs;
  return waitedMs >= stallMsMin && waitedTicks >= stallTimeouts * timeoutTicks ? waitedMs : undefined;
}
