/** Measures a cluster by its clients alone: floods of both kinds, and commands one at a time. */
import type { Row } from "../report/series.ts";
import { measureFlood, measureOneByOne, type Target } from "./measure-flood.ts";
import type { Session } from "./session.ts";
import type { Driver, Workload } from "./workloads.ts";

export type OutsideSizes = {
  /** In each flood. */
  readonly commands: number;
  readonly alone: number;
  readonly runs: number;
  /** Single commands before the first run. */
  readonly warmUp: number;
};

const kinds = ["batches", "singles", "one at a time"] as const;

/** The most commands that a measurement sends, since a flood fills up its last message. */
export function commandsSent({ commands, alone, runs, warmUp }: OutsideSizes, { keys }: Workload): number {
  return keys + warmUp + runs * (2 * commands + 15 + alone);
}

/** Rows whose series is the workload, and whose x is the kind of sending. */
export async function measureFromOutside(
  driver: Driver,
  { commands, alone, runs, warmUp }: OutsideSizes,
  { random, signal }: Pick<Session, "random" | "signal">,
  onRun: (run: number) => void = () => undefined,
): Promise<Row[]> {
  const target: Target = { driver, signal, cpuMs: async () => 0 };
  if (warmUp > 0) await measureFlood(target, { batched: false, count: warmUp });
  const rows: Row[] = [];
  for (let run = 1; run <= runs; run++) {
    for (const x of random.shuffled(kinds)) {
      const { commandsPerSecond, p50Ms, p99Ms } = await (x === "one at a time"
        ? measureOneByOne(target, alone)
        : measureFlood(target, { batched: x === "batches", count: commands }));
      const same = { series: driver.workload.name, xName: "sending", x, run };
      rows.push(
        { ...same, metric: "rate", unit: "commands/s", value: commandsPerSecond },
        { ...same, metric: "latency p50", unit: "ms", value: p50Ms },
        { ...same, metric: "latency p99", unit: "ms", value: p99Ms },
      );
    }
    onRun(run);
  }
  const order: readonly Row["x"][] = kinds;
  return rows.sort((a, b) => order.indexOf(a.x) - order.indexOf(b.x));
}
