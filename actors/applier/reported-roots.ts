/**
 * Compares the roots that validators report with this node's own. A node whose outcomes differ thus learns it within seconds, not at
 * the next checkpoint.
 *
 * Rule  docs/decisions/0013-agreed-time.md
 */

import { type ClientId, textOfBytes } from "../../wire/types.ts";
import type { State } from "./applier-state.ts";
import type { Hashes } from "./checkpoints.ts";
import { recentRoot } from "./recent-tree.ts";
import type { ClockReport } from "./reports.ts";

/** The validators whose last comparable report had another root than this node, by client id. */
export type DifferingRoots = Map<ClientId, { readonly index: number; readonly hashes: Hashes }>;

/** To be called for each report of a clock that took effect. Throws if a quorum of validators now differ from this node. */
export function compareRoot({ tree, differing, io }: State, client: ClientId, { applied }: ClockReport): void {
  const root = applied && tree && recentRoot(tree, applied.index);
  if (applied === undefined || root === undefined) return;
  const hashes = { own: textOfBytes(root), agreed: applied.root };
  if (hashes.own === hashes.agreed) differing.delete(client);
  else differing.set(client, { index: applied.index, hashes });
  if (differing.size >= (io.machine.rootQuorum?.() ?? Number.POSITIVE_INFINITY))
    io.diverged(applied.index, false, hashes);
}
