/** A network that suddenly becomes slower than the election timeout. */
import { pass, startOutage } from "./link-outage.ts";
import { crash, type SimNode } from "./sim-node.ts";

const oneWayMs = 1500;

/** All links between validators begin to take 1.5 s each way, and the leader's machine dies. Returns the wait for the next answer. */
export function slowDownLinks(nodes: number, seed: number): number {
  const outage = startOutage(nodes, seed);
  const { cluster, commands } = outage;
  for (const { id } of cluster.nodes)
    cluster.corrupt(id, ({ direction, other }) => (direction === "out" && "node" in other ? oneWayMs : 0));
  crash(cluster.nodes[cluster.leader()] as SimNode);
  const slowedMs = cluster.now();
  pass(outage, 1000);
  outage.isSending = false;
  const next = commands.find(({ sentMs }) => sentMs >= slowedMs);
  cluster.until(() => Number.isFinite(next?.answeredMs), 600_000);
  return cluster.now() - slowedMs;
}
