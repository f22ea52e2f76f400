/**
 * Decides when calls run ahead: in a flood of calls that add few rows, and for as long as the applier can use most results. Each attempt
 * that fails quadruples the number of calls before the next one, so a load that gains nothing pays next to nothing.
 */

export type Attempts = {
  /** The calls that a flood must have before the next attempt. */
  callsMin: number;
  /** The calls so far, and the modules' rows and the contracts' revision at their start. */
  calls: number;
  rows: number;
  revision: number;
  /** Microseconds of the threads since the last verdict, for results that the applier has taken and for all else. */
  usedUs: number;
  wastedUs: number;
};

/** Starting the threads takes about as long as so many calls. */
export const firstCallsMin: number = 2 ** 14;
const callsMinMax: number = 2 ** 22;
/** A call that adds or removes a row is left to the applier. */
const rowsPerCallMax: number = 1 / 4;
export const verdictUs = 250_000;

export function createAttempts(): Attempts {
  return { callsMin: firstCallsMin, calls: 0, rows: 0, revision: 0, usedUs: 0, wastedUs: 0 };
}

/** Counts the calls of a large batch while no threads run. Returns true if they should start. `countRows` is seldom called. */
export function isAttemptDue(attempts: Attempts, calls: number, revision: number, countRows: () => number): boolean {
  if (attempts.calls === 0 || attempts.revision !== revision)
    Object.assign(attempts, { calls: 0, rows: countRows(), revision });
  attempts.calls += calls;
  if (attempts.calls < attempts.callsMin) return false;
  const isSteady = Math.abs(countRows() - attempts.rows) <= rowsPerCallMax * attempts.calls;
  Object.assign(attempts, { calls: 0, usedUs: 0, wastedUs: 0 });
  // The attempt counts as failed until a verdict says otherwise: a change of the contracts may end it before.
  if (isSteady) attempts.callsMin = Math.min(4 * attempts.callsMin, callsMinMax);
  return isSteady;
}

/**
 * Waste is measured in time, not in calls, since a call may be quick on the applier and slow on old rows. With at most a third wasted,
 * two threads are still faster than the applier alone.
 */
export function isWasteful({ usedUs, wastedUs }: Attempts): boolean {
  return usedUs + wastedUs >= verdictUs && 2 * wastedUs > usedUs;
}

/** To be called between batches. False if the threads should stop. */
export function isWorthwhile(attempts: Attempts): boolean {
  if (isWasteful(attempts)) return false;
  if (attempts.usedUs + attempts.wastedUs < verdictUs) return true;
  attempts.usedUs = 0;
  attempts.wastedUs = 0;
  attempts.callsMin = Math.max(firstCallsMin, attempts.callsMin / 4);
  return true;
}
