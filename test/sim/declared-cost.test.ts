/** Commands of 5 ms whose bytes promise 10 µs, as those of an application. Whole nodes in virtual time. */
import test from "ava";
import { receive } from "../../actors/consensus.ts";
import { createClosedLoopCluster } from "./closed-loop-cluster.ts";

function msBehindFlood(work: number): number {
  const cluster = createClosedLoopCluster(2, () => 5);
  for (const { actors } of cluster.nodes)
    if (actors !== undefined) receive(actors.consensus, { kind: "declared", work });
  const payload = Buffer.from("work");
  cluster.send(0, undefined, Array(5000).fill(payload), true);
  const sentAt = cluster.now() + 500;
  cluster.until(() => cluster.now() >= sentAt, 1000);
  cluster.send(1, undefined, [payload], false);
  cluster.until(() => cluster.open(1) === 0, 120_000);
  return cluster.now() - sentAt;
}

test("with a declared cost, another client waits for less than a second", (t) => {
  t.true(msBehindFlood(5000) < 1000);
  t.true(msBehindFlood(0) > 5000);
});
