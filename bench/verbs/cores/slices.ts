/**
 * A processor's speed can change by a quarter within seconds, and a speed-up of two long measurements would include that change.
 * So each number of cores is measured in short slices that alternate with those of the other numbers.
 */

import { at } from "../../data/at.ts";
import type { Observation, Usage } from "../../data/journal.ts";
import type { Extent } from "../../load/keep-open.ts";
import type { CoresFigure } from "./cores-part.ts";

/** `mask` is undefined where processors cannot be chosen. */
export type Slice = { readonly count: number; readonly mask: readonly number[] | undefined };

/** A flood of one validator needs a tenth of this to fill its pipeline and to drain it. */
export const sliceSecondsMin = 1.5;

/** An even number of slices, so that each order occurs equally often. A measurement stays whole if it is short, or limits its commands. */
export function sliceCountOf({ count, seconds = 0 }: Extent, secondsMin: number): number {
  return count === undefined ? Math.max(1, 2 * Math.floor(seconds / secondsMin / 2)) : 1;
}

/**
 * Goes back and forth through `counts`, which cancels a steady change of speed. A single core is the base of every speed-up, so it
 * alternates between two processors: one of them may be slower, because it handles interrupts or shares its host.
 */
export function slicesOf(counts: readonly number[], rounds: number, processors?: readonly number[]): Slice[] {
  const alternatives = Math.min(2, Math.max(...counts));
  return Array.from({ length: rounds }).flatMap((_, round) =>
    (round % 2 === 0 ? counts : counts.toReversed()).map((count) => {
      const first = count === 1 ? round % alternatives : 0;
      return { count, mask: processors?.slice(first, first + count) };
    }),
  );
}

/**
 * The slices of one run of warm nodes. Going back and forth does not cancel a slow start, as after a pause or at the end of a warm-up.
 * So an unmeasured slice comes first, unless measurements stay whole, and every second run begins at the other end of `counts`.
 */
export function turnOf(
  counts: readonly number[],
  { rounds, run }: { readonly rounds: number; readonly run: number },
  processors?: readonly number[],
): { readonly leadIn: readonly Slice[]; readonly slices: readonly Slice[] } {
  return {
    leadIn: rounds > 1 ? slicesOf([Math.max(...counts)], 1, processors) : [],
    slices: slicesOf(run % 2 === 1 ? counts : counts.toReversed(), rounds, processors),
  };
}

/** One figure for each series, from slices of the same length. */
export function mergedFigures(figures: readonly CoresFigure[]): CoresFigure[] {
  return [...Map.groupBy(figures, ({ series }) => series).values()].map((slices) => {
    const value = meanOf(slices, (slice) => slice.value);
    const first = at(slices, 0);
    if (first.cpuUs === undefined) return { ...first, value };
    return { ...first, value, cpuUs: meanOf(slices, (slice) => slice.value * (slice.cpuUs ?? 0)) / value };
  });
}

/** One observation for a run, from those of its slices. */
export function mergedObservation(slices: readonly Observation[]): Observation {
  const use = (resource: keyof Usage): number => meanOf(slices, ({ usage }) => usage[resource]);
  return {
    ...at(slices, 0),
    usage: {
      cores: use("cores"),
      generator: use("generator"),
      thread: use("thread"),
      disk: use("disk"),
      relays: use("relays"),
      link: use("link"),
    },
    otherPrograms: meanOf(slices, ({ otherPrograms }) => otherPrograms),
    leaderChanges: slices.reduce((sum, { leaderChanges }) => sum + leaderChanges, 0),
    cpuUsPerCommand: meanOf(slices, ({ cpuUsPerCommand }) => cpuUsPerCommand),
  };
}

export function meanOf<Item>(items: readonly Item[], read: (item: Item) => number): number {
  return items.reduce((sum, item) => sum + read(item), 0) / items.length;
}
