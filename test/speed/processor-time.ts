/** Bounds on processor time that hold on slow and loaded machines too. */
import { setFlagsFromString } from "node:v8";
import { runInThisContext } from "node:vm";
import type { ExecutionContext } from "ava";

/** The yardstick's time on a quiet 2 GHz Xeon, for which the tests' bounds are written. */
const yardstickMs = 80;

/** Processor time of this thread; other processes and V8's helper threads do not count. */
export function processorMs(run: () => void): number {
  const before = threadMicros();
  run();
  return (threadMicros() - before) / 1000;
}

/**
 * Linux updates a thread's time only every few milliseconds, so a loop that keeps step with those ticks would charge one of its parts
 * for another. Asking for the time of the whole process updates the calling thread's time at once.
 */
export function threadMicros(): number {
  process.cpuUsage();
  const { user, system } = process.threadCpuUsage();
  return user + system;
}

/** The median of an odd number of measurements. All of them are taken, whatever the first ones show. */
export function medianOf(count: number, measure: () => number): number {
  const measureCompiled = (): number => {
    finishCompiling();
    return measure();
  };
  return median(Array.from({ length: count }, measureCompiled));
}

/** Waits for V8's compiler threads. A loaded machine starves them, and hot code stays several times slower meanwhile. */
function finishCompiling(): void {
  setFlagsFromString("--allow-natives-syntax");
  runInThisContext("%FinalizeOptimization()");
  // With other flags, Node's compile cache would not fit.
  setFlagsFromString("--no-allow-natives-syntax");
}

export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? Number.NaN;
}

/**
 * Asserts that `run` takes less than `msMax` of processor time, as the median of `count` runs. The bound grows by as much as this machine
 * is slower right now.
 */
export function takesLessThan(t: ExecutionContext, msMax: number, run: () => void, count = 1, what = "it"): void {
  const ms = medianOf(count, () => processorMs(run));
  const slowness = ms < msMax ? 1 : Math.max(1, processorMs(yardstick) / yardstickMs);
  t.true(
    ms < msMax * slowness,
    `${what} took ${ms} ms on a machine that is ${slowness.toFixed(1)} times slower than the reference`,
  );
}

function yardstick(): void {
  const rows = new Map<string, number[]>();
  for (let i = 0; i < 400_000; i++) rows.set(`k${i % 5000}`, [i]);
}
