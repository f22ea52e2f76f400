/**
 * A refusal can cost much less than the command's work. So a side that refuses more can look faster, even by its successful commands.
 * This decides whether two sides refuse different shares of their requests.
 */
import { comparisonRisk, studentQuantile } from "./ratio-interval.ts";

/** A difference of so many percentage points counts even if a few noisy runs cannot prove it. */
const evidentPoints = 5;

/** Takes both sides' refused percentages in each run. Returns the place of the side that refuses more; undefined if chance explains it. */
export function sideThatRefusesMore(runs: readonly (readonly [first: number, second: number])[]): 0 | 1 | undefined {
  const differences = runs.map(([first, second]) => second - first);
  const count = differences.length;
  if (count === 0) return undefined;
  const mean = differences.reduce((sum, difference) => sum + difference, 0) / count;
  const squares = differences.reduce((sum, difference) => sum + (difference - mean) ** 2, 0);
  const noise =
    count < 2 ? Infinity : studentQuantile(comparisonRisk, count - 1) * Math.sqrt(squares / (count * (count - 1)));
  if (Math.abs(mean) <= Math.min(noise, evidentPoints)) return undefined;
  return mean > 0 ? 1 : 0;
}
