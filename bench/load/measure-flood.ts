/** Floods a cluster and measures rate, latency, and the nodes' processor time. */

import type { Settings } from "../data/run-file.ts";
import { type Row, summarize } from "../data/series.ts";
import { generatorOf, type LoadGenerator, mergeTallies, type Offer, type Progress, type Tally } from "./generator.ts";
import type { Extent, Load, WarmUp } from "./keep-open.ts";
import type { ExtentFlags } from "./load-flags.ts";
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

export type Extents = { readonly measured: Extent; readonly warmUp: WarmUp; readonly settings: Settings };

/** Floods run for a time, unless the flags give a number of commands. */
export function extentsOf(flags: ExtentFlags & { readonly quick: boolean }): Extents {
  const { commands: count, seconds = count === undefined ? (flags.quick ? 1 : floodSeconds) : undefined } = flags;
  const measured = { count, seconds };
  const settings = { ...(count && { commands: count }), ...(seconds && { seconds }) };
  if (flags.warmUp === undefined && !flags.quick)
    return { measured, warmUp: "steady", settings: { ...settings, warmUpSecondsMax } };
  const warmUpSeconds = flags.warmUp ?? (seconds && Math.min(seconds, floodSeconds));
  if (warmUpSeconds !== undefined)
    return { measured, warmUp: { seconds: warmUpSeconds }, settings: { ...settings, warmUpSeconds } };
  const warmUp = Math.min(2 * (count ?? 0), quickWarmUpCommandsMax);
  return { measured, warmUp: { count: warmUp }, settings: { ...settings, warmUp } };
}

const quickWarmUpCommandsMax = 10_000;

export const busyMetric = "load generator busy";
/** A generator that uses nine tenths of a core cannot send much more. */
export const busyPercentMax = 90;

/** Names the measurements among these rows in which a generator had no time to spare; for clusters that cannot be observed. */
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
export const warmUpCommands = 50_000;
/** Enough for these commands at some 500 a second. */
export const warmUpSecondsMax = 120;

/** Sends each command after the answer to the one before: the latency of a single client. Processor time includes heartbeats. */
export function measureOneByOne(target: Target, count: number, onProgress?: Progress): Promise<FloodFigures> {
  return measureLoad(target, { open: 1, perMessage: 1 }, count, onProgress);
}

/** The keys share the messages under way. */
export function measureLoad(target: Target, load: Load, count: number, onProgress?: Progress): Promise<FloodFigures> {
  return measureFlood(target, { batched: true, open: load.open, batch: load.perMessage, count }, onProgress);
}
