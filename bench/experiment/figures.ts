/** A comparison has two *sides*: the checkouts of `--against`, or the only two variants of a sweep. These are the figures of their turns. */

import { refusalFigures, refusalMetrics } from "../data/refusals.ts";
import { mixedFigures } from "../load/request-kinds.ts";
import { isLowerBound } from "../verbs/latency/lower-bounds.ts";
import type { Observed } from "./observe.ts";
import { type Figure, leaderRegionIn } from "./region-figures.ts";

/** `label` is part of the variant's label. Ratios divide the second side by the first. */
export type Side = { readonly label: string; readonly isSecond: boolean };

/** One run of one load on one side. */
export type Turn = {
  readonly side: Side;
  /** Of the measurement, including the side's label. */
  readonly name: string;
  readonly run: number;
  /** The verdict is about the first figure that all turns of the load have. */
  readonly figures: readonly Figure[];
  /** With `--regions`. */
  readonly leaderRegion?: string | undefined;
};

/** The name that both sides of a measurement share. */
export function withoutSide(name: string, side: Side | undefined): string {
  return side === undefined ? name : `, ${name}, `.replace(`, ${side.label}, `, ", ").slice(2, -2);
}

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
