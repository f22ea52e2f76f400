/** Operators change `checkpointEntries`, and all nodes go on comparing their states. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import type { JunoClient } from "../../client/client.ts";
import { keptCheckpoints } from "../../cluster/replica/checkpoint-files.ts";
import { eventually } from "../eventually.ts";
import { makeCluster, mostlyIdle, type TestCluster } from "./cluster-processes.ts";
import { prepare } from "./saturating-loads.ts";

function dataOf({ layout }: TestCluster, node: number): string {
  return join(layout.nodes[node]?.dir ?? "", "data");
}

async function restart(cluster: TestCluster, node: number, every: number): Promise<void> {
  if (cluster.processes[node] !== undefined) await cluster.end(node, "SIGTERM");
  cluster.start(node, { ...mostlyIdle, JUNO_CONSENSUS_CHECKPOINT_ENTRIES: `${every}` });
  await eventually(`node ${node}`, () => cluster.status(node));
}

/** Sends commands up to `index`, and waits until these nodes have kept an agreed checkpoint there. */
async function agreeAt(
  cluster: TestCluster,
  client: JunoClient,
  index: number,
  nodes: readonly number[],
): Promise<void> {
  const last = await client.send("ObserveAccount a");
  await client.flood(Array(Math.max(1, index - last.index)).fill("ObserveAccount a"), { batched: true });
  for (const node of nodes)
    await eventually(`checkpoint ${index} on node ${node}`, async () =>
      keptCheckpoints(dataOf(cluster, node)).find((kept) => kept === index),
    );
}

test.serial(
  "a node that replays its log with another interval gets the size of a large state from its peer",
  async (t) => {
    const cluster = await makeCluster(2);
    t.teardown(cluster.dispose);
    const nodes = [0, 1];
    await Promise.all(nodes.map((node) => restart(cluster, node, 200)));
    const client = await cluster.client();
    t.teardown(() => client.close());
    // Just above 4 MiB, from where each 16 bytes delay the next checkpoint by an entry.
    await prepare(client, { stateMegabytes: 4.14 });
    await agreeAt(cluster, client, 200, nodes);
    await restart(cluster, 1, 330);
    await cluster.end(0, "SIGTERM");
    rmSync(join(dataOf(cluster, 0), "checkpoint"));
    await restart(cluster, 0, 330);

    const nextOf = async (node: number): Promise<number | undefined> =>
      (await cluster.status(node))?.counters.store?.nextCheckpointIndex;
    const next = await eventually("the next index", () => nextOf(1));
    t.true(next > 200 + 330);
    await eventually("node 0 to plan that index", async () => (await nextOf(0)) === next || undefined);
    await agreeAt(cluster, client, next, nodes);
  },
);
