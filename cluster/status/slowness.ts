/** Tells shared processors and a slow disk from a slow network, by where the nodes have spent their time since they started. */
import type { NodeStatus } from "./node-status.ts";

type Times = Pick<NodeStatus, "name" | "cpuMs" | "threads" | "durations">;

/** A commit waits for several syncs in a row, and the default timeouts suit commits within 100 ms. */
const slowSyncMs = 20;
/** A node lacks processors if it waits for this share of the time for which it computes. */
const waitingShareMax = 0.5;

/** The likely cause of late commands, and its fix. */
export function adviceOnSlowness(nodes: readonly Times[]): string {
  const scale = "raise timeoutScale for all nodes and clients";
  // This comes first, since the wait for a processor also lengthens each sync.
  const starved = nodes.filter((node) => waitingMs(node) > waitingShareMax * node.cpuMs);
  if (starved.length > 0)
    return `Shared processors keep ${namesOf(starved)} waiting: use more processors or separate machines, or ${scale}`;
  const slow = nodes.filter((node) => meanSyncMs(node) > slowSyncMs);
  if (slow.length > 0) {
    const ms = Math.round(Math.max(...slow.map(meanSyncMs)));
    return `The disk is slow, with ${ms} ms for a sync at ${namesOf(slow)}: use a faster disk, or ${scale}`;
  }
  return `Processors and disks have kept up here, so the network may be slow: ${scale}`;
}

/** The time for which threads had work, but neither computed nor synced. It errs low, since `cpuMs` also includes garbage collection. */
function waitingMs({ threads = {}, durations, cpuMs }: Times): number {
  const busySeconds = Object.values(threads).reduce((sum, seconds) => sum + seconds, 0);
  return 1000 * (busySeconds - (durations?.log_sync_duration?.sum ?? 0)) - cpuMs;
}

function meanSyncMs({ durations }: Times): number {
  const { sum = 0, counts = [] } = durations?.log_sync_duration ?? {};
  const syncs = counts.reduce((total, count) => total + count, 0);
  return syncs === 0 ? 0 : (1000 * sum) / syncs;
}

function namesOf(nodes: readonly Times[]): string {
  return nodes.length > 3 ? `${nodes.length} nodes` : nodes.map(({ name }) => name).join(", ");
}
