/** Measures a cluster by its clients alone: floods of both kinds, and commands one at a time. */

import { recordRefusals } from "../data/journal.ts";
import { refusalFigures } from "../data/refusals.ts";
import type { Row } from "../data/series.ts";
import type { Flood, Tally } from "../load/generator.ts";
import { busyMetric, measureFlood, type Target } from "../load/measure-flood.ts";
import type { Driver, Workload } from "../load/workloads.ts";
import type { Session } from "./session.ts";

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

const kinds = ["batches", "singles", "one at a time"] as const;

/** The most commands that a measurement sends, since a flood fills up its last message. */
export function commandsSent(
  { commands = Infinity, batch = 16, alone, runs, warmUpSeconds, warmUp = warmUpSeconds ? Infinity : 0 }: OutsideSizes,
  { keys }: Workload,
): number {
  return keys + warmUp + runs * (2 * commands + batch - 1 + alone);
}

export function outsideFloods({
  commands: count,
  seconds,
  open,
  batch,
  alone,
}: OutsideSizes): Record<(typeof kinds)[number], Flood> {
  const flood = { open, batch, count, seconds };
  return {
    batches: { ...flood, batched: true },
    singles: { ...flood, batched: false },
    "one at a time": { batched: false, open: 1, count: alone },
  };
}

/** Rows whose series is the workload, and whose x is the kind of sending. */
export function outsideRows(tally: Tally, { name }: Workload, x: string, run: number): Row[] {
  const traits = x === ("one at a time" satisfies (typeof kinds)[number]) ? ({ isAlone: true } as const) : undefined;
  const { commandsPerSecond, p50Ms, p99Ms, busy } = tally;
  const same = { series: name, ...(traits && { traits }), xName: "sending", x, run };
  return [
    { ...same, metric: "rate", unit: "commands/s", value: commandsPerSecond },
    { ...same, metric: "latency p50", unit: "ms", value: p50Ms },
    { ...same, metric: "latency p99", unit: "ms", value: p99Ms },
    { ...same, metric: busyMetric, unit: "%", value: 100 * busy },
    ...refusalFigures(tally).map(([metric, unit, value]) => ({ ...same, metric, unit, value })),
  ];
}

export async function measureFromOutside(
  driver: Driver,
  sizes: OutsideSizes,
  { random, signal, journal }: Pick<Session, "random" | "signal" | "journal">,
  onRun: (run: number) => void = () => undefined,
  rows: Row[] = [],
): Promise<Row[]> {
  const { open, runs, warmUp, warmUpSeconds } = sizes;
  const target: Target = { driver, signal, cpuMs: async () => 0 };
  if (warmUp || warmUpSeconds)
    await measureFlood(target, { batched: false, open, count: warmUp, seconds: warmUpSeconds });
  for (let run = 1; run <= runs; run++) {
    for (const x of random.shuffled(kinds)) {
      const tally = await measureFlood(target, outsideFloods(sizes)[x]);
      recordRefusals(journal, tally);
      rows.push(...outsideRows(tally, driver.workload, x, run));
    }
    onRun(run);
  }
  const order: readonly Row["x"][] = kinds;
  return rows.sort((a, b) => order.indexOf(a.x) - order.indexOf(b.x));
}
