/** The figures that verbs share: those by which two sides are compared, and the length of a flood. */

import { lengthMetric } from "../data/metrics.ts";
import { refusalFigures, refusalMetrics } from "../data/refusals.ts";
import type { Figure } from "../data/series.ts";
import type { Turn } from "../data/turn.ts";
import type { LoadFigures } from "../load/keep-open.ts";
import { isLowerBound } from "../load/lower-bound.ts";
import { mixedFigures } from "../load/request-kinds.ts";
import type { Observed } from "./observe.ts";
import { leaderRegionIn } from "./region-figures.ts";

/** The figures of a workload that allows refusals. The successful throughput comes first, so that a flood's verdict is about it. */
export function comparedRefusals(tally: Parameters<typeof refusalFigures>[0]): Figure[] {
  return refusalFigures(tally).filter(([metric]) => metric !== refusalMetrics.total);
}

/** A flood is judged by its throughput. A steady rate fixes the throughput, so it is judged by its latency. */
export function comparedOf(
  observed: Observed,
  load: "flood" | "steady",
  more: readonly Figure[] = [],
): Pick<Turn, "figures" | "leaderRegion"> {
  const [successful, ...shares] = comparedRefusals(observed);
  const rates: Figure[] = [
    ...(successful ? [successful] : []),
    ["throughput", "commands/s", observed.commandsPerSecond],
  ];
  const latencies: Figure[] = [
    ["latency p50", "ms", observed.p50Ms],
    ["latency p99", "ms", observed.p99Ms],
  ];
  const figures: Figure[] = [
    ...(load === "flood" ? [...rates, ...latencies] : [...latencies, ...rates]),
    ...shares,
    ...mixedFigures(observed).filter(([, unit]) => unit !== "%"),
    ...more,
    ["CPU of all nodes per command", "µs", observed.cpuUsPerCommand],
    ...observed.ofLeader,
  ];
  return {
    figures: figures.filter(([, unit, value]) => unit !== "ms" || !isLowerBound(value, observed.unanswered)),
    leaderRegion: leaderRegionIn(observed.regional),
  };
}

/** The commands and the time of which a flood's rate is the quotient. */
export function lengthFigures({ commands, commandsPerSecond }: LoadFigures): Figure[] {
  return [
    ["commands in the flood", "commands", commands],
    [lengthMetric, "s", commands && commands / commandsPerSecond],
  ];
}
