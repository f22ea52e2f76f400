import test from "ava";
import { adviceOnSlowness } from "../../../cluster/status/slowness.ts";

/** A node that has computed for 10 s, and synced 1,000 times. */
function node(name: string, waitedSeconds: number, syncMs: number): Parameters<typeof adviceOnSlowness>[0][number] {
  const durations = { log_sync_duration: { bounds: [], counts: [1000], sum: syncMs } };
  return { name, cpuMs: 10_000, threads: { actors: 10 + waitedSeconds + syncMs }, durations };
}

for (const [title, waitedSeconds, syncMs, advice] of [
  ["waits for processors", 6, 1, /^Shared processors keep b waiting/],
  ["waits for processors that also lengthen syncs", 100, 30, /^Shared processors/],
  ["slow syncs on the actors' thread", 0, 21, /^The disk is slow, with 21 ms for a sync at b:/],
  ["neither", 5, 20, /the network may be slow/],
] as const) {
  test(`the advice on late commands: ${title}`, (t) => {
    t.regex(adviceOnSlowness([node("a", 0, 1), node("b", waitedSeconds, syncMs), { name: "old", cpuMs: 1 }]), advice);
  });
}
