/** Detects that the processors which this process may use are hardly ever idle. On systems other than Linux nothing is detected. */
import { readFileSync } from "node:fs";

/** Running totals of processor time, in any one unit. */
export type ProcessorTimes = { readonly busy: number; readonly all: number };

type Clocks = { readonly now: () => number; readonly times: () => ProcessorTimes };

/** Linux counts in hundredths of a second, so a shorter time between two readings would say little. */
const readingMs = 200;
const busyPartMin = 0.8;

/** Returns a function that says whether the processors were saturated between its last two readings. It may be called at each tick. */
export function createSaturation(clocks: Clocks = { now: () => performance.now(), times: ownTimes }): () => boolean {
  let at = Number.NEGATIVE_INFINITY;
  let before: ProcessorTimes | undefined;
  let isSaturated = false;
  return () => {
    if (clocks.now() - at < readingMs) return isSaturated;
    at = clocks.now();
    const times = clocks.times();
    isSaturated = before !== undefined && times.busy - before.busy > busyPartMin * (times.all - before.all);
    before = times;
    return isSaturated;
  };
}

function ownTimes(): ProcessorTimes {
  try {
    return timesIn(readFileSync("/proc/stat", "latin1"), allowedProcessors());
  } catch {
    return { busy: 0, all: 0 };
  }
}

/** Sums the lines of these processors in the text of /proc/stat. Work of a lower priority counts as idle time: it yields to a node. */
export function timesIn(stat: string, processors: readonly number[]): ProcessorTimes {
  const allowed = new Set(processors);
  let [busy, all] = [0, 0];
  for (const [, processor, numbers = ""] of stat.matchAll(/^cpu(\d+) (.*)$/gm)) {
    if (!allowed.has(Number(processor))) continue;
    // Later fields, the time of guests, are part of the first two.
    const fields = numbers.split(" ", 8).map(Number);
    const [, nice = 0, , idle = 0, waitingForIo = 0] = fields;
    const sum = fields.reduce((total, field) => total + field, 0);
    all += sum;
    busy += sum - nice - idle - waitingForIo;
  }
  return { busy, all };
}

/** The processors that this process may use. Throws on systems other than Linux. */
export function allowedProcessors(): number[] {
  const line = /^Cpus_allowed_list:\s*(\S+)$/m.exec(readFileSync("/proc/self/status", "utf8"));
  return processorsOf(line?.[1] ?? "");
}

/** Reads a list such as `0-2,6`. */
export function processorsOf(list: string): number[] {
  return list.split(",").flatMap((part) => {
    const [first = Number.NaN, last = first] = part.split("-").map(Number);
    if (!Number.isInteger(first) || !Number.isInteger(last)) throw new RangeError(`not a list of processors: ${list}`);
    return Array.from({ length: last - first + 1 }, (_, i) => first + i);
  });
}
