/** The clock of consensus. It sleeps through ticks that would have no effect, and delivers them when it wakes. */
import type { TickDelay } from "../../consensus/protocol.ts";
import { createStandstill } from "./standstill.ts";

type Parts = {
  readonly tickMs: number;
  /** The number of coming ticks without an effect. */
  readonly idleTicks: () => number;
  /** Gets one tick, or all that the clock has slept through. */
  readonly onTicks: (count: number, delay: TickDelay) => void;
};

export type TickClock = Parts & {
  readonly missed: (hasSlept: boolean) => number;
  timer: NodeJS.Timeout | undefined;
  /** The time of the last tick that was delivered, and how many further ones the timer skips. */
  tickedAt: number;
  skippedTicks: number;
  /** Since the timer last fired. */
  hasSlept: boolean;
  isAsleep: boolean;
};

export function startClock(parts: Parts): TickClock {
  const times = { tickedAt: performance.now(), skippedTicks: 0, hasSlept: false, isAsleep: false };
  const clock = { ...parts, ...times, missed: createStandstill(parts.tickMs), timer: undefined };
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
  clock.hasSlept ||= ticks > 0;
  // Time beyond the planned sleep is lost: no command has waited in it.
  clock.tickedAt = Math.max(clock.tickedAt + ticks * clock.tickMs, performance.now() - clock.tickMs);
  if (ticks > 0) clock.onTicks(ticks, {});
}

function tick(clock: TickClock): void {
  if (clock.isAsleep) wake(clock, clock.skippedTicks);
  const now = performance.now();
  const lag = Math.max(0, (now - clock.tickedAt) / clock.tickMs - 1);
  clock.tickedAt = now;
  clock.onTicks(1, { lag, missed: clock.missed(clock.hasSlept) });
  clock.hasSlept = false;
  setTimer(clock);
}

function setTimer(clock: TickClock): void {
  clock.skippedTicks = clock.idleTicks();
  clock.isAsleep = clock.skippedTicks > 0;
  const dueAt = clock.tickedAt + (clock.skippedTicks + 1) * clock.tickMs;
  clock.timer = setTimeout(tick, Math.max(1, Math.round(dueAt - performance.now())), clock);
}
