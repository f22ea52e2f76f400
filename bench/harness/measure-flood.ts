/** Floods a cluster and measures rate, latency, and the nodes' processor time. */
import type { Settings } from "../report/run-file.ts";
import { type Row, summarize } from "../report/series.ts";
import type { ExtentFlags } from "./flags.ts";
import { generatorOf, type LoadGenerator, mergeTallies, type Offer, type Progress, type Tally } from "./generator.ts";
import type { Extent, Load } from "./keep-open.ts";
import type { Driver } from "./workloads.ts";

/** A cluster under a workload. */
export type Target = {
  readonly driver: Driver;
  /** Aborts when the measurement is cancelled, or when a node ends. */
  readonly signal: AbortSignal;
  /** Processor milliseconds of all nodes, since their start. */
  readonly cpuMs: () => Promise<number>;
};

/** The same, with generators that may run on other hosts. */
export type Generated = Omit<Target, "driver"> & { readonly generators: readonly LoadGenerator[] };

export type FloodFigures = Tally & {
  /** Processor microseconds of all nodes together, for each command. */
  readonly cpuUsPerCommand: number;
};

/** Rejects if a command is refused, the measurement is cancelled, a node ends, or no command is answered for `silenceMs`. */
export async function measureFlood(
  target: Target | Generated,
  offer: Offer,
  onProgress?: Progress,
): Promise<FloodFigures> {
  const generators = "generators" in target ? target.generators : [generatorOf(target.driver, target.signal)];
  const before = await target.cpuMs();
  const parts = generators.map((send, place) => send(offer, { place, places: generators.length }, onProgress));
  const tally = mergeTallies(await Promise.all(parts), offer);
  return { ...tally, cpuUsPerCommand: (((await target.cpuMs()) - before) * 1000) / Math.max(1, tally.commands) };
}

/** Shorter floods vary by a factor of two. */
export const floodSeconds = 10;

export type Extents = { readonly measured: Extent; readonly warmUp: Extent; readonly settings: Settings };

/** Floods run for a time, unless the flags give a number of commands. */
export function extentsOf(flags: ExtentFlags & { readonly quick: boolean }): Extents {
  const { commands: count, seconds = count === undefined ? (flags.quick ? 1 : floodSeconds) : undefined } = flags;
  const warmUpSeconds = flags.warmUp ?? (seconds && Math.min(seconds, floodSeconds));
  const warmUp = Math.min(2 * (count ?? 0), warmUpCommands / 4);
  return {
    measured: { count, seconds },
    warmUp: warmUpSeconds === undefined ? { count: warmUp } : { seconds: warmUpSeconds },
    settings: {
      ...(count && { commands: count }),
      ...(seconds && { seconds }),
      ...(warmUpSeconds === undefined ? { warmUp } : { warmUpSeconds }),
    },
  };
}

export const busyMetric = "load generator busy";
/** A generator that waits for less than a tenth of the time cannot send much more. */
export const busyPercentMax = 90;

/** Names the measurements among these rows in which a generator had no time to spare. */
export function generatorNotes(rows: readonly Row[]): string[] {
  const limited = summarize(rows).filter(({ metric, median }) => metric === busyMetric && median > busyPercentMax);
  if (limited.length === 0) return [];
  const where = limited
    .map(({ series, xName, x }) => [series, `${xName} ${x}`.trim()].filter(Boolean).join(", "))
    .join("; ");
  return [
    `the load generator was the limit${where && ` (${where})`}, so the nodes may be able to do more. To find out, send from more machines.`,
  ];
}

/** Commands until V8 has compiled a node's hot paths. */
export const warmUpCommands = 40_000;

/** Sends `count` commands of both kinds of flood, most of them in batches, which take less time. */
export async function warmUp(target: Target, count: number): Promise<void> {
  const singles = Math.ceil(count / 4);
  await measureFlood(target, { batched: true, count: count - singles });
  await measureFlood(target, { batched: false, count: singles });
}

/** Sends each command after the answer to the one before: the latency of a single client. Processor time includes heartbeats. */
export function measureOneByOne(target: Target, count: number, onProgress?: Progress): Promise<FloodFigures> {
  return measureLoad(target, { open: 1, perMessage: 1 }, count, onProgress);
}

/** The keys share the messages under way. */
export function measureLoad(target: Target, load: Load, count: number, onProgress?: Progress): Promise<FloodFigures> {
  return measureFlood(target, { batched: true, open: load.open, batch: load.perMessage, count }, onProgress);
}
