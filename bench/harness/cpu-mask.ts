/** The processors that a process may use, as `taskset` of util-linux sets them. */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import type { Checked } from "../../wire/types.ts";

/** The processors that this process may use, with second hardware threads last; or the reason why they are unknown or cannot be chosen. */
export function usableProcessors(): Checked<readonly number[]> {
  if (process.platform !== "linux") return { ok: false, reason: "only Linux confines a process to some processors" };
  const probe = spawnSync("taskset", ["--version"], { stdio: "ignore" });
  if (probe.status !== 0) return { ok: false, reason: "taskset is not installed (Debian: apt-get install util-linux)" };
  try {
    const usable = allowedProcessors();
    return { ok: true, value: usable.toSorted((a, b) => siblingRank(a, usable) - siblingRank(b, usable)) };
  } catch {
    return { ok: false, reason: "/proc/self/status does not list the usable processors; this needs Linux" };
  }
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
function siblingRank(processor: number, usable: readonly number[]): number {
  const file = `/sys/devices/system/cpu/cpu${processor}/topology/thread_siblings_list`;
  const siblings = existsSync(file) ? processorsOf(readFileSync(file, "utf8").trim()) : [];
  return siblings.filter((sibling) => sibling < processor && usable.includes(sibling)).length;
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
