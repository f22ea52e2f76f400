/** Floods a cluster and measures rate, latency, and the nodes' processor time. */
import { runFlood } from "../../client/flood.ts";
import { keepOpen, type Load, type LoadFigures, silenceMs } from "./keep-open.ts";
import { at, type Driver } from "./workloads.ts";

/** A cluster under a workload. */
export type Target = {
  readonly driver: Driver;
  /** Aborts when the measurement is cancelled, or when a node ends. */
  readonly signal: AbortSignal;
  /** Processor milliseconds of all nodes, since their start. */
  readonly cpuMs: () => Promise<number>;
};

export type FloodFigures = LoadFigures & {
  /** Processor microseconds of all nodes together, for each command. */
  readonly cpuUsPerCommand: number;
};

type Progress = (done: number) => void;

/** Messages under way in a flood, or one for each key if there are more keys. */
const openMin = 256;
/** With `openMin` messages, half of what one client may have under way. */
const batchCommands = 16;

/** Rejects if a command is refused, the measurement is cancelled, a node ends, or no command is answered for `silenceMs`. */
export function measureFlood(
  target: Target,
  { batched, count }: { readonly batched: boolean; readonly count: number },
  onProgress: Progress = () => undefined,
): Promise<FloodFigures> {
  const { name, keys } = target.driver.workload;
  if (name === "demo" && keys === 1) return withCpu(target, () => floodAsPrompt(target, batched, count, onProgress));
  const load = { open: Math.max(openMin, keys), perMessage: batched ? batchCommands : 1 };
  return measureLoad(target, load, count, onProgress);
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
  const { driver, signal } = target;
  return withCpu(target, () =>
    keepOpen(load, count, (commands, key) => driver.send(key, commands), signal, onProgress),
  );
}

async function withCpu({ cpuMs }: Target, work: () => Promise<LoadFigures>): Promise<FloodFigures> {
  const before = await cpuMs();
  const figures = await work();
  return { ...figures, cpuUsPerCommand: (((await cpuMs()) - before) * 1000) / figures.commands };
}

/** `batch test:N` and `many test:N` of the prompt, which keep as many commands under way as the client allows. */
async function floodAsPrompt(
  target: Target,
  batched: boolean,
  count: number,
  onProgress: Progress,
): Promise<LoadFigures> {
  const silence = new AbortController();
  const timer = setTimeout(
    () => silence.abort(new Error(`no command was answered for ${silenceMs / 1000} s`)),
    silenceMs,
  );
  const signal = AbortSignal.any([target.signal, silence.signal]);
  try {
    const report = await runFlood(at(target.driver.senders, 0).client, { batched, count }, signal, (done) => {
      // Once for a hundred answers, so that it costs nothing measurable.
      if (done % 100 === 0) timer.refresh();
      onProgress(done);
    });
    const { seconds, p50Ms, p99Ms, failed, firstFailure } = report;
    if (failed > 0) throw new Error(`${failed} of ${count} commands were refused, the first with: ${firstFailure}`);
    return { commands: count, commandsPerSecond: count / seconds, p50Ms, p99Ms };
  } catch (error) {
    // If the signal ended the flood, its reason says more than the client's error about pending commands.
    signal.throwIfAborted();
    throw error;
  } finally {
    clearTimeout(timer);
  }
}
