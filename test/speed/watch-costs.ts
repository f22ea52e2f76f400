/** Runs a target on one input and checks for long processor time and large allocations. */
import { getHeapStatistics } from "node:v8";
import type { Watched } from "../fuzz/run-target.ts";
import type { Target, Verdict } from "../fuzz/target.ts";
import { median } from "./processor-time.ts";

/** In processor time of this thread, which does not depend on other processes. */
const stallMs = 50;
const spareBytes = 4 * 1024 * 1024;
/** Bytes that a decoder may allocate for each byte of input. */
const bytesPerByte = 64;
/** Garbage collection and compiling disturb single runs, so the medians of this many runs count. */
const runs = 3;

export function watchCosts(target: Target, input: Uint8Array): Watched {
  const first = measured(target, input);
  const all = [first, ...Array.from({ length: runs - 1 }, () => measured(target, input))];
  const [ms, bytes] = [median(all.map((run) => run.ms)), median(all.map((run) => run.bytes))];
  if (ms > stallMs) return { ok: false, flaw: `took ${ms.toFixed(0)} ms` };
  if (bytes > (target.allocatedBytesMax ?? spareBytes + input.length * bytesPerByte))
    return { ok: false, flaw: `allocated ${bytes} bytes for ${input.length}` };
  return { ok: true, verdict: first.verdict, ms };
}

type Run = { readonly verdict: Verdict; readonly ms: number; readonly bytes: number };

function measured(target: Target, input: Uint8Array): Run {
  const before = allocated();
  const startedAt = process.threadCpuUsage();
  const verdict = target.take(input);
  const { user, system } = process.threadCpuUsage(startedAt);
  return { verdict, ms: (user + system) / 1000, bytes: allocated() - before };
}

function allocated(): number {
  const { used_heap_size, external_memory } = getHeapStatistics();
  return used_heap_size + external_memory;
}
