/**
 * Tracks which requests of one client have taken effect, in a sliding window over request ids. So memory is bounded,
 * and each request takes effect at most once, forever. Ids below the window are stale: no request with such an id takes
 * effect any more.
 *
 * Source: docs/internals/requests.md, Request ids.
 */
import type { RequestId } from "../wire/types.ts";

/** Width of the window: the ids of a client's pending requests may be at most this far apart. */
export const requestWindowWidth = 16384;

/** Runs that are remembered below the window. A client that uses the time as id creates one for each command. */
const pastRunsMax = 1024;

export type RequestWindow = {
  /** The highest request that has taken effect. The window is (highest - width, highest]. */
  highest: number;
  /** Nothing is known about ids up to this one. */
  knownFrom: number;
  /** Ids that have taken effect, as ascending runs of consecutive ids: first and last of each. */
  runs: number[];
};

/**
 * Creates an empty window. To restore a client, pass its highest request, so that those in its window can be marked.
 */
export function createRequestWindow(highest = 0): RequestWindow {
  return { highest, knownFrom: Math.max(0, highest - requestWindowWidth), runs: [] };
}

/** `fresh`: has not taken effect. `repeat`: has taken effect. `stale`: too old to take effect. */
export function standingOf(window: RequestWindow, request: RequestId): "fresh" | "repeat" | "stale" {
  if (request > window.highest) return "fresh";
  if (request <= window.highest - requestWindowWidth) return "stale";
  return isIn(window.runs, request) ? "repeat" : "fresh";
}

/**
 * True if a stale request certainly never took effect. False if it did, or if nobody can tell, because it is too old or
 * from before a restart with a checkpoint.
 */
export function tookNoEffect({ knownFrom, runs }: RequestWindow, request: RequestId): boolean {
  return request > knownFrom && !isIn(runs, request);
}

/** Marks a fresh request as having taken effect. */
export function mark(window: RequestWindow, request: RequestId): void {
  const { runs } = window;
  window.highest = Math.max(window.highest, request);
  const last = runs.length - 1;
  // A negative index would be looked up as a property, which is slow.
  const highest = last < 0 ? -1 : (runs[last] ?? 0);
  if (highest === request - 1) {
    runs[last] = request;
    return;
  }
  // A client that waits for each answer begins a new run with each request.
  const at = request > highest ? runs.length : runsBelow(runs, request);
  const joinsBefore = at > 0 && runs[at - 1] === request - 1;
  const joinsAfter = runs[at] === request + 1;
  if (joinsBefore && joinsAfter) runs.splice(at - 1, 2);
  else if (joinsBefore) runs[at - 1] = request;
  else if (joinsAfter) runs[at] = request;
  else if (at === runs.length) runs.push(request, request);
  else runs.splice(at, 0, request, request);
  if (runs.length > 4 * pastRunsMax) forget(window);
}

/** Forgets all but the newest runs below the window. */
function forget(window: RequestWindow): void {
  const below = runsBelow(window.runs, window.highest - requestWindowWidth + 1);
  const count = below - 2 * pastRunsMax;
  // Removes many at a time, since the rest is copied.
  if (count < pastRunsMax) return;
  window.knownFrom = window.runs[count - 1] ?? 0;
  window.runs = window.runs.slice(count);
}

function isIn(runs: readonly number[], request: number): boolean {
  return (runs[runsBelow(runs, request)] ?? Number.POSITIVE_INFINITY) <= request;
}

/** The position of the first run that does not end below `request`. */
function runsBelow(runs: readonly number[], request: number): number {
  let [low, high] = [0, runs.length / 2];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((runs[2 * middle + 1] ?? 0) < request) low = middle + 1;
    else high = middle;
  }
  return 2 * low;
}
