/**
 * Numbers for commands and queries: slightly above all that the client has used. A client may have several processes. So that these
 * choose different numbers, the clock determines how far above; it does not matter whether it shows the right time.
 *
 * Rule  docs/internals/requests.md, Request ids
 */

/**
 * The most that a number exceeds the last one used: as microseconds, some 8 s. After a process with a wrong clock, numbers may be
 * this far ahead of the time, and clients that follow their clocks must wait that long.
 */
const leadMax: number = 2 ** 23;
/** How far another process's commands under way may be above the last number that took effect. */
const underWayMax = 8192;
/** A clock that is at most this many microseconds behind another process's counts as equal: numbers then grow slowly. */
const skewMax: number = 2 ** 20;
const slowLeadMax = 1024;

export function nextNumber(last: number, used: number, clockMicros: number): number {
  const next = last >= used ? last + 1 : used + underWayMax;
  const number = next + leadOf(next, clockMicros);
  if (Number.isSafeInteger(number)) return number;
  throw new Error("this client has used the highest possible request number: it needs another id in a new genesis");
}

function leadOf(next: number, clockMicros: number): number {
  const lead = modulo(clockMicros - next, leadMax);
  return lead < leadMax - skewMax ? lead : modulo(clockMicros, slowLeadMax);
}

function modulo(value: number, by: number): number {
  return ((value % by) + by) % by;
}
