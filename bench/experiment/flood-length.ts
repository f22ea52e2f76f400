/** A flood sends for `--seconds`, and then waits for its last answers. In a slow cluster, that wait can be the greater part. */

import type { RunFile } from "../data/run-file.ts";
import type { LoadFigures } from "../load/keep-open.ts";
import type { Figure } from "./region-figures.ts";

const lengthMetric = "length of the flood";

/** A flood is well above its planned length from this factor on. */
const longFactor = 1.25;

/** The commands and the time of which a flood's rate is the quotient. */
export function lengthFigures({ commands, commandsPerSecond }: LoadFigures): Figure[] {
  return [
    ["commands in the flood", "commands", commands],
    [lengthMetric, "s", commands && commands / commandsPerSecond],
  ];
}

/** A sentence if a flood took much longer than planned. Run files up to version 0.12 have no lengths. */
export function longFloodText({ settings: { seconds }, summary }: RunFile): string | undefined {
  const longest = Math.max(...summary.filter(({ metric }) => metric === lengthMetric).map(({ max }) => max));
  if (typeof seconds !== "number" || longest < longFactor * seconds) return undefined;
  return `With late answers, the longest flood took ${longest.toFixed(1)} s.`;
}
