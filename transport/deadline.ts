/** A deadline that is cheap to move, and that does not expire because our own thread was busy. */

export type Deadline = {
  /** Sets a new deadline; `ms` must not be shorter than that of a deadline that is still set. */
  expectWithin(ms: number): void;
  /** Removes the deadline and its timer. */
  clear(): void;
  /** Removes the deadline, but keeps its timer for the next one, which must be at least as long. */
  met(): void;
  expecting(): boolean;
};

/** Calls `missed` at most once for each deadline. */
export function createDeadline(missed: () => void): Deadline {
  let timer: NodeJS.Timeout | undefined;
  /** On the clock of `performance.now()`; infinite while nothing is expected. */
  let at = Number.POSITIVE_INFINITY;

  function check(): void {
    timer = undefined;
    if (at === Number.POSITIVE_INFINITY) return;
    const left = at - performance.now();
    if (left > 0) {
      timer = setTimeout(check, Math.ceil(left));
      return;
    }
    // After a long task timers run before sockets are read: read the sockets first, then decide.
    const judged = at;
    setImmediate(() => {
      if (at !== judged) return;
      at = Number.POSITIVE_INFINITY;
      missed();
    });
  }

  return {
    expectWithin(ms) {
      at = performance.now() + ms;
      timer ??= setTimeout(check, ms);
    },
    clear() {
      at = Number.POSITIVE_INFINITY;
      clearTimeout(timer);
      timer = undefined;
    },
    met() {
      at = Number.POSITIVE_INFINITY;
    },
    expecting: () => at !== Number.POSITIVE_INFINITY,
  };
}
