/** Shows the effect of the batching rule (consensus/pacing/batching.ts): node test/sim/batch-sizes.ts */
import { createClosedLoopCluster } from "./closed-loop-cluster.ts";
import { applyMs, sendSteadily } from "./worst-leader.ts";

/** The median batch at 2,000 commands a second, with round trips of 10 ms. */
export function medianBatch(): number {
  const cluster = createClosedLoopCluster(1, applyMs, { roundTripMs: 10 });
  const sizes: number[] = [];
  cluster.corrupt(cluster.leader(), ({ body }) => {
    if (body.$case === "appendEntries") sizes.push(body.value.entries.length);
    return 0;
  });
  sendSteadily(cluster, 0, 0.5);
  const endMs = cluster.now() + 1000;
  cluster.until(() => cluster.now() >= endMs, 2000);
  return sizes.sort((a, b) => a - b)[sizes.length >> 1] ?? 0;
}

if (import.meta.main) console.log(`The median batch has ${medianBatch()} commands.`);
