/** The loads and rows of `hosts` and `cluster`: floods of both kinds and commands one at a time, as their clients see them. */

import { refusalFigures } from "../data/refusals.ts";
import type { Figure } from "../data/series.ts";
import type { Floods, Sending } from "../experiment/flood-treatment.ts";
import type { Tally } from "../load/generator.ts";
import { busyMetric } from "../load/measure-flood.ts";
import type { Workload } from "../load/workloads.ts";

export type OutsideSizes = {
  /** In each flood. */
  readonly commands?: number;
  readonly seconds?: number;
  readonly open?: number;
  readonly batch?: number;
  readonly alone: number;
  readonly runs: number;
  /** Single commands before the first run. */
  readonly warmUp?: number;
  readonly warmUpSeconds?: number;
};

export const sendingNames: Readonly<Record<Sending, string>> = {
  batched: "batches",
  single: "singles",
  alone: "one at a time",
};

/** The most commands that a measurement sends, since a flood fills up its last message. */
export function commandsSent(
  { commands = Infinity, batch = 16, alone, runs, warmUpSeconds, warmUp = warmUpSeconds ? Infinity : 0 }: OutsideSizes,
  { keys }: Workload,
): number {
  return keys + warmUp + runs * (2 * commands + batch - 1 + alone);
}

export function outsideFloods({ commands: count, seconds, open, batch, alone }: OutsideSizes): Required<Floods> {
  const flood = { open, batch, count, seconds };
  return {
    batched: { ...flood, batched: true },
    single: { ...flood, batched: false },
    alone: { batched: false, open: 1, count: alone },
  };
}

export function outsideFigures(tally: Tally): Figure[] {
  return [
    ["rate", "commands/s", tally.commandsPerSecond],
    ["latency p50", "ms", tally.p50Ms],
    ["latency p99", "ms", tally.p99Ms],
    [busyMetric, "%", 100 * tally.busy],
    ...refusalFigures(tally),
  ];
}
