/**
 * The time that an actor has spent on its mail. It is kept in shared memory, so that the main thread can read it even
 * while one piece of mail takes very long.
 *
 * One number holds both the total and the state, so that a reader never sees half a change. At rest, it is the total.
 * During work, it is the total minus the time of the start, which is negative. All times come from `performance.now()`,
 * which has the same origin on every thread.
 */
export type BusyMeter = Float64Array;

export function createBusyMeter(): BusyMeter {
  return new Float64Array(new SharedArrayBuffer(Float64Array.BYTES_PER_ELEMENT));
}

/** Returns false if the meter is running already. The caller must not stop it then. */
export function startMeter(meter: BusyMeter, nowMs: number): boolean {
  const value = meter[0] ?? 0;
  if (value < 0) return false;
  meter[0] = value - nowMs;
  return true;
}

export function stopMeter(meter: BusyMeter, nowMs: number): void {
  meter[0] = busyMsOf(meter, nowMs);
}

/** Includes the work in progress. */
export function busyMsOf(meter: BusyMeter, nowMs: number): number {
  const value = meter[0] ?? 0;
  return value < 0 ? Math.max(0, value + nowMs) : value;
}
