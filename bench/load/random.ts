/** Random choices of a benchmark, repeatable by their seed: the order of its measurements, and which accounts it picks. */
import { mulberry32 } from "../../hopper/tools/mulberry32.ts";

export type Random = {
  /** A whole number from 0, below a bound of at most 2^32. */
  readonly below: (bound: number) => number;
  /** A copy in another order. */
  readonly shuffled: <T>(items: readonly T[]) => T[];
};

export function createRandom(seed: number): Random {
  const next = mulberry32(seed);
  const below = (bound: number): number => Math.floor(next() * bound);
  return {
    below,
    shuffled: <T>(items: readonly T[]): T[] => {
      const rest = [...items];
      const drawn: T[] = [];
      while (rest.length > 0) drawn.push(...rest.splice(below(rest.length), 1));
      return drawn;
    },
  };
}
