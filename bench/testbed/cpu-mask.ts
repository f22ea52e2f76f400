/** The processors that a process may use, as `taskset` of util-linux sets them. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { type ReadText, readText } from "../../config/control-groups.ts";
import type { Checked } from "../../wire/types.ts";

/** The processors that this process may use, in the order of `fastestFirst`; or the reason why they are unknown or cannot be chosen. */
export function usableProcessors(): Checked<readonly number[]> {
  if (process.platform !== "linux") return { ok: false, reason: "only Linux confines a process to some processors" };
  const probe = spawnSync("taskset", ["--version"], { stdio: "ignore" });
  if (probe.status !== 0) return { ok: false, reason: "taskset is not installed (Debian: apt-get install util-linux)" };
  try {
    return { ok: true, value: fastestFirst(allowedProcessors()) };
  } catch {
    return { ok: false, reason: "/proc/self/status does not list the usable processors; this needs Linux" };
  }
}

/**
 * Puts performance cores first, then efficiency cores, and second hardware threads last. A speed-up is relative to the first processor,
 * so a slow one there would inflate it.
 */
export function fastestFirst(usable: readonly number[], read: ReadText = readText): number[] {
  // On Intel's hybrid processors, `cpu_capacity` can be missing or equal for all cores. But their performance cores have this list.
  const performanceCores = listedIn("/sys/devices/cpu_core/cpus", read);
  const ranked = usable.map((processor) => ({
    processor,
    sibling: siblingRank(processor, usable, read),
    kind: performanceCores.includes(processor) ? 0 : 1,
    capacity: Number(read(`/sys/devices/system/cpu/cpu${processor}/cpu_capacity`)),
  }));
  return ranked
    .toSorted((a, b) => a.sibling - b.sibling || a.kind - b.kind || b.capacity - a.capacity)
    .map(({ processor }) => processor);
}

/** Throws except on Linux. */
function allowedProcessors(): number[] {
  const line = /^Cpus_allowed_list:\s*(\S+)$/m.exec(readFileSync("/proc/self/status", "utf8"));
  return processorsOf(line?.[1] ?? "");
}

/** The cores that this process may use, without second hardware threads; undefined where that is unknown. */
export function allowedPhysicalCores(): number | undefined {
  try {
    return physicalCoresOf(allowedProcessors());
  } catch {
    return undefined;
  }
}

/** The cores that these processors are hardware threads of. */
export function physicalCoresOf(processors: readonly number[]): number {
  return processors.filter((processor) => siblingRank(processor, processors) === 0).length;
}

/** 0 for the first usable hardware thread of a core. */
function siblingRank(processor: number, usable: readonly number[], read: ReadText = readText): number {
  const siblings = listedIn(`/sys/devices/system/cpu/cpu${processor}/topology/thread_siblings_list`, read);
  return siblings.filter((sibling) => sibling < processor && usable.includes(sibling)).length;
}

/** Empty if the file is missing. */
function listedIn(file: string, read: ReadText): number[] {
  const list = read(file).trim();
  return list === "" ? [] : processorsOf(list);
}

/** Moves all threads of a running process to these processors. */
export function setMask(pid: number, processors: readonly number[]): void {
  const move = () => spawnSync("taskset", ["-acp", processors.join(), String(pid)], { encoding: "utf8" });
  // It fails if a thread ends meanwhile.
  if (move().status === 0) return;
  const { status, stderr } = move();
  if (status !== 0) throw new Error(stderr.trim());
}

/** Reads a list such as `0-2,6`. */
export function processorsOf(list: string): number[] {
  return list.split(",").flatMap((part) => {
    const [first = Number.NaN, last = first] = part.split("-").map(Number);
    if (!Number.isInteger(first) || !Number.isInteger(last)) throw new RangeError(`not a list of processors: ${list}`);
    return Array.from({ length: last - first + 1 }, (_, i) => first + i);
  });
}

/** The core counts to measure: each up to 4, then powers of two, and all. */
export function coreCounts(all: number): number[] {
  const counts = Array.from({ length: all }, (_, i) => i + 1);
  return counts.filter((count) => count <= 4 || count === all || Number.isInteger(Math.log2(count)));
}
