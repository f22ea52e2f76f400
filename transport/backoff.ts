/** The wait between attempts to connect. */

/** Milliseconds, both above 0. */
export type Backoff = { readonly min: number; readonly max: number };

/**
 * The wait after `failuresInRow` failures, at least 1: `min`, doubled for each further failure up to `max`, and shortened by up to half,
 * by `random` in [0, 1), so that a node that comes back is not dialed by all its peers at once.
 */
export function backoffWaitMs(failuresInRow: number, backoff: Backoff, random: number): number {
  // 2^30 exceeds any sensible maximum, and the power must not become infinite.
  const doublings = Math.min(Math.max(failuresInRow - 1, 0), 30);
  return Math.min(backoff.max, backoff.min * 2 ** doublings) * (1 - random / 2);
}
