/** Invariants of pruning and of installed snapshots. */
import { comparePoints } from "../../../consensus/state.ts";
import type { Durable } from "../../../wire/durable.ts";
import type { SimNode } from "../sim-node.ts";
import { broken, type Invariant } from "../world.ts";

/** A pruned log continues from an agreed checkpoint on the same disk, and reaches it. */
export function stateKept(): Invariant {
  const name = "StateKept";
  return {
    name,
    onSurvey: ({ nodes }) => {
      for (const { id, disk } of nodes) {
        const newest = disk.snapshots.find(({ index }) => index <= disk.commitIndex())?.index ?? 0;
        if (disk.baseIndex() > newest)
          broken(name, `node ${id} has pruned up to ${disk.baseIndex()}, above its state at ${newest}`);
      }
    },
  };
}

/** A node that starts from a snapshot has the vote and lock that it had before, unless its configuration has ended. */
export function promisesKept(): Invariant {
  const name = "PromisesKept";
  const known = new Map<SimNode, Durable>();
  return {
    name,
    onSurvey: ({ nodes }) => {
      for (const node of nodes) known.set(node, node.disk.durable());
    },
    onBoot: (_, node) => {
      const before = known.get(node);
      const { origin, base, vote, lock } = node.disk.durable();
      if (base === undefined || before?.origin.index !== origin.index) return;
      if ((vote?.term ?? 0) < (before.vote?.term ?? 0)) broken(name, `node ${node.id} has forgotten its vote`);
      const isLower = before.lock !== undefined && (lock === undefined || comparePoints(lock, before.lock) < 0);
      if (isLower) broken(name, `node ${node.id} has forgotten its lock`);
    },
  };
}
