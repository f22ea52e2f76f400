/** A network that suddenly becomes slower than the election timeout. */
import { seeded } from "../chaos/seeded.ts";
import { pass, startOutage } from "./link-outage.ts";
import { crash, type SimNode } from "./sim-node.ts";

const oneWayMs = 1500;

/** All links between validators begin to take 1.5 s each way, and the leader's machine dies. Returns the wait for the next answer. */
export function slowDownLinks(nodes: number, seed: number): number {
  return waitAfterLeaderDies(nodes, seed, () => oneWayMs);
}

/** The same with links that hold their bytes, and deliver them every `everyMs`, each direction at a moment of its own. */
export function deliverInBursts(nodes: number, seed: number, everyMs: number): number {
  const choose = seeded(seed, "bursts");
  const phasesMs = Array.from({ length: nodes * nodes }, () => everyMs * choose.next());
  return waitAfterLeaderDies(
    nodes,
    seed,
    (from, to, nowMs) => everyMs - ((nowMs + (phasesMs[from * nodes + to] ?? 0)) % everyMs),
  );
}

function waitAfterLeaderDies(
  nodes: number,
  seed: number,
  delayMs: (from: number, to: number, nowMs: number) => number,
): number {
  const outage = startOutage(nodes, seed);
  const { cluster, commands } = outage;
  for (const { id } of cluster.nodes)
    cluster.corrupt(id, ({ direction, other }) =>
      direction === "out" && "node" in other ? delayMs(id, other.node, cluster.now()) : 0,
    );
  crash(cluster.nodes[cluster.leader()] as SimNode);
  const slowedMs = cluster.now();
  pass(outage, 1000);
  outage.isSending = false;
  const next = commands.find(({ sentMs }) => sentMs >= slowedMs);
  cluster.until(() => Number.isFinite(next?.answeredMs), 600_000);
  return cluster.now() - slowedMs;
}
