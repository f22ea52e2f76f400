/** The checks after a fault: the honest nodes have the same log, and it has each answered command once. */
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import type { BenchCluster } from "../harness/bench-cluster.ts";
import type { Logged } from "../harness/machine.ts";
import { at } from "../harness/workloads.ts";
import { freshStatuses } from "./fresh-statuses.ts";
import { countText, namesText } from "./story-words.ts";

const agreeWithinMs = 60_000;

export type Expected = {
  /** The node whose log does not count. */
  readonly culprit: number | undefined;
  /** The clients of the load, which are the first ones. */
  readonly keys: number;
  /** They got answers to `answered` commands after this log index. */
  readonly after: number;
  readonly answered: number;
};

/** Stops one node. Returns sentences that say what was checked, and the entries of the spare clients. */
export async function auditLogs(
  cluster: BenchCluster,
  { culprit, keys, after, answered }: Expected,
): Promise<{ readonly lines: string[]; readonly spares: Logged[] }> {
  const honest = await untilAgreed(cluster, culprit);
  // Equal chain hashes mean equal logs, so one audit covers them all. A node that restarted has lost its counters,
  // and stopping the leader would count as a further change of the leader.
  const audited = honest
    .filter(({ role }) => role !== "leader")
    .reduce((oldest, node) => (node.uptimeMs > oldest.uptimeMs ? node : oldest));
  const clients = await cluster.audit(audited.id, after);
  checkCounts({ keys, answered }, clients, audited);
  const lines = [
    `Audit: ${namesText(honest)} have the same log of ${countText(audited.commitIndex)} entries, and all its signatures are valid.`,
    `The load got ${countText(answered)} answers, and exactly as many of its commands took effect.`,
  ];
  return { lines, spares: clients.slice(keys) };
}

/** Commands and copies are checked separately, so that a doubled command cannot make up for a missing one. */
export function checkCounts(
  { keys, answered }: Pick<Expected, "keys" | "answered">,
  clients: readonly Logged[],
  { name, counters }: Pick<NodeStatus, "name" | "counters">,
): void {
  const logged = clients.slice(0, keys).reduce((sum, { commands }) => sum + commands, 0);
  requireEachOnce(answered, logged);
  // The node's counters cover all clients and the whole log.
  const copies = clients.reduce((sum, { repeats }) => sum + repeats, 0);
  const skipped = (counters.applier?.repeats ?? 0) + (counters.applier?.stale ?? 0);
  if (skipped < copies)
    throw new Error(`the audit found commands doubled: ${name} skipped only ${skipped} of ${copies} copies in its log`);
}

export function requireEachOnce(answered: number, applied: number): void {
  if (applied === answered) return;
  const flaw = applied < answered ? "missing" : "doubled";
  throw new Error(`the audit found commands ${flaw}: ${answered} were answered, but ${applied} took effect`);
}

type LogEnd = Pick<NodeStatus, "name" | "commitIndex" | "appliedIndex" | "logHash">;

/** False while some nodes are behind. Throws if two have committed different logs of the same length. */
export function haveSameLog(nodes: readonly LogEnd[]): boolean {
  for (const [index, level] of Map.groupBy(nodes, ({ commitIndex }) => commitIndex))
    if (new Set(level.map(({ logHash }) => logHash)).size > 1)
      throw new Error(`the audit found that the logs of ${namesText(level)} differ at index ${index}`);
  const end = at(nodes, 0).commitIndex;
  return nodes.every(({ commitIndex, appliedIndex }) => commitIndex === end && appliedIndex === end);
}

async function untilAgreed(cluster: BenchCluster, culprit: number | undefined): Promise<NodeStatus[]> {
  const deadline = performance.now() + agreeWithinMs;
  while (performance.now() < deadline) {
    const honest = (await freshStatuses(cluster)).filter(({ id }) => id !== culprit);
    if (haveSameLog(honest)) return honest;
    await sleep(100, undefined, { signal: cluster.signal });
  }
  throw new Error(`the honest nodes did not reach the same log index within ${agreeWithinMs / 1000} s`);
}
