/** The checks after a fault: the honest nodes have the same log and state, and the log has each answered command once. */

import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { stateFaults } from "../../cluster/http/readiness.ts";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { readStatus } from "../../cluster/status/read-status.ts";
import { contradictions } from "../../cluster/status/status-warnings.ts";
import { unlessAborted } from "../../pools/unless-aborted.ts";
import { at } from "../data/at.ts";
import { mustHave } from "../data/must-have.ts";
import { countText, namesText } from "../report/story-words.ts";
import type { BenchCluster } from "../testbed/bench-cluster.ts";
import { freshStatuses } from "../testbed/fresh-statuses.ts";
import type { Logged } from "../testbed/machine.ts";

const agreeWithinMs = 60_000;

export type Expected = {
  /** The clients of the load, which are the first ones. */
  readonly keys: number;
  /** They got answers to `answered` commands after this log index. */
  readonly after: number;
  readonly answered: number;
};

/** Gets the nodes that `untilAgreed` has returned, and stops one. Returns sentences that say what was checked, and the entries of the spare clients. */
export async function auditLogs(
  cluster: BenchCluster,
  honest: readonly NodeStatus[],
  { keys, after, answered }: Expected,
): Promise<{ readonly lines: string[]; readonly spares: Logged[] }> {
  // Equal chain hashes mean equal logs, so one audit covers them all. A node that restarted has lost its counters,
  // and stopping the leader would count as a further change of the leader.
  const audited = honest
    .filter(({ role }) => role !== "leader")
    .reduce((oldest, node) => (node.uptimeMs > oldest.uptimeMs ? node : oldest));
  const clients = await cluster.audit(audited.id, after);
  checkCounts({ keys, answered }, clients, audited);
  const lines = [
    `Audit: ${namesText(honest)} have the same log of ${countText(audited.commitIndex)} entries, and all its signatures are valid.`,
    `They also have the same state, with the hash ${audited.stateHash.slice(0, 8)}.`,
    `The load got ${countText(answered)} answers, and the log has exactly as many of its commands, not counting copies.`,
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

export function requireEachOnce(answered: number, logged: number): void {
  if (logged === answered) return;
  const flaw = logged < answered ? "missing" : "doubled";
  throw new Error(`the audit found commands ${flaw}: ${answered} were answered, but the log has ${logged}`);
}

/** False while some nodes are behind. Throws for the differences of logs and states that `juno status` reports. */
export function haveSameEnd(nodes: readonly NodeStatus[]): boolean {
  const differences = contradictions(nodes.map((status) => ({ name: status.name, status })));
  const faults = nodes.flatMap((node) => stateFaults(node).map(({ detail }) => `${node.name}: ${detail}`));
  const flaw = differences[0] ?? faults[0];
  if (flaw !== undefined) throw new Error(`the audit found that the honest nodes disagree: ${flaw}`);
  const end = at(nodes, 0).commitIndex;
  return nodes.every(({ commitIndex, appliedIndex }) => commitIndex === end && appliedIndex === end);
}

/** Only a full status has the hash of the state, which may take seconds to compute. */
async function fullStatus({ layout, signal }: BenchCluster, name: string): Promise<NodeStatus> {
  return mustHave(await unlessAborted(readStatus(join(layout.dir, name, "data"), agreeWithinMs), signal));
}

/** Waits until all running nodes but the culprit have the same log and state, and returns their statuses. */
export async function untilAgreed(
  cluster: BenchCluster,
  culprit: number | undefined,
  patience: number,
): Promise<NodeStatus[]> {
  const withinMs = patience * agreeWithinMs;
  const deadline = performance.now() + withinMs;
  while (performance.now() < deadline) {
    const honest = (await freshStatuses(cluster)).filter(({ id }) => id !== culprit);
    if (haveSameEnd(honest)) {
      const hashed = await Promise.all(honest.map(({ name }) => fullStatus(cluster, name)));
      if (haveSameEnd(hashed) && hashed.every(({ stateHash }) => stateHash !== "")) return hashed;
    }
    await sleep(100, undefined, { signal: cluster.signal });
  }
  throw new Error(`the honest nodes did not reach the same log index within ${withinMs / 1000} s`);
}
