/** One timer for several callers, each of which has its own deadline. */

export type Timer = { readonly within: (ms: number) => void; readonly stop: () => void };

/** Calls `ring` once, at the earliest time that was requested since its last call. */
export function createTimer(ring: () => void): Timer {
  let timer: NodeJS.Timeout | undefined;
  let due = Number.POSITIVE_INFINITY;
  const stop = (): void => {
    clearTimeout(timer);
    due = Number.POSITIVE_INFINITY;
  };
  return {
    stop,
    within: (ms) => {
      const at = performance.now() + ms;
      if (at >= due) return;
      stop();
      due = at;
      timer = setTimeout(() => {
        due = Number.POSITIVE_INFINITY;
        ring();
      }, ms);
    },
  };
}
