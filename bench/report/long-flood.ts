/** A flood sends for `--seconds`, and then waits for its last answers. In a slow cluster, that wait can be the greater part. */

import { lengthMetric } from "../data/metrics.ts";
import type { RunFile } from "../data/run-file.ts";

/** A flood is well above its planned length from this factor on. */
const longFactor = 1.25;

/** A sentence if a flood took much longer than planned. */
export function longFloodText({ settings: { seconds }, summary }: RunFile): string | undefined {
  const longest = Math.max(...summary.filter(({ metric }) => metric === lengthMetric).map(({ max }) => max));
  if (typeof seconds !== "number" || longest < longFactor * seconds) return undefined;
  return `With late answers, the longest flood took ${longest.toFixed(1)} s.`;
}
