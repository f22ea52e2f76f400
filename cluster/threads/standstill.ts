/**
 * Detects that this thread was stopped, by a signal or together with its machine. A thread that waits for a processor is late as well;
 * Linux reports that time, and it is subtracted. On other systems nothing is detected.
 */
import { openSync, readSync } from "node:fs";

/** In milliseconds: a clock, and how long this thread has run or waited for a processor; undefined if the system does not report it. */
type Clocks = { readonly now: () => number; readonly activeMs: () => number | undefined };

function ownClocks(): Clocks {
  return { now: () => performance.now(), activeMs: activeClock() };
}

/** The file begins with two counts of nanoseconds: on a processor, and waiting for one. It stays open, since it is read often. */
function activeClock(): Clocks["activeMs"] {
  const text = Buffer.alloc(64);
  try {
    const file = openSync("/proc/thread-self/schedstat", "r");
    return () => {
      const [ran, queued] = text.toString("latin1", 0, readSync(file, text, 0, text.length, 0)).split(" ");
      return (Number(ran) + Number(queued)) / 1e6;
    };
  } catch {
    return () => undefined;
  }
}

/** Ticks between two readings of the thread's active time, which is subtracted from a standstill. */
const ticksPerReading = 16;

/** To be called at each tick: returns how many ticks should have come before this one, had the thread not been stopped. After a sleep, none. */
export function createStandstill(tickMs: number, clocks: Clocks = ownClocks()): (hasSlept?: boolean) => number {
  let at = clocks.now();
  let active = clocks.activeMs();
  let ticks = 0;
  return (hasSlept = false) => {
    const elapsedMs = clocks.now() - at;
    at += elapsedMs;
    const isLate = !hasSlept && elapsedMs >= 3 * tickMs;
    if (active === undefined || (!isLate && ++ticks < ticksPerReading)) return 0;
    const before = active;
    active = clocks.activeMs();
    ticks = 0;
    if (!isLate || active === undefined) return 0;
    return Math.max(0, Math.floor((elapsedMs - (active - before)) / tickMs) - 1);
  };
}
