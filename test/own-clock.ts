/**
 * Clocks that do not depend on the machine's speed. Sockets, files and `eventually` go on as usual.
 *
 *     const clock = ownClock(t);
 *     const closing = dialer.close(200);
 *     await clock.advance(200);
 *
 * They replace the timers, `Date` and `performance.now` of the whole thread, so the test must be `test.serial`.
 * They do not replace `socket.setTimeout`, and a timer's `refresh` has no effect.
 */
import { syncBuiltinESMExports } from "node:module";
import { mock } from "node:test";
import { setImmediate } from "node:timers/promises";

export type OwnClock = {
  /** The value of `performance.now()`, always a whole number. */
  readonly now: () => number;
  /** Milliseconds since the test took the clock. */
  readonly elapsedMs: () => number;
  /** Moves one millisecond in each turn of the event loop, so that timers run on time and may set further ones. */
  readonly advance: (ms: number) => Promise<void>;
  /** Moves at once, as if the thread had stood still: the timers that are due run late. */
  readonly jump: (ms: number) => void;
  /** Advances until `work` settles. If it also waits for a socket or a file, any amount of time may pass meanwhile. */
  readonly advanceThrough: <T>(work: Promise<T>) => Promise<T>;
  /** Resolves when the clock has moved so far, but does not move it. */
  readonly after: (ms: number) => Promise<void>;
};

/** A test's context, or anything else that cleans up. */
type Owner = { readonly teardown: (clean: () => void) => void };

const real = { setInterval, clearTimeout };
let taken: { readonly owner: Owner; readonly clock: OwnClock } | undefined;

/** A clock that moves only when the test moves it. Further calls of the same test return the same clock. */
export function ownClock(t: Owner): OwnClock {
  if (taken?.owner === t) return taken.clock;
  if (taken !== undefined) throw new Error("another test owns the clock; use test.serial");
  const startedAt = Date.now();
  const origin = Math.ceil(performance.now());
  // @ts-expect-error Node 26 mocks AbortSignal.timeout, which its types do not list yet.
  mock.timers.enable({ apis: ["setTimeout", "setInterval", "Date", "AbortSignal.timeout"], now: startedAt });
  const clock: OwnClock = {
    now: () => origin + clock.elapsedMs(),
    elapsedMs: () => Date.now() - startedAt,
    advance,
    jump: (ms) => mock.timers.tick(ms),
    advanceThrough,
    after: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
  };
  taken = { owner: t, clock };
  performance.now = clock.now;
  separateTimers();
  // Without this, modules that import from node:timers/promises keep the real functions.
  syncBuiltinESMExports();
  t.teardown(() => {
    taken = undefined;
    mock.timers.reset();
    Reflect.deleteProperty(performance, "now");
    syncBuiltinESMExports();
  });
  return clock;
}

/**
 * A clock that also moves by itself, for code that polls or retries. It moves at most `stepMs` in each turn of the
 * event loop, so a slow or stopped thread reaches no timeout while it talks to itself.
 */
export function steadyClock(t: Owner, stepMs = 1): OwnClock {
  const clock = ownClock(t);
  const ticking = real.setInterval(clock.jump, 1, stepMs);
  t.teardown(() => real.clearTimeout(ticking));
  return clock;
}

async function advance(ms: number): Promise<void> {
  await setImmediate();
  for (let passed = 0; passed < ms; passed++) {
    mock.timers.tick(1);
    await setImmediate();
  }
}

async function advanceThrough<T>(work: Promise<T>): Promise<T> {
  let isSettled = false;
  void Promise.allSettled([work]).then(() => (isSettled = true));
  for (await setImmediate(); !isSettled; await setImmediate()) mock.timers.tick(1);
  return work;
}

/** Given a real timer, Node's mock leaves it running. Given one of an earlier test, it clears some other timer. */
function separateTimers(): void {
  const clearMocked = clearTimeout;
  const mocked = new Set<unknown>();
  for (const name of ["setTimeout", "setInterval"] as const) {
    const set = globalThis[name];
    Reflect.set(globalThis, name, (callback: () => void, ms = 1, ...args: []) => {
      // Like Node's real timers, these take whole milliseconds, and at least one.
      const timer = set(callback, Math.max(1, Math.trunc(ms)), ...args);
      mocked.add(timer);
      return timer;
    });
  }
  globalThis.clearTimeout = (timer) => (mocked.has(timer) ? clearMocked(timer) : real.clearTimeout(timer));
  globalThis.clearInterval = globalThis.clearTimeout;
}
