/** The clock of consensus. It sleeps through ticks that would have no effect, and delivers them when it wakes. */

type Parts = {
  readonly tickMs: number;
  /** The number of coming ticks without an effect. */
  readonly idleTicks: () => number;
  /** Gets one tick and its lag, or all ticks that the clock has slept through. */
  readonly onTicks: (count: number, lag: number) => void;
};

export type TickClock = Parts & {
  timer: NodeJS.Timeout | undefined;
  /** The time of the last tick that was delivered, and how many further ones the timer skips. */
  tickedAt: number;
  skippedTicks: number;
  isAsleep: boolean;
};

export function startClock(parts: Parts): TickClock {
  const clock = { ...parts, tickedAt: performance.now(), skippedTicks: 0, isAsleep: false, timer: undefined };
  setTimer(clock);
  return clock;
}

export function stopClock(clock: TickClock): void {
  clearTimeout(clock.timer);
  clock.isAsleep = false;
}

/** Handles an event at the right tick. The event may shorten or prolong the sleep. */
export function whileAwake<T>(clock: TickClock | undefined, handle: () => T): T {
  if (clock?.isAsleep !== true) return handle();
  clearTimeout(clock.timer);
  wake(clock, Math.min(clock.skippedTicks, Math.floor((performance.now() - clock.tickedAt) / clock.tickMs)));
  const result = handle();
  setTimer(clock);
  return result;
}

function wake(clock: TickClock, ticks: number): void {
  clock.isAsleep = false;
  // Time beyond the planned sleep is lost: no command has waited in it.
  clock.tickedAt = Math.max(clock.tickedAt + ticks * clock.tickMs, performance.now() - clock.tickMs);
  if (ticks > 0) clock.onTicks(ticks, 0);
}

function tick(clock: TickClock): void {
  if (clock.isAsleep) wake(clock, clock.skippedTicks);
  const now = performance.now();
  const lag = Math.max(0, (now - clock.tickedAt) / clock.tickMs - 1);
  clock.tickedAt = now;
  clock.onTicks(1, lag);
  setTimer(clock);
}

function setTimer(clock: TickClock): void {
  clock.skippedTicks = clock.idleTicks();
  clock.isAsleep = clock.skippedTicks > 0;
  const dueAt = clock.tickedAt + (clock.skippedTicks + 1) * clock.tickMs;
  clock.timer = setTimeout(tick, Math.max(1, Math.round(dueAt - performance.now())), clock);
}
