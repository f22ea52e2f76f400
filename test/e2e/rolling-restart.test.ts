/** The rolling restart of docs/operating/deploying.md, under load: each node stops as soon as the one before is ready. */
import test from "ava";
import { eventually } from "../eventually.ts";
import { httpOf } from "./application-cluster.ts";
import { makeCluster, oneThread } from "./cluster-processes.ts";

const transfer = "transfer(a->b, 1%1)";
const missedCount = 16_000;
const inFlight = 16;

test("a restarted node is ready only when it has the entries that it missed, and commands go on", async (t) => {
  const cluster = await makeCluster(4);
  t.teardown(cluster.dispose);
  const untilReady = (node) =>
    eventually(
      `node ${node} to be ready`,
      async () => (await fetch(`${httpOf(cluster, node)}/readyz`).catch(() => undefined))?.ok || undefined,
    );
  for (const node of [0, 1, 2, 3]) cluster.start(node, oneThread);
  const leader = await cluster.leader();
  const follower = (leader + 1) % 4;
  await using client = await cluster.client();
  await Promise.all(client.sendBatch(["CreateAccount a", "CreateAccount b", "AdjustAccount a 100000000%1"]));
  let answeredIndex = 0;
  const keepSending = async () => {
    for (;;) answeredIndex = Math.max(answeredIndex, (await client.send(transfer)).index);
  };
  void Promise.allSettled(Array.from({ length: inFlight }, keepSending));

  for (const node of [follower, leader]) {
    await cluster.end(node, "SIGTERM");
    await Promise.all(client.sendBatch(Array(node === follower ? missedCount : 1).fill(transfer)));
    const missedIndex = answeredIndex;
    cluster.start(node, oneThread);
    await untilReady(node);
    const { appliedIndex } = await (await fetch(`${httpOf(cluster, node)}/v1/status`)).json();
    t.true(appliedIndex >= missedIndex, `node ${node} is ready at index ${appliedIndex} of ${missedIndex}`);
  }
});
