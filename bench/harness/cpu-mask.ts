/** The processors that a process may use, as `taskset` of util-linux sets them. */
import { spawnSync } from "node:child_process";
import { allowedProcessors } from "../../cluster/threads/saturation.ts";
import type { Checked } from "../../wire/types.ts";

/** The processors that this process may use; or the reason why they are unknown or cannot be chosen. */
export function usableProcessors(): Checked<readonly number[]> {
  const probe = spawnSync("taskset", ["--version"], { stdio: "ignore" });
  if (probe.status !== 0) return { ok: false, reason: "taskset is not installed (Debian: apt-get install util-linux)" };
  try {
    return { ok: true, value: allowedProcessors() };
  } catch {
    return { ok: false, reason: "/proc/self/status does not list the usable processors; this needs Linux" };
  }
}

/** The core counts to measure: each up to 4, then powers of two, and all. */
export function coreCounts(all: number): number[] {
  const counts = Array.from({ length: all }, (_, i) => i + 1);
  return counts.filter((count) => count <= 4 || count === all || Number.isInteger(Math.log2(count)));
}
